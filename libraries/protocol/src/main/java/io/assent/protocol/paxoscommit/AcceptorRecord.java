package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.Horizon;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A record in an acceptor's durable storage. Replaying the records in write order rebuilds the acceptor's state. */
public sealed interface AcceptorRecord {

    /** A record that belongs to one transaction. */
    sealed interface OfTransaction extends AcceptorRecord {
        TransactionId transaction();
    }

    /** A phase 1 promise not to accept any lower ballot. */
    record Promised(TransactionId transaction, Ballot ballot) implements OfTransaction {}

    /**
     * Votes that were accepted at ballot 0.
     *
     * @param registered the participant list (J), or null if it was accepted earlier
     * @param prepared the participants whose votes are newly accepted
     */
    record Voted(TransactionId transaction, @Nullable Registered registered, List<String> prepared)
            implements OfTransaction {
        public Voted {
            prepared = List.copyOf(prepared);
        }
    }

    /** A proposal accepted in phase 2 of a ballot above 0. Accepting it also promises the ballot. */
    record Accepted(TransactionId transaction, Ballot ballot, Proposal proposal) implements OfTransaction {}

    /** Marks that the transaction's outcome is in the group's log. */
    record MarkedLearned(TransactionId transaction) implements OfTransaction {}

    /** The complete state of a transaction. It supersedes the transaction's earlier records, which can be deleted. */
    record FullState(AcceptorState state) implements OfTransaction {
        @Override
        public TransactionId transaction() {
            return state.transaction();
        }
    }

    /** A seal that was accepted in preparation for a FORGET. */
    record SealSet(AcceptorRequest.Seal seal) implements AcceptorRecord {}

    /** Advances the horizon. LEARNED transactions up to it are deleted, and nothing is accepted in that range again. */
    record HorizonPassed(long incarnation, Horizon horizon) implements AcceptorRecord {}

    /** Reserves all rounds up to and including {@code last}, so that they are never used again. */
    record RoundsUsed(long last) implements AcceptorRecord {}
}
