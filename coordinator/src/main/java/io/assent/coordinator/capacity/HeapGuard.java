package io.assent.coordinator.capacity;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether the heap is short. A shortage starts when live data exceeds 85% of the capacity, and ends at 75%.
 *
 * <p>Only a full collection distinguishes live data from garbage. The guard therefore requests one before it reports a
 * shortage. It requests further ones during the shortage, because a node without new transactions may never collect.
 *
 * <p>Not thread-safe, except for {@link #limit}.
 */
final class HeapGuard {

    private static final int LIMIT_PERCENT = 85;
    private static final int RECOVERY_PERCENT = 75;

    /** The growth since the last collection that justifies another, so that a heap just below the limit has few. */
    private static final int GROWTH_PERCENT = 5;

    /** The time between two collections during a shortage, as a multiple of the duration of the first. */
    private static final int PAUSE_FACTOR = 30;

    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Heap heap;
    private final LongSupplier nanos;
    private boolean shortage;

    /** The lowest use since the last requested collection. */
    private long lowestUse;

    private long nextCollectionAt;

    HeapGuard(Heap heap, LongSupplier nanos) {
        this.heap = heap;
        this.nanos = nanos;
    }

    /** Returns the size of live data in bytes above which the heap is short. */
    long limit() {
        return share(LIMIT_PERCENT);
    }

    /** Returns whether the heap is short. Blocks if that requires a collection. */
    boolean check() {
        long used = heap.survivors();
        lowestUse = Math.min(lowestUse, used);
        if (shortage) {
            long recovered = share(RECOVERY_PERCENT);
            shortage = used > recovered && (nanos.getAsLong() - nextCollectionAt < 0 || collect() > recovered);
        } else if (used > limit() && used > lowestUse + share(GROWTH_PERCENT)) {
            shortage = collect() > limit();
        }
        return shortage;
    }

    private long collect() {
        long start = nanos.getAsLong();
        lowestUse = heap.collect();
        long end = nanos.getAsLong();
        nextCollectionAt = end + Math.clamp(PAUSE_FACTOR * (end - start), MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
        return lowestUse;
    }

    private long share(int percent) {
        return heap.capacity() / 100 * percent;
    }
}
