package io.assent.participant.internal.initiator;

import org.jspecify.annotations.Nullable;

/** A strategy for running work in a transaction, with the contract of {@link DistributedTransactions}. */
interface TransactionRunner {

    <T extends @Nullable Object> T run(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable;
}
