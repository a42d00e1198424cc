package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import java.util.function.Supplier;

/**
 * A transaction in a listing. Holds the fields that are cheap to filter on and computes the details on demand.
 *
 * @param bornAt the begin time in epoch milliseconds; the decision time if the begin time is no longer known; 0 if
 *     neither is known
 * @param situation computes the transaction's status when called
 */
public record ListedTransaction(TransactionId id, long bornAt, Supplier<Situation> situation) {

    /** Returns {@code createdAt} if it is known, otherwise {@code decidedAt}. */
    public static long bornAt(long createdAt, long decidedAt) {
        return createdAt == 0 ? decidedAt : createdAt;
    }
}
