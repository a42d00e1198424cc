package io.assent.protocol.state;

import io.assent.protocol.TransactionId;

/**
 * The result of applying a log record, which describes the state that holds afterwards (rule G5).
 *
 * <p>Only {@link Known#ABORTED} and {@link Known#DEAD} mean that the transaction aborted. No result is a request to
 * attempt an abort.
 */
public sealed interface ApplyResult {

    /** The results that contain no additional data. */
    enum Known implements ApplyResult {
        /** The record took effect and is not a decision. */
        APPLIED,
        /** The transaction was committed by this record or an earlier one. */
        COMMITTED,
        /** The transaction was aborted by this record or an earlier one. */
        ABORTED,
        /** The decision was delegated to the only member by this record or an earlier one. */
        ONE_PHASE,
        /**
         * The transaction is at or below the horizon, or belongs to another incarnation. Its outcome is unknown. For a
         * change of rows: the guarded row has changed, possibly by an earlier copy of the same record.
         */
        EXPIRED,
        /**
         * The transaction is not in the log, and no record for it can apply any more because its birth term has ended.
         */
        DEAD,
        /**
         * The slot of the idempotency key belongs to another group. The transaction that requested the key is aborted.
         */
        SLOT_ELSEWHERE
    }

    /**
     * Another term owns the transaction, so the record had no effect. The leader that wrote the record has been deposed
     * and must not report anything about the transaction.
     */
    record OwnedBy(long term) implements ApplyResult {}

    /**
     * The idempotency key belongs to another transaction. The transaction that requested the key is aborted.
     *
     * @param sameDigest whether the other transaction was begun with the same request body
     */
    record KeyOf(TransactionId transaction, boolean sameDigest) implements ApplyResult {}
}
