package io.assent.participant.initiator;

import io.assent.participant.TransactionContext;
import io.assent.protocol.Protocol;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes a callback in a distributed transaction, like Spring's {@code TransactionTemplate}.
 *
 * <p>The transaction commits when the callback returns. It aborts if the callback throws an exception or calls
 * {@link TransactionContext#setRollbackOnly(String)}.
 *
 * <p>The SDK provides a bean of this type for TWO_PHASE transactions with the default timeout. This class is immutable.
 * The {@code with} methods return a new template.
 */
public abstract class DistributedTransactionTemplate {

    /** A callback that runs in a distributed transaction. */
    @FunctionalInterface
    public interface Callback<T extends @Nullable Object> {

        /** Performs the work. Any exception aborts the transaction. */
        T doInTransaction(TransactionContext context);
    }

    /** Creates a template. Only the SDK extends this class. */
    protected DistributedTransactionTemplate() {}

    /** Returns a template that uses the given commit protocol. */
    public abstract DistributedTransactionTemplate withProtocol(Protocol protocol);

    /** Returns a template that uses the given timeout, which must be from 100 ms to 24 h. */
    public abstract DistributedTransactionTemplate withTimeout(Duration timeout);

    /** Returns a template that gives its transactions this human-readable name. */
    public abstract DistributedTransactionTemplate withName(String name);

    /**
     * Returns a template that gives its transactions this {@linkplain DistributedTransactional#labels label}. Labels
     * with other names are kept.
     *
     * @param value the value, or null or a blank text for no label
     * @throws IllegalArgumentException if the name is invalid, or there are more than 15 labels
     * @since 0.1.0
     */
    public abstract DistributedTransactionTemplate withLabel(String name, @Nullable String value);

    /** Returns a template that uses the given propagation behavior. */
    public abstract DistributedTransactionTemplate withPropagation(Propagation propagation);

    /**
     * Returns a template for work whose calls to other services can safely be retried or left without a response. By
     * default, a call that may write and receives no response marks the transaction rollback-only.
     */
    public abstract DistributedTransactionTemplate withRepeatableCalls();

    /**
     * Returns a template whose work commits at most once for this key. After a commit, {@link #execute} throws
     * {@link io.assent.participant.TransactionAlreadyCommittedException} and {@link #executeWithoutResult} returns
     * normally. After an abort, the work runs again in a new transaction.
     *
     * @param key the {@linkplain DistributedTransactional#idempotencyKey key}, or null for none
     */
    public DistributedTransactionTemplate withIdempotencyKey(@Nullable String key) {
        return withIdempotencyKey(key, null);
    }

    /**
     * Returns a template like {@link #withIdempotencyKey(String)} that also rejects the reuse of the key for a
     * different request.
     *
     * @param fingerprint a description of the request that is the same for every retry, or null. A retry with another
     *     fingerprint is rejected with the problem {@code idempotency-conflict}
     */
    public abstract DistributedTransactionTemplate withIdempotencyKey(
            @Nullable String key, @Nullable String fingerprint);

    /**
     * Executes the callback in a transaction and returns its result.
     *
     * @throws io.assent.participant.TransactionAbortedException if the transaction aborted although the callback
     *     returned normally
     * @throws io.assent.participant.OutcomeUnknownException if no coordinator reported the outcome in time
     * @throws io.assent.participant.CoordinatorUnavailableException if the transaction could not be begun
     */
    public abstract <T extends @Nullable Object> T execute(Callback<T> callback);

    /**
     * Executes the callback like {@link #execute}, and {@linkplain DistributedTransactional#storeResult stores its
     * result} with the idempotency key, if the template has one. A repeated call then returns that result.
     *
     * @param resultType the type as which the result is stored and read, such as a record
     * @since 0.1.0
     */
    public abstract <T extends @Nullable Object> T executeAndStore(Class<T> resultType, Callback<T> callback);

    /**
     * Executes a callback that has no result, like {@link #execute}. Returns normally if a transaction with the same
     * idempotency key has already committed.
     */
    public abstract void executeWithoutResult(Consumer<TransactionContext> callback);
}
