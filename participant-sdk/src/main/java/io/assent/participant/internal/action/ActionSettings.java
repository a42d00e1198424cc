package io.assent.participant.internal.action;

import java.time.Duration;

/**
 * The schedule and limits of confirm and cancel calls.
 *
 * @param scanInterval the interval between scans of the journal, which is also the shortest retry delay
 * @param concurrency the maximum number of concurrent calls of each handler
 * @param paused whether to make no calls at all
 */
public record ActionSettings(Duration scanInterval, Duration maxRetryDelay, int concurrency, boolean paused) {

    /** Returns the delay between the start of an attempt and the next one, given the number of earlier attempts. */
    Duration retryDelay(int earlierAttempts) {
        return withinLimits(scanInterval.multipliedBy(1L << Math.min(earlierAttempts, 30)));
    }

    /** Returns the nearest delay between the scan interval and the maximum retry delay. */
    Duration withinLimits(Duration delay) {
        return delay.compareTo(scanInterval) < 0
                ? scanInterval
                : delay.compareTo(maxRetryDelay) > 0 ? maxRetryDelay : delay;
    }
}
