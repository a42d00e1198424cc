package io.assent.protocol.deadlock;

import io.assent.protocol.TransactionId;
import java.util.List;

/**
 * A transaction that waits for others at one participant.
 *
 * @param blockers the blockers that are distributed transactions
 * @param ageMillis the current age of the waiting branch
 * @param since the time from which the reports have shown this wait without a change
 * @param until the time up to which all of those reports have confirmed it
 */
public record Wait(
        TransactionId transaction,
        String participant,
        ObservedWait.Resource resource,
        List<TransactionId> blockers,
        long ageMillis,
        long since,
        long until) {}
