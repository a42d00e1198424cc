package io.assent.participant.internal.saga;

import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Sha256;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the {@link SagaKeyTable}, which holds the idempotency keys of this application's sagas. In the background,
 * it renews the leases of the running executions, and deletes the rows of the sagas that the coordinators have
 * forgotten.
 *
 * <p>An <i>execution</i> is one run of a saga's work by a call with the key. It holds a <i>lease</i> by regularly
 * storing the current time in the key's row. A repeated call resumes the saga only when that time is older than
 * {@link #leaseTime()}, so that it does not disturb an execution that is only slow. Safety does not depend on the
 * lease: a frozen execution may continue after its lease has expired (see {@link KeyedSaga}). This class is
 * thread-safe.
 */
public final class SagaKeys implements AutoCloseable {

    private static final int RENEWALS_PER_LEASE = 4;

    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(SagaKeys.class);

    private final SagaKeyTable table;
    private final Consumer<Schema.Tables> tableCreation;
    private final @Nullable String application;
    private final RequestSessions sessions;
    private final SagaKeyCleanup cleanup;
    private final BooleanSupplier isStopping;
    private final Duration renewalInterval;

    /** One for each thread that is running a saga with a key. */
    private final Set<Lease> leases = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(2, BackgroundThreads.platform("assent-saga-keys-"));

    private boolean started;

    /** Runs when an execution of this instance has left a call waiting. */
    private volatile Runnable onPostponed = () -> {};

    /** The lease of one execution. Most executions end before its first renewal. */
    final class Lease {

        private final String key;
        private final SagaContext saga;
        private final Deadline firstRenewal = Deadline.in(renewalInterval);

        private Lease(String key, SagaContext saga) {
            this.key = key;
            this.saga = saga;
        }

        private void renewIfDue() {
            if (firstRenewal.isOver()) {
                store(() -> table.renew(key, saga));
            }
        }

        void stopRenewing() {
            leases.remove(this);
        }

        /** Gives up a saga that may still be active, so that the next call can resume it without waiting. */
        void expireNow() {
            stopRenewing();
            Interrupts.postponed(() -> store(() -> table().giveUp(key, saga)));
        }

        private boolean store(Runnable update) {
            try {
                update.run();
                return true;
            } catch (RuntimeException e) {
                LOG.warn("Failed to update the lease of a saga with an idempotency key: saga={}", saga, e);
                return false;
            }
        }
    }

    /**
     * Creates the bean, which does nothing before {@link #start}. The bean is lazy, but an application that looks up
     * all beans creates it even if no saga has a key. The constructor must therefore not create the table.
     *
     * @param tableCreation creates or validates the table
     * @param application the name that scopes the keys, or null
     * @param isStopping whether the application is shutting down, and the grace period for its requests has ended
     */
    public SagaKeys(
            SagaKeyTable table,
            Consumer<Schema.Tables> tableCreation,
            LraClient coordinators,
            @Nullable String application,
            Supplier<OrmSupport> orm,
            BooleanSupplier isStopping) {
        this.isStopping = isStopping;
        this.tableCreation = tableCreation;
        this.table = table;
        this.application = application;
        // With hasSteps false, no connection would be released. The key table needs one even if there are no steps.
        this.sessions = new RequestSessions(orm, /* hasSteps= */ () -> true);
        this.cleanup = new SagaKeyCleanup(table, coordinators.requests());
        this.renewalInterval = table.leaseTime().dividedBy(RENEWALS_PER_LEASE);
    }

    /** Prepares the table and starts the background work, unless an earlier call has done so. */
    public synchronized void start() {
        if (started) {
            return;
        }
        SagaKeyTable.SCHEMA.forEach(tableCreation);
        repeat(() -> leases.forEach(Lease::renewIfDue), renewalInterval);
        repeat(this::deleteForgotten, CLEANUP_INTERVAL);
        started = true;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The tasks log their failures.
    private void repeat(Runnable task, Duration interval) {
        scheduler.scheduleWithFixedDelay(task, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Returns the table, after releasing any connection that the request's persistence context holds outside a
     * transaction. The thread would otherwise hold two connections of the same pool.
     */
    SagaKeyTable table() {
        sessions.releaseConnections();
        return table;
    }

    /** Returns the stored form of a key. */
    String hashOf(String key) {
        return hash(application + "\n" + key);
    }

    static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(text));
    }

    /** Returns how long after the last renewal of its lease a saga counts as abandoned. */
    Duration leaseTime() {
        return table.leaseTime();
    }

    boolean isStopping() {
        return isStopping.getAsBoolean();
    }

    WaitingCalls waitingCalls() {
        return new WaitingCalls(table());
    }

    /** Schedules the repetition of an application's call whose first attempt has failed. */
    void postpone(String key, Throwable failure) {
        waitingCalls().postpone(key, 1, FailureText.of(failure));
        onPostponed.run();
    }

    void onPostponed(Runnable listener) {
        onPostponed = listener;
    }

    /** Begins to renew the lease of a row that the caller has just written. */
    Lease beginLease(String key, SagaContext saga) {
        Lease lease = new Lease(key, saga);
        leases.add(lease);
        return lease;
    }

    /** Deletes the rows of the sagas that the coordinators have forgotten. */
    public void deleteForgotten() {
        try {
            boolean more = true;
            while (more && !scheduler.isShutdown()) {
                more = cleanup.cleanBatch();
            }
        } catch (RuntimeException e) {
            LOG.warn("Failed to delete the idempotency keys of forgotten sagas. The cleanup is repeated later.", e);
        }
    }

    /**
     * Stops the background work without an interrupt, which would make H2 close the database file. Another instance can
     * then resume the sagas that are still running here.
     */
    @Override
    public void close() {
        scheduler.shutdown();
        try {
            boolean _ = scheduler.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        leases.forEach(Lease::expireNow);
    }
}
