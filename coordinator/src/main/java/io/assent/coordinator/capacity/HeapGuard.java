package io.assent.coordinator.capacity;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether the heap is short. A shortage starts when live data exceeds 85% of the capacity, and ends at 75%.
 *
 * <p>Only a full collection distinguishes live data from garbage. The guard therefore requests one before it reports a
 * shortage. It requests further ones during the shortage, because a node without new transactions may never collect.
 *
 * <p>The guard also tells requests whether they fit, because they can fill the rest of the heap between two checks.
 * Thread-safe.
 */
final class HeapGuard {

    private static final int LIMIT_PERCENT = 85;
    private static final int RECOVERY_PERCENT = 75;

    /** The share of the heap that live data and requests may fill. The collector needs the rest. */
    private static final int CEILING_PERCENT = 95;

    /** The growth since the last collection that justifies another, so that a heap just below the limit has few. */
    private static final int GROWTH_PERCENT = 5;

    /** The time between two collections during a shortage, as a multiple of the duration of the first. */
    private static final int PAUSE_FACTOR = 30;

    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The age up to which requests share a reading of the heap, which takes several calls into the JVM. */
    private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Heap heap;
    private final long capacity;
    private final long ceiling;
    private final LongSupplier nanos;
    private boolean shortage;

    /** The lowest use since the last requested collection. */
    private long lowestUse;

    private long nextCollectionAt;
    private long lacksRoomUntil;
    private volatile Reading reading;

    private record Reading(long survivors, long at) {}

    HeapGuard(Heap heap, LongSupplier nanos) {
        this.heap = heap;
        this.capacity = heap.capacity();
        this.ceiling = heap.size() / 100 * CEILING_PERCENT;
        this.nanos = nanos;
        long now = nanos.getAsLong();
        nextCollectionAt = now;
        lacksRoomUntil = now;
        reading = new Reading(heap.survivors(), now);
    }

    /** Returns the size of live data in bytes above which the heap is short. */
    long limit() {
        return share(LIMIT_PERCENT);
    }

    /** Returns whether the heap is short. Blocks if that requires a collection. */
    synchronized boolean check() {
        long used = heap.survivors();
        lowestUse = Math.min(lowestUse, used);
        if (shortage) {
            long recovered = share(RECOVERY_PERCENT);
            shortage = used > recovered && (!isCollectionDue() || collect() > recovered);
        } else if (used > limit() && hasGrownTo(used)) {
            shortage = collect() > limit();
        }
        return shortage;
    }

    /** Returns whether the given number of bytes fits beside the live data. Blocks if that requires a collection. */
    boolean fits(long bytes) {
        return holdsAtMost(ceiling - bytes);
    }

    /** Returns whether live data takes at most this share of the capacity. Blocks if that requires a collection. */
    boolean isAtMost(int percent) {
        return holdsAtMost(share(percent));
    }

    /** Returns an upper bound for the live data at the latest collection. */
    long recentSurvivors() {
        Reading latest = reading;
        long now = nanos.getAsLong();
        if (now - latest.at() > READING_NANOS) {
            latest = new Reading(heap.survivors(), now);
            reading = latest;
        }
        return latest.survivors();
    }

    private boolean holdsAtMost(long bytes) {
        return recentSurvivors() <= bytes || holdsAtMostWithoutGarbage(bytes);
    }

    private synchronized boolean holdsAtMostWithoutGarbage(long bytes) {
        long used = heap.survivors();
        boolean mayBeGarbage = isCollectionDue() || (lowestUse <= bytes && hasGrownTo(used));
        boolean holds = used <= bytes || (mayBeGarbage && collect() <= bytes);
        if (!holds) {
            lacksRoomUntil = nanos.getAsLong() + MIN_PAUSE_NANOS;
        }
        return holds;
    }

    /** Returns whether a request has found no room within the last two seconds. */
    synchronized boolean hasLackedRoom() {
        return nanos.getAsLong() - lacksRoomUntil < 0;
    }

    private boolean hasGrownTo(long used) {
        return used > lowestUse + share(GROWTH_PERCENT);
    }

    private boolean isCollectionDue() {
        return nanos.getAsLong() - nextCollectionAt >= 0;
    }

    private long collect() {
        long start = nanos.getAsLong();
        lowestUse = heap.collect();
        long end = nanos.getAsLong();
        nextCollectionAt = end + Math.clamp(PAUSE_FACTOR * (end - start), MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
        return lowestUse;
    }

    private long share(int percent) {
        return capacity / 100 * percent;
    }
}
