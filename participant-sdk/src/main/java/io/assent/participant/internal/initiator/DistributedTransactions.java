package io.assent.participant.internal.initiator;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.context.MistakenDisconnects;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.Protocol;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Executes work in a distributed transaction. Begins or joins the transaction, collects the branches reported
 * by downstream responses, and requests commit or abort. Both {@link DistributedTransactional} and {@link
 * DistributedTransactionTemplate} run their work through it. This class is thread-safe.
 */
public final class DistributedTransactions {

    /** Work that may throw any exception. */
    @FunctionalInterface
    public interface Work<T extends @Nullable Object> {

        /** Performs the work in the given transaction. */
        T run(TransactionContext context) throws Throwable;
    }

    private final TransactionRunner runner;
    private final Duration defaultTimeout;

    /**
     * Creates an instance for one service.
     *
     * @param local the service's own branches
     * @param defaultTimeout the timeout of transactions that specify none, from 100 ms to 24 h
     * @param initiator the name of the service, or null; it is truncated to 64 characters
     */
    public DistributedTransactions(
            CoordinatorClient coordinators, LocalBranches local, Duration defaultTimeout, @Nullable String initiator) {
        this(coordinators, local, defaultTimeout, initiator, ObservationRegistry.NOOP);
    }

    /**
     * Creates an instance that observes each transaction and its commit or abort.
     *
     * @param observations the registry; outgoing calls are observed by their HTTP client
     */
    public DistributedTransactions(
            CoordinatorClient coordinators,
            LocalBranches local,
            Duration defaultTimeout,
            @Nullable String initiator,
            ObservationRegistry observations) {
        this(new CoordinatedRunner(coordinators, local, initiator, observations), defaultTimeout);
    }

    private DistributedTransactions(TransactionRunner runner, Duration defaultTimeout) {
        this.runner = runner;
        this.defaultTimeout = defaultTimeout;
    }

    /**
     * Returns an instance for tests that runs work in local Spring transactions and contacts no coordinator.
     *
     * @param manager provides the transaction manager, if the application has one
     */
    public static DistributedTransactions localOnly(
            Supplier<Optional<PlatformTransactionManager>> manager, Duration defaultTimeout) {
        return new DistributedTransactions(new LocalOnlyRunner(manager), defaultTimeout);
    }

    /** Returns a template for TWO_PHASE transactions with the default timeout. */
    public DistributedTransactionTemplate template() {
        var settings = new TransactionSettings(
                "DistributedTransactionTemplate",
                Protocol.TWO_PHASE,
                defaultTimeout,
                Propagation.REQUIRED,
                false,
                failure -> true);
        return new ConfiguredTemplate(this, settings, null);
    }

    /** Returns the timeout of transactions that specify none. */
    public Duration defaultTimeout() {
        return defaultTimeout;
    }

    /**
     * Runs the work with these settings.
     *
     * @return the result of the work. A transaction that began here has then committed, unless the work itself called
     *     {@link TransactionContext#setRollbackOnly(String)}
     * @throws Throwable the exception of the work, or one that {@link DistributedTransactional} lists
     */
    public <T extends @Nullable Object> T run(TransactionSettings settings, Work<T> work) throws Throwable {
        return run(settings, null, work);
    }

    /**
     * Runs the work, unless a transaction with the same key has committed.
     *
     * @param key the idempotency key, or null for none
     * @throws TransactionAlreadyCommittedException if a transaction with the key has committed
     * @throws io.assent.participant.TransactionInProgressException if one is still undecided after the timeout
     * @see #run(TransactionSettings, Work)
     */
    <T extends @Nullable Object> T run(TransactionSettings settings, @Nullable IdempotencyKey key, Work<T> work)
            throws Throwable {
        if (settings.propagation() == Propagation.MANDATORY && TransactionContext.current() == null) {
            throw new IllegalTransactionStateException(
                    "No existing distributed transaction found for " + settings.name()
                            + ", which has propagation MANDATORY. Call it from a @DistributedTransactional method.");
        }
        try {
            return runner.run(settings, key, work);
        } catch (Throwable failure) {
            // Spring could take a called service's broken connection for a disconnect of this service's own client.
            MistakenDisconnects.record(failure);
            throw failure;
        }
    }

    /** Runs work that has no result, and returns normally if a transaction with the same key has committed. */
    void runWithoutResult(TransactionSettings settings, @Nullable IdempotencyKey key, Work<?> work) throws Throwable {
        AtomicBoolean started = new AtomicBoolean();
        try {
            this.<@Nullable Object>run(settings, key, context -> {
                started.set(true);
                return work.run(context);
            });
        } catch (TransactionAlreadyCommittedException e) {
            if (started.get()) {
                // The work ran, so the exception is about the key of a nested transaction, and not about this key.
                throw e;
            }
        }
    }
}
