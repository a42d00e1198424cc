package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply.Reason;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An acceptor's immutable state for one transaction, implementing the rules of table 3.1.
 *
 * <p>The state consists of one promise that covers all of the transaction's Paxos instances, and the last accepted
 * value of each instance. {@link #on} computes the record and the reply for a request. {@link #apply} computes the
 * state after a record, both in normal operation and during replay.
 *
 * @param promised the highest promised ballot ({@code mbal}); no lower ballot is accepted, and it never decreases while
 *     the outcome is not learned
 * @param registrar the value accepted in the registrar's instance, or null
 * @param branches the values accepted in the participants' instances, by participant id
 * @param learned whether the acceptor has been notified that the outcome is in the group's log; if so, no other state
 *     is kept, and votes and ballots are rejected
 */
public record AcceptorState(
        TransactionId transaction,
        Ballot promised,
        @Nullable Acceptance<RegistrarValue> registrar,
        SortedMap<String, Acceptance<BranchValue>> branches,
        boolean learned) {

    public AcceptorState {
        branches = Collections.unmodifiableSortedMap(new TreeMap<>(branches));
    }

    /** Returns the state of a transaction that the acceptor has not seen. */
    public static AcceptorState unknown(TransactionId transaction) {
        return new AcceptorState(transaction, Ballot.ZERO, null, new TreeMap<>(), false);
    }

    /**
     * Returns the state of a transaction whose outcome is in the log. Its promises and accepted values are discarded.
     */
    public static AcceptorState known(TransactionId transaction) {
        return new AcceptorState(transaction, Ballot.ZERO, null, new TreeMap<>(), true);
    }

    /**
     * The result of evaluating a request.
     *
     * @param next the next state
     * @param record the record to persist before the reply is sent, or null if nothing changes; even then, the reply
     *     must wait until earlier records are durable
     */
    public record Step(AcceptorState next, AcceptorRecord.@Nullable OfTransaction record, AcceptorReply reply) {}

    /** Evaluates a request for this transaction. */
    public Step on(AcceptorRequest.OfTransaction request) {
        if (!request.transaction().equals(transaction)) {
            throw new IllegalArgumentException(
                    "Expected a request for transaction " + transaction + ", but received " + request);
        }
        if (learned && !(request instanceof AcceptorRequest.Learned)) {
            return unchanged(new AcceptorReply.Rejected(transaction, Reason.LEARNED));
        }
        return switch (request) {
            case AcceptorRequest.VoteBundle votes -> onVotes(votes);
            case AcceptorRequest.Phase1a request1a -> onPhase1a(request1a);
            case AcceptorRequest.Phase2a request2a -> onPhase2a(request2a);
            case AcceptorRequest.Learned _ ->
                learned
                        ? unchanged(new AcceptorReply.LearnedAcknowledged())
                        : changed(
                                new AcceptorRecord.MarkedLearned(transaction), new AcceptorReply.LearnedAcknowledged());
        };
    }

    /**
     * Accepts votes at ballot 0 until a higher ballot is promised. All votes must contain the same participant list
     * (J).
     */
    private Step onVotes(AcceptorRequest.VoteBundle votes) {
        if (!promised.isZero()) {
            return rejectWithPromise();
        }
        Acceptance<RegistrarValue> existing = registrar;
        if (existing != null && !existing.value().equals(votes.registered())) {
            return rejectAsContradiction();
        }
        AcceptorReply reply = new AcceptorReply.VotesAccepted(transaction, votes.registered(), votes.prepared());
        List<String> newVoters = votes.prepared().stream()
                .filter(participant -> !branches.containsKey(participant))
                .toList();
        return existing != null && newVoters.isEmpty()
                ? unchanged(reply)
                : changed(
                        new AcceptorRecord.Voted(transaction, existing == null ? votes.registered() : null, newVoters),
                        reply);
    }

    private Step onPhase1a(AcceptorRequest.Phase1a request) {
        if (!request.ballot().isAbove(promised)) {
            return rejectWithPromise();
        }
        return changed(new AcceptorRecord.Promised(transaction, request.ballot()), createPhase1b(request.ballot()));
    }

    private Step onPhase2a(AcceptorRequest.Phase2a request) {
        Ballot ballot = request.ballot();
        if (promised.isAbove(ballot)) {
            return rejectWithPromise();
        }
        AcceptorReply reply = new AcceptorReply.Phase2b(transaction, ballot);
        AcceptorRecord.Accepted record = new AcceptorRecord.Accepted(transaction, ballot, request.proposal());
        if (registrar == null || !registrar.ballot().equals(ballot)) {
            return changed(record, reply);
        }
        return apply(record).equals(this) ? unchanged(reply) : rejectAsContradiction();
    }

    /** Creates the phase 1b reply for the given ballot. */
    AcceptorReply.Phase1b createPhase1b(Ballot ballot) {
        return new AcceptorReply.Phase1b(transaction, ballot, registrar, branches);
    }

    private Step changed(AcceptorRecord.OfTransaction record, AcceptorReply reply) {
        return new Step(apply(record), record, reply);
    }

    private Step unchanged(AcceptorReply reply) {
        return new Step(this, null, reply);
    }

    private Step rejectWithPromise() {
        return unchanged(new AcceptorReply.Refused(transaction, promised));
    }

    private Step rejectAsContradiction() {
        return unchanged(new AcceptorReply.Rejected(transaction, Reason.CONTRADICTION));
    }

    /**
     * Returns the state after applying a record for this transaction.
     *
     * @throws IllegalStateException if the record would revoke a promise
     */
    public AcceptorState apply(AcceptorRecord.OfTransaction record) {
        return switch (record) {
            case AcceptorRecord.Promised r -> withPromise(r.ballot());
            case AcceptorRecord.Voted r -> withVotes(r);
            case AcceptorRecord.Accepted r -> withAccepted(r);
            case AcceptorRecord.MarkedLearned _ -> known(transaction);
            case AcceptorRecord.FullState r -> r.state();
        };
    }

    private AcceptorState withPromise(Ballot ballot) {
        if (promised.isAbove(ballot)) {
            throw new IllegalStateException("A promise for ballot " + ballot
                    + " follows a promise for the higher ballot " + promised + " in transaction " + transaction
                    + ": the acceptor's records are corrupt or out of order");
        }
        return new AcceptorState(transaction, ballot, registrar, branches, learned);
    }

    private AcceptorState withVotes(AcceptorRecord.Voted record) {
        AcceptorState open = withPromise(Ballot.ZERO);
        SortedMap<String, Acceptance<BranchValue>> next = new TreeMap<>(branches);
        record.prepared()
                .forEach(participant -> next.put(participant, new Acceptance<>(Ballot.ZERO, BranchValue.PREPARED)));
        RegistrarValue registered = record.registered();
        return new AcceptorState(
                transaction,
                open.promised,
                registered == null ? registrar : new Acceptance<>(Ballot.ZERO, registered),
                next,
                learned);
    }

    private AcceptorState withAccepted(AcceptorRecord.Accepted record) {
        AcceptorState promising = withPromise(record.ballot());
        SortedMap<String, Acceptance<BranchValue>> next = new TreeMap<>(branches);
        record.proposal()
                .branches()
                .forEach((participant, value) -> next.put(participant, new Acceptance<>(record.ballot(), value)));
        return new AcceptorState(
                transaction,
                promising.promised,
                new Acceptance<>(record.ballot(), record.proposal().registrar()),
                next,
                learned);
    }
}
