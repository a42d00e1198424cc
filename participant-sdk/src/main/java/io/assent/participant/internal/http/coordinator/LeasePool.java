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
 * The leased IDs for one kind of transaction, and the rate at which the service begins that kind. Times are
 * {@link System#nanoTime} values. This class is thread-safe.
 */
final class LeasePool {

    /** Below this number of begins per second, leases would save few requests and often expire unused. */
    static final int MIN_RATE = 40;

    /** A pool holds the IDs for an eighth of a second, which also limits how many transactions a lost leader aborts. */
    private static final int REFILLS_PER_SECOND = 8;

    private static final int MAX_TARGET = 1_024;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private record Lease(Deque<TransactionId> ids, long expiresAt) {}

    private final Deque<Lease> leases = new ArrayDeque<>();
    private final List<List<TransactionId>> expired = new ArrayList<>();
    private int target;
    private int begins;
    private long countingSince;
    private boolean demanded;

    LeasePool(long now) {
        countingSince = now;
    }

    /** Counts a begin, and removes and returns the oldest ID that may still be used. */
    synchronized Optional<TransactionId> take(long now) {
        begins++;
        if (now - countingSince >= SECOND) {
            long rate = begins * SECOND / (now - countingSince);
            target = rate < MIN_RATE ? 0 : (int) Math.min(MAX_TARGET, rate / REFILLS_PER_SECOND);
            begins = 0;
            countingSince = now;
        }
        demanded = true;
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

    private void expire(long now) {
        while (!leases.isEmpty() && now - leases.getFirst().expiresAt() >= 0) {
            expired.add(List.copyOf(leases.remove().ids()));
        }
    }

    /** Returns how many IDs to lease now. That is none unless a transaction has begun since the last lease. */
    synchronized int shortfall() {
        return demanded && size() <= target / 2 ? Math.min(target, LeaseRequest.MAX_COUNT) : 0;
    }

    private int size() {
        return leases.stream().mapToInt(lease -> lease.ids().size()).sum();
    }

    /** Adds the IDs of a lease, which may be none, that was requested at the given time. */
    synchronized void add(List<TransactionId> ids, long requestedAt) {
        demanded = false;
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
