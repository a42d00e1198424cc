package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.LeaseRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins transactions in advance while the service is busy, so that {@link RestCoordinatorClient#begin} needs no
 * request.
 *
 * <p>A <i>lease</i> is a set of such transactions. Their IDs may be put to use for {@link LeaseRequest#DURATION}, after
 * which the unused ones are released. An ID fits only the begin request with which it was leased, so each distinct
 * request, or <i>kind</i>, has its own {@link LeasePool} and background thread.
 *
 * <p>A caller never waits for a lease. If no ID is at hand, for example because the coordinators are too old for
 * leases, it sends an ordinary begin request. This class is thread-safe.
 */
final class IdLeases {

    /** The number of distinct combinations of name, protocol and timeout for which IDs are leased. */
    private static final int MAX_KINDS = 64;

    private static final Duration EXPIRY_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);
    private static final Duration PAUSE_AFTER_REJECTION = Duration.ofMinutes(1);
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final Logger LOG = LoggerFactory.getLogger(IdLeases.class);

    /** The requests to the coordinators. */
    interface Requests {
        List<TransactionId> lease(LeaseRequest request, Deadline until);

        void release(List<TransactionId> unused, Deadline until);
    }

    private final Requests requests;
    private final LongSupplier clock;
    private final Map<BeginRequest, Kind> kinds = new ConcurrentHashMap<>();
    private volatile long suspendedUntil;
    private volatile boolean closed;

    /** Creates an instance whose clock returns nanoseconds. */
    IdLeases(Requests requests, LongSupplier clock) {
        this.requests = requests;
        this.clock = clock;
        this.suspendedUntil = clock.getAsLong();
    }

    /** Returns the ID of a transaction that has been begun with an equal request, if one is at hand. */
    Optional<TransactionId> take(BeginRequest request) {
        if (!canBeLeased(request)) {
            return Optional.empty();
        }
        long now = clock.getAsLong();
        if (now - suspendedUntil < 0) {
            return Optional.empty();
        }
        Kind kind = findOrAddKind(request, now);
        return kind == null ? Optional.empty() : kind.take(now);
    }

    /** Returns the request's kind, or null if it is new and there is no room even after removing the idle kinds. */
    private @Nullable Kind findOrAddKind(BeginRequest request, long now) {
        Kind known = kinds.get(request);
        if (known != null) {
            return known;
        }
        kinds.values().removeIf(other -> other.pool.isIdle(now));
        return kinds.size() >= MAX_KINDS ? null : kinds.computeIfAbsent(request, key -> new Kind(key, now));
    }

    /**
     * Excludes Paxos Commit, because a planned change of leader cannot pass on an active transaction of that protocol.
     * Also excludes labels, which usually differ in each transaction, so that their kinds would displace the useful
     * ones.
     */
    private static boolean canBeLeased(BeginRequest request) {
        return !Protocol.PAXOS_COMMIT.name().equals(request.protocol()) && request.labels() == null;
    }

    /**
     * Makes {@link #take} return no IDs until all that have been requested so far have expired. The client calls this
     * method when a coordinator is unreachable, because the leader that began the leased transactions may have crashed.
     * Those transactions would then abort, whereas a begin request waits for the next leader.
     */
    void suspend() {
        suspendedUntil = clock.getAsLong() + LeaseRequest.DURATION.toNanos();
    }

    /** Stops leasing, and waits a limited time for the background threads to release the unused IDs and end. */
    void close() {
        closed = true;
        Deadline until = Deadline.in(CLOSE_TIMEOUT);
        try {
            for (Kind kind : kinds.values()) {
                Thread thread = kind.thread;
                if (thread != null) {
                    thread.join(until.left());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * The pool of one kind, and the thread that refills the pool and releases its expired IDs. The thread ends when the
     * pool is empty and needs no refill. {@link #take} starts a new one on demand.
     */
    private final class Kind {
        private final BeginRequest request;
        private final LeasePool pool;
        private final AtomicBoolean running = new AtomicBoolean();
        private volatile @Nullable Thread thread;
        private volatile long pausedUntil;

        Kind(BeginRequest request, long now) {
            this.request = request;
            this.pool = new LeasePool(now);
            this.pausedUntil = now;
        }

        Optional<TransactionId> take(long now) {
            Optional<TransactionId> id = pool.take(now);
            if (shortfall(now) > 0) {
                startOrWakeThread();
            }
            return id;
        }

        private void startOrWakeThread() {
            if (running.compareAndSet(false, true)) {
                thread = BackgroundThreads.start("assent-leases", this::maintain);
            } else {
                LockSupport.unpark(thread);
            }
        }

        /** Returns how many IDs to lease now. */
        private int shortfall(long now) {
            boolean paused = now - pausedUntil < 0;
            return closed || paused ? 0 : pool.shortfall(now);
        }

        private boolean needsRefill() {
            return shortfall(clock.getAsLong()) > 0;
        }

        private void maintain() {
            try {
                do {
                    refill();
                    releaseExpired();
                    // The wait for a response can consume an unpark from take(), so check again before parking.
                    if (!needsRefill()) {
                        LockSupport.parkNanos(EXPIRY_CHECK_INTERVAL.toNanos());
                    }
                } while (!pool.isEmpty() || needsRefill());
            } finally {
                running.set(false);
            }
        }

        /** Once the instance is closed, every lease counts as expired. */
        private void releaseExpired() {
            long now = clock.getAsLong();
            long cutoff = closed ? now + LeaseRequest.DURATION.toNanos() : now;
            pool.removeExpired(cutoff).forEach(this::release);
        }

        private void refill() {
            long requestedAt = clock.getAsLong();
            int count = shortfall(requestedAt);
            if (count == 0) {
                return;
            }
            try {
                pool.add(
                        requests.lease(new LeaseRequest(request, count), Deadline.in(LeaseRequest.DURATION)),
                        requestedAt);
                long usableNanos = LeaseRequest.DURATION.toNanos() - (clock.getAsLong() - requestedAt);
                if (usableNanos < LeasePool.RESERVE_NANOS) {
                    // The response was so slow that most IDs expire unused. More leases would only add to the load.
                    pause(PAUSE_AFTER_FAILURE);
                }
            } catch (RuntimeException e) {
                LOG.debug("Failed to lease transaction IDs. Transactions begin with a request each.", e);
                pause(e instanceof CoordinatorRefusedException ? PAUSE_AFTER_REJECTION : PAUSE_AFTER_FAILURE);
            }
        }

        private void pause(Duration duration) {
            pausedUntil = clock.getAsLong() + duration.toNanos();
        }

        private void release(List<TransactionId> unused) {
            try {
                requests.release(unused, Deadline.in(RELEASE_TIMEOUT));
            } catch (RuntimeException e) {
                LOG.debug("Failed to release {} leased transactions. They abort at their deadline.", unused.size(), e);
            }
        }
    }
}
