package io.assent.participant.internal.action;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties for a service that has action handlers.
 *
 * @param scanInterval Interval between scans of the database for actions to confirm or cancel. It is also the delay
 *     before the first retry.
 * @param maxRetryDelay Maximum delay between two attempts to confirm or cancel an action. The delay doubles after each
 *     attempt.
 * @param concurrency Maximum number of concurrent confirm and cancel calls for each handler.
 * @param paused Whether to stop confirming and cancelling actions. Set it on all instances while you reconcile a
 *     database that was restored from a backup.
 */
@ConfigurationProperties("assent.actions")
public record ActionProperties(
        @DefaultValue("2s") Duration scanInterval,
        @DefaultValue("1m") Duration maxRetryDelay,
        @DefaultValue("16") int concurrency,
        @DefaultValue("false") boolean paused) {

    public ActionProperties {
        if (scanInterval.toMillis() < 10
                || maxRetryDelay.compareTo(scanInterval) < 0
                || maxRetryDelay.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException("assent.actions: scan-interval must be at least 10ms, and"
                    + " max-retry-delay must be between scan-interval and 1d. The values are scan-interval="
                    + scanInterval + ", max-retry-delay=" + maxRetryDelay);
        }
        if (concurrency < 1 || concurrency > 1000) {
            throw new IllegalArgumentException(
                    "assent.actions.concurrency must be between 1 and 1000, but is " + concurrency);
        }
    }

    /** Returns the delay between the start of an attempt and the next one, given the number of earlier attempts. */
    Duration retryDelay(int earlierAttempts) {
        return clampDelay(scanInterval.multipliedBy(1L << Math.min(earlierAttempts, 30)));
    }

    /** Returns the nearest delay between the scan interval and the maximum retry delay. */
    Duration clampDelay(Duration delay) {
        return delay.compareTo(scanInterval) < 0
                ? scanInterval
                : delay.compareTo(maxRetryDelay) > 0 ? maxRetryDelay : delay;
    }
}
