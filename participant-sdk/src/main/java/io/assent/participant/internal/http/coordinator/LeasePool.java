package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LeaseRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Holds the IDs that {@link IdLeases} has leased for one kind of transaction, which means for equal begin requests. A
 * <i>lease</i> is a set of transactions that a coordinator has begun in advance. Its IDs expire after
 * {@link LeaseRequest#DURATION}, and the unused ones must then be released at the coordinator.
 *
 * <p>The pool measures how often the service begins this kind of transaction, and derives when to lease more IDs, and
 * how many. Times are {@link System#nanoTime} values. This class is thread-safe.
 */
final class LeasePool {

    /** Below this number of begins per second, leases would save few requests and often expire unused. */
    static final int MIN_RATE = 15;

    /**
     * The next lease is requested this long before the IDs run out or expire. This <i>reserve</i> covers the duration
     * of the lease request and a burst of begins.
     */
    static final long RESERVE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * A new lease has enough IDs for this long. These IDs are first used when the reserve has run out. The sum of this
     * time and {@link #RESERVE_NANOS} must therefore stay below {@link LeaseRequest#DURATION}, or the last IDs would
     * expire unused.
     */
    private static final long SUPPLY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final int MAX_RESERVE_IDS = 512;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private record Lease(Deque<TransactionId> ids, long expiresAt) {}

    private final Deque<Lease> leases = new ArrayDeque<>();

    /** The unused IDs of each expired lease, until they are released. */
    private final List<List<TransactionId>> expired = new ArrayList<>();

    private long beginsPerSecond;
    private int beginsCounted;
    private long countingSince;
    private boolean begunSinceLastLease;

    LeasePool(long now) {
        countingSince = now;
    }

    /** Counts a begin, and removes and returns the oldest ID that may still be used. */
    synchronized Optional<TransactionId> take(long now) {
        countBegin(now);
        expire(now);
        Lease oldest = leases.peek();
        if (oldest == null) {
            return Optional.empty();
        }
        if (oldest.ids().size() == 1) {
            leases.remove();
        }
        return Optional.of(oldest.ids().remove());
    }

    private void countBegin(long now) {
        beginsCounted++;
        if (now - countingSince >= SECOND) {
            beginsPerSecond = beginsCounted * SECOND / (now - countingSince);
            beginsCounted = 0;
            countingSince = now;
        }
        begunSinceLastLease = true;
    }

    private void expire(long now) {
        while (!leases.isEmpty() && now - leases.getFirst().expiresAt() >= 0) {
            expired.add(List.copyOf(leases.remove().ids()));
        }
    }

    /** Returns how many IDs to lease now. That is none unless a transaction has begun since the last lease. */
    synchronized int shortfall(long now) {
        if (!begunSinceLastLease || beginsPerSecond < MIN_RATE) {
            return 0;
        }
        int lastingIds = leases.stream()
                .filter(lease -> lease.expiresAt() - now > RESERVE_NANOS)
                .mapToInt(lease -> lease.ids().size())
                .sum();
        boolean reserveIsCovered = lastingIds > expectedBegins(RESERVE_NANOS, MAX_RESERVE_IDS);
        return reserveIsCovered ? 0 : expectedBegins(SUPPLY_NANOS, LeaseRequest.MAX_COUNT);
    }

    private int expectedBegins(long nanos, int limit) {
        return (int) Math.min(limit, beginsPerSecond * nanos / SECOND);
    }

    /** Adds a lease that was requested at the given time. Its list of IDs may be empty. */
    synchronized void add(List<TransactionId> ids, long requestedAt) {
        begunSinceLastLease = false;
        if (!ids.isEmpty()) {
            leases.add(new Lease(new ArrayDeque<>(ids), requestedAt + LeaseRequest.DURATION.toNanos()));
        }
    }

    /** Removes and returns the unused IDs of each expired lease. */
    synchronized List<List<TransactionId>> removeExpired(long now) {
        expire(now);
        List<List<TransactionId>> removed = List.copyOf(expired);
        expired.clear();
        return removed;
    }

    /** Returns whether the pool has no IDs to use or to release. */
    synchronized boolean isEmpty() {
        return leases.isEmpty() && expired.isEmpty();
    }

    /** Returns whether the pool is empty and this kind of transaction has not begun for a while. */
    synchronized boolean isIdle(long now) {
        return isEmpty() && now - countingSince > 2 * SECOND;
    }
}
