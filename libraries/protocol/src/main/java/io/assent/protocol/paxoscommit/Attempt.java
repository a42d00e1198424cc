package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of a Paxos ballot that a leader runs to abort or recover a transaction (section 3.3 of the protocol rules).
 * The leader, as proposer, reserves a round, collects promises from the acceptors, and then sends them its proposal.
 */
sealed interface Attempt {

    /**
     * The proposer is durably reserving a round, which it must do before it uses the round's ballot.
     *
     * @param atLeast the lowest round that can succeed
     */
    record ReservingRound(long atLeast) implements Attempt {}

    /** Phase 1: the proposer is collecting promises from a majority. */
    record Promising(Ballot ballot, SortedMap<AcceptorId, AcceptorReply.Phase1b> promises) implements Attempt {}

    /** Phase 2: the proposer is sending the proposal to all acceptors. */
    record Accepting(Ballot ballot, Proposal proposal) implements Attempt {}

    /** Starts phase 1 of the ballot. The caller must already have reserved the ballot's round. */
    static Attempt of(Ballot ballot) {
        return new Promising(ballot, new TreeMap<>());
    }

    /** Adds a promise. Once a majority has promised, determines the proposal and moves to phase 2. */
    default Attempt onPromise(AcceptorList acceptors, AcceptorId from, AcceptorReply.Phase1b promise) {
        if (!(this instanceof Promising promising) || !promise.ballot().equals(promising.ballot())) {
            return this;
        }
        SortedMap<AcceptorId, AcceptorReply.Phase1b> all = new TreeMap<>(promising.promises());
        all.put(from, promise);
        Proposal proposal = Recovery.propose(acceptors, all);
        return proposal == null ? new Promising(promising.ballot(), all) : new Accepting(promising.ballot(), proposal);
    }

    /**
     * Handles a rejection, and restarts with a higher round if the acceptor's promise blocks this ballot. A promise for
     * this same ballot also blocks it if the phase 1b reply was lost, because an acceptor promises a ballot only once.
     */
    default Attempt onRefusal(AcceptorList acceptors, AcceptorId from, Ballot promised) {
        boolean blocked = switch (this) {
            case ReservingRound a -> false;
            case Promising a ->
                promised.isAbove(a.ballot())
                        || (promised.equals(a.ballot()) && !a.promises().containsKey(from));
            case Accepting a -> promised.isAbove(a.ballot());
        };
        return blocked ? new ReservingRound(promised.roundAbove(acceptors)) : this;
    }

    /**
     * Returns the outstanding requests: a round reservation at the proposer's own acceptor, phase 1a for the acceptors
     * that have not promised yet, or phase 2a for all acceptors.
     */
    default List<AcceptorCall> pendingRequests(TransactionId transaction, AcceptorList acceptors, AcceptorId self) {
        return switch (this) {
            case ReservingRound a -> List.of(new AcceptorCall(self, new AcceptorRequest.TakeRounds(a.atLeast(), 1)));
            case Promising a ->
                acceptors.acceptors().stream()
                        .map(AcceptorList.Entry::id)
                        .filter(id -> !a.promises().containsKey(id))
                        .map(id -> new AcceptorCall(id, new AcceptorRequest.Phase1a(transaction, a.ballot())))
                        .toList();
            case Accepting a ->
                acceptors.acceptors().stream()
                        .map(entry -> new AcceptorCall(
                                entry.id(), new AcceptorRequest.Phase2a(transaction, a.ballot(), a.proposal())))
                        .toList();
        };
    }
}
