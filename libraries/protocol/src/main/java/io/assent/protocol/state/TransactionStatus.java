package io.assent.protocol.state;

import io.assent.protocol.Outcome;
import java.util.List;

/** The status of a transaction in the applied state of one replica. */
public sealed interface TransactionStatus {

    /** The transaction has records in the log and is not finished. */
    record Open(OpenTransaction transaction) implements TransactionStatus {}

    /** The transaction is finished. The member list is empty if it aborted. */
    record Finished(Outcome outcome, List<MemberVote> members) implements TransactionStatus {}

    /**
     * The replica has no record of the transaction.
     *
     * @param lastTerm the term of the last applied entry, read before the lookup
     * @param cannotCommit whether the id is for a PAXOS_COMMIT transaction that provably never commits, because it is
     *     at or below the floor (U6) or its birth term ended without an acceptor list
     */
    record Absent(long lastTerm, boolean cannotCommit) implements TransactionStatus {}

    /** The transaction is at or below the horizon, or belongs to another incarnation. Nothing may be concluded. */
    record Expired() implements TransactionStatus {}
}
