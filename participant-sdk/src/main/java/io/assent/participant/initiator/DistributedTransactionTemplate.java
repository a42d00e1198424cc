package io.assent.participant.initiator;

import io.assent.participant.TransactionContext;
import io.assent.protocol.Protocol;
import java.lang.reflect.UndeclaredThrowableException;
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
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public final class DistributedTransactionTemplate {

    private final DistributedTransactions transactions;
    private final TransactionSettings settings;
    private final @Nullable IdempotencyKey key;

    /** A callback that runs in a distributed transaction. */
    @FunctionalInterface
    public interface Callback<T extends @Nullable Object> {

        /** Performs the work. Any exception aborts the transaction. */
        T doInTransaction(TransactionContext context);
    }

    /**
     * Internal: creates the template that the SDK provides as a bean.
     *
     * @hidden
     */
    public DistributedTransactionTemplate(DistributedTransactions transactions) {
        this(
                transactions,
                new TransactionSettings(
                        "DistributedTransactionTemplate",
                        Protocol.TWO_PHASE,
                        transactions.defaultTimeout(),
                        Propagation.REQUIRED,
                        false,
                        failure -> true),
                null);
    }

    private DistributedTransactionTemplate(
            DistributedTransactions transactions, TransactionSettings settings, @Nullable IdempotencyKey key) {
        this.key = key;
        this.transactions = transactions;
        this.settings = settings;
    }

    /** Returns a template that uses the given commit protocol. */
    public DistributedTransactionTemplate withProtocol(Protocol protocol) {
        return with(settings.name(), protocol, settings.timeout(), settings.propagation(), settings.repeatableCalls());
    }

    /** Returns a template that uses the given timeout, which must be from 100 ms to 24 h. */
    public DistributedTransactionTemplate withTimeout(Duration timeout) {
        return with(settings.name(), settings.protocol(), timeout, settings.propagation(), settings.repeatableCalls());
    }

    /** Returns a template that gives its transactions this human-readable name. */
    public DistributedTransactionTemplate withName(String name) {
        return with(name, settings.protocol(), settings.timeout(), settings.propagation(), settings.repeatableCalls());
    }

    /**
     * Returns a template that gives its transactions this {@linkplain DistributedTransactional#labels label}. Labels
     * with other names are kept.
     *
     * @param value the value, or null or a blank text for no label
     * @throws IllegalArgumentException if the name is invalid, or there are more than 15 labels
     * @since 0.1.0
     */
    public DistributedTransactionTemplate withLabel(String name, @Nullable String value) {
        return new DistributedTransactionTemplate(transactions, settings.withLabel(name, value), key);
    }

    /** Returns a template that uses the given propagation behavior. */
    public DistributedTransactionTemplate withPropagation(Propagation propagation) {
        return with(settings.name(), settings.protocol(), settings.timeout(), propagation, settings.repeatableCalls());
    }

    /**
     * Returns a template for work whose calls to other services can safely be retried or left without a response. By
     * default, a call that may write and receives no response marks the transaction rollback-only.
     */
    public DistributedTransactionTemplate withRepeatableCalls() {
        return with(settings.name(), settings.protocol(), settings.timeout(), settings.propagation(), true);
    }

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
    public DistributedTransactionTemplate withIdempotencyKey(@Nullable String key, @Nullable String fingerprint) {
        return new DistributedTransactionTemplate(
                transactions, settings, key == null ? null : new IdempotencyKey(key, fingerprint));
    }

    private DistributedTransactionTemplate with(
            String name, Protocol protocol, Duration timeout, Propagation propagation, boolean repeatableCalls) {
        return new DistributedTransactionTemplate(
                transactions,
                new TransactionSettings(
                        name,
                        protocol,
                        timeout,
                        propagation,
                        repeatableCalls,
                        settings.rollbackOn(),
                        settings.labels()),
                key);
    }

    /**
     * Executes the callback in a transaction and returns its result.
     *
     * @throws io.assent.participant.TransactionAbortedException if the transaction aborted although the callback
     *     returned normally
     * @throws io.assent.participant.OutcomeUnknownException if no coordinator reported the outcome in time
     * @throws io.assent.participant.CoordinatorUnavailableException if the transaction could not be begun
     */
    public <T extends @Nullable Object> T execute(Callback<T> callback) {
        try {
            return transactions.run(settings, key, callback::doInTransaction);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            // Reached only if the callback throws an undeclared checked exception.
            throw new UndeclaredThrowableException(e);
        }
    }

    /**
     * Executes a callback that has no result, like {@link #execute}. Returns normally if a transaction with the same
     * idempotency key has already committed.
     */
    public void executeWithoutResult(Consumer<TransactionContext> callback) {
        try {
            transactions.runWithoutResult(settings, key, context -> {
                callback.accept(context);
                return true;
            });
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new UndeclaredThrowableException(e);
        }
    }
}
