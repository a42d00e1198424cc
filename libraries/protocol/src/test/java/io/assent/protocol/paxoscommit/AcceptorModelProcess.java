package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.PaxosFixtures.T;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.TestIds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Simulates an acceptor with a disk. Replies wait for a sync, and a crash loses all unsynced records. */
final class AcceptorModelProcess {

    private final AcceptorId id;
    private final Rules rules;
    private final AcceptorInvariantChecker checker;
    private final List<byte[]> disk = new ArrayList<>();
    private final List<AcceptorRecord> written = new ArrayList<>();
    private final List<Runnable> waiting = new ArrayList<>();
    private Acceptor acceptor;
    private Ballot highestPromiseSent = Ballot.ZERO;
    private boolean acknowledgedVotes;

    AcceptorModelProcess(AcceptorId id, Rules rules, AcceptorInvariantChecker checker) {
        this.id = id;
        this.rules = rules;
        this.checker = checker;
        this.acceptor = new Acceptor(id, TestIds.GROUP);
    }

    AcceptorId id() {
        return id;
    }

    /** Returns whether this acceptor has ever acknowledged a vote. */
    boolean acknowledgedVotes() {
        return acknowledgedVotes;
    }

    void on(AcceptorRequest request, Consumer<AcceptorReply> replyTo) {
        Acceptor.Step step = rules.on(acceptor, request);
        if (step.record() != null) {
            acceptor.apply(step.record());
            written.add(step.record());
            check(step.record());
        }
        Runnable reply = () -> sendReply(step.reply(), replyTo);
        if (rules.awaitsDisk()) {
            waiting.add(reply);
        } else {
            reply.run();
        }
    }

    /** Checks that no value is accepted in a ballot below a promise that was already sent (I17). */
    private void check(AcceptorRecord record) {
        switch (record) {
            case AcceptorRecord.Accepted r -> {
                checkNotBelow(r.ballot());
                checker.accepted("r0", r.ballot(), r.proposal().registrar());
                r.proposal().branches().forEach((p, value) -> checker.accepted(p, r.ballot(), value));
            }
            case AcceptorRecord.Voted r -> {
                checkNotBelow(Ballot.ZERO);
                if (r.registered() != null) {
                    checker.accepted("r0", Ballot.ZERO, r.registered());
                }
                r.prepared().forEach(p -> checker.accepted(p, Ballot.ZERO, BranchValue.PREPARED));
            }
            case AcceptorRecord.FullState r -> {
                if (r.state().registrar() != null) {
                    checker.accepted(
                            "r0",
                            r.state().registrar().ballot(),
                            r.state().registrar().value());
                }
                r.state().branches().forEach((p, it) -> checker.accepted(p, it.ballot(), it.value()));
            }
            default -> {}
        }
    }

    private void checkNotBelow(Ballot ballot) {
        if (highestPromiseSent.isAbove(ballot)) {
            throw new AcceptorInvariantChecker.Violation(
                    "I17", id + " accepts " + ballot + " after it promised " + highestPromiseSent);
        }
    }

    private void sendReply(AcceptorReply reply, Consumer<AcceptorReply> replyTo) {
        switch (reply) {
            case AcceptorReply.Phase1b r -> highestPromiseSent = Ballot.max(highestPromiseSent, r.ballot());
            case AcceptorReply.Phase2b r -> highestPromiseSent = Ballot.max(highestPromiseSent, r.ballot());
            case AcceptorReply.VotesAccepted _ -> acknowledgedVotes = true;
            default -> {}
        }
        replyTo.accept(reply);
    }

    /** Accepts a NO vote in ballot 0, which no production request can express. */
    void onRelayedNo(String participant, Runnable accepted) {
        AcceptorState state = acceptor.state(T);
        if (state.promised().isZero() && !state.branches().containsKey(participant)) {
            var branches = new java.util.TreeMap<>(state.branches());
            branches.put(participant, new Acceptance<>(Ballot.ZERO, BranchValue.ABORTED));
            AcceptorRecord record = new AcceptorRecord.FullState(
                    new AcceptorState(T, Ballot.ZERO, state.registrar(), branches, state.learned()));
            acceptor.apply(record);
            written.add(record);
            waiting.add(accepted);
        }
    }

    /** Persists the written records and sends the replies that waited for them. */
    void sync() {
        if (!written.isEmpty()) {
            disk.add(AcceptorRecordCodec.encode(written));
            written.clear();
        }
        List<Runnable> replies = List.copyOf(waiting);
        waiting.clear();
        replies.forEach(Runnable::run);
    }

    void crash() {
        written.clear();
        waiting.clear();
        if (!rules.keepsDisk()) {
            disk.clear();
        }
        acceptor = new Acceptor(id, TestIds.GROUP);
        disk.forEach(batch -> AcceptorRecordCodec.decode(batch).forEach(acceptor::apply));
        boolean deleted = acceptor.state(T).learned() || (acceptor.isForgotten(T) && acceptor.kept(T) == null);
        if (!deleted && highestPromiseSent.isAbove(acceptor.state(T).promised())) {
            throw new AcceptorInvariantChecker.Violation(
                    "I17",
                    id + " promised " + highestPromiseSent + " and knows "
                            + acceptor.state(T).promised() + " after a restart");
        }
    }
}
