package io.assent.protocol.states;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.Acceptor;
import io.assent.protocol.paxoscommit.AcceptorRecord;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.AcceptorState;
import io.assent.protocol.paxoscommit.Ballot;

/** Labels an acceptor's transitions for one transaction. */
final class AcceptorLabels {

    private AcceptorLabels() {}

    /** Returns whether the request can read or change the acceptor's state for the transaction. */
    static boolean isAbout(AcceptorRequest request, TransactionId id) {
        return switch (request) {
            case AcceptorRequest.OfTransaction r -> r.transaction().equals(id);
            case AcceptorRequest.Seal r -> covers(r, id);
            case AcceptorRequest.Forget r ->
                r.incarnation() == id.incarnation() && r.horizon().covers(id);
            case AcceptorRequest.ListUnlearned r -> r.after() == null;
            case AcceptorRequest.TakeRounds r -> false;
        };
    }

    static Transition transition(Acceptor before, TransactionId id, AcceptorRequest request, Acceptor.Step step) {
        AcceptorRecord record = step.record();
        Acceptor after = before;
        if (record != null) {
            after = AcceptorWorld.of(before, id).live(before, id);
            after.apply(record);
        }
        return new Transition(
                state(before, id),
                event(before, id, request, step.reply()),
                answer(id, step.reply()),
                state(after, id));
    }

    private static String state(Acceptor acceptor, TransactionId id) {
        AcceptorState state = acceptor.state(id);
        if (acceptor.isForgotten(id)) {
            return acceptor.kept(id) == null ? "FORGOTTEN" : "FORGOTTEN, not LEARNED";
        }
        return held(state) + (sealBallot(acceptor, id).isZero() ? "" : ", sealed");
    }

    private static String held(AcceptorState state) {
        if (state.learned()) {
            return "LEARNED";
        }
        var registrar = state.registrar();
        if (registrar == null) {
            return state.promised().isZero() ? "UNKNOWN" : "PROMISED";
        }
        return (registrar.ballot().isZero() ? "VOTED" : "ACCEPTED")
                + (state.promised().isAbove(registrar.ballot()) ? ", promised" : "");
    }

    private static String event(Acceptor before, TransactionId id, AcceptorRequest request, AcceptorReply reply) {
        if (reply instanceof AcceptorReply.Misaddressed) {
            return "misaddressed request";
        }
        Ballot sealed = sealBallot(before, id);
        return switch (request) {
            case AcceptorRequest.VoteBundle r -> "votes";
            case AcceptorRequest.Phase1a r -> "phase 1a" + (r.ballot().equals(sealed) ? " with the seal ballot" : "");
            case AcceptorRequest.Phase2a r -> "phase 2a" + (r.ballot().equals(sealed) ? " with the seal ballot" : "");
            case AcceptorRequest.Learned r -> "LEARNED";
            case AcceptorRequest.Seal r -> "seal";
            case AcceptorRequest.ListUnlearned r -> "list";
            case AcceptorRequest.Forget r -> "floor";
            case AcceptorRequest.TakeRounds r -> "rounds";
        };
    }

    private static String answer(TransactionId id, AcceptorReply reply) {
        return switch (reply) {
            case AcceptorReply.VotesAccepted r -> "accepted";
            case AcceptorReply.Phase1b r -> r.registrar() == null ? "promised" : "promised with accepted values";
            case AcceptorReply.Phase2b r -> "accepted";
            case AcceptorReply.Refused r -> "rejected";
            case AcceptorReply.Rejected r -> r.reason().name();
            case AcceptorReply.Sealed r -> r.held().contains(id) ? "reported" : "not reported";
            case AcceptorReply.SealRefused r -> "rejected";
            case AcceptorReply.Unlearned r -> r.held().contains(id) ? "listed" : "not listed";
            case AcceptorReply.Misaddressed r -> "";
            case AcceptorReply.LearnedAcknowledged r -> "";
            case AcceptorReply.Forgotten r -> "";
            case AcceptorReply.RoundsTaken r -> "";
        };
    }

    /** Returns the highest ballot of the seals that cover the transaction, or ballot 0 if none does. */
    private static Ballot sealBallot(Acceptor acceptor, TransactionId id) {
        Ballot sealed = Ballot.ZERO;
        for (AcceptorRecord record : acceptor.groupRecords()) {
            if (record instanceof AcceptorRecord.SealSet set && covers(set.seal(), id)) {
                Ballot ballot = set.seal().ballot();
                sealed = ballot.isAbove(sealed) ? ballot : sealed;
            }
        }
        return sealed;
    }

    private static boolean covers(AcceptorRequest.Seal seal, TransactionId id) {
        return seal.incarnation() == id.incarnation()
                && id.birthTerm() >= seal.fromTerm()
                && seal.horizon().covers(id);
    }
}
