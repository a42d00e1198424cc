package io.assent.coordinator.leader;

import java.time.Duration;

/**
 * A retry delay that starts at a positive value and doubles with each consecutive failure, up to a maximum.
 *
 * <p>Resilience4j's {@code IntervalFunction} iterates once for each earlier failure, which is too slow for the messages
 * of a participant that has been unreachable for days.
 */
public record Backoff(Duration first, Duration max) {

    /** Returns the delay in milliseconds after the given number of consecutive failures, which is at least 1. */
    public long delayMillis(int failures) {
        long firstMillis = first.toMillis();
        int doublingsWithoutOverflow = Long.numberOfLeadingZeros(firstMillis) - 1;
        return Math.min(max.toMillis(), firstMillis << Math.min(failures - 1, doublingsWithoutOverflow));
    }
}
