package io.assent.coordinator.raft;

import java.util.concurrent.TimeUnit;

/**
 * Estimates how long ago an entry reached this replica, which determines the staleness of bounded reads.
 *
 * <p>Ratis does not expose arrival times, so the end of the log is sampled periodically. An entry beyond the end of a
 * sample arrived after that sample was taken. The estimate is therefore never too low, and too high by at most one
 * sampling interval.
 */
final class StalenessEstimator {

    /** The age reported for an entry that is older than the retained samples. */
    static final long UNKNOWN = Long.MAX_VALUE;

    private static final int SAMPLES = 128;

    private final long[] sampleTimes = new long[SAMPLES];
    private final long[] lastIndexes = new long[SAMPLES];
    private int count;

    /** Records the index of the last entry currently in the log. */
    synchronized void sample(long lastIndex) {
        sampleTimes[count % SAMPLES] = System.nanoTime();
        lastIndexes[count % SAMPLES] = lastIndex;
        count++;
    }

    /** Returns an upper bound on the milliseconds since the entry arrived, or {@link #UNKNOWN}. */
    synchronized long millisSince(long index) {
        for (int age = 1; age <= Math.min(count, SAMPLES); age++) {
            int slot = (count - age) % SAMPLES;
            if (lastIndexes[slot] < index) {
                return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sampleTimes[slot]);
            }
        }
        return UNKNOWN;
    }
}
