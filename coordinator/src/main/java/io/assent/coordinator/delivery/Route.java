package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.DeliveryResult.Result;
import io.assent.coordinator.leader.Backoff;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the health of one URL to which an endpoint queue sends. While requests fail, only one is sent at a time, with
 * exponential backoff.
 *
 * <p>Not thread-safe. Guarded by the lock of its endpoint queue.
 */
final class Route {

    private static final Logger log = LoggerFactory.getLogger(Route.class);

    /**
     * The number of consecutive failures at which a warning is logged. A single broken connection needs no attention.
     */
    private static final int WARN_AFTER_FAILURES = 3;

    /** The number of messages by which the batch limit grows after each success. */
    private static final int BATCH_LIMIT_INCREMENT = 4;

    private final String url;
    private final CircuitBreakers.Circuit circuit;
    private final DeliveryProperties settings;
    private final Backoff retryBackoff;
    private final RandomGenerator random;

    private int batchLimit;
    private int inFlight;
    private int failures;
    private int connectFailures;
    /** The description of the last failure, or empty if there are no failures. */
    private String error = "";
    /** The time of the last counted failure. Valid only while there are failures. */
    private long failedAt;
    /** The time of the next retry. Valid only while there are failures. */
    private long retryAt;
    /** The time before which the circuit is not queried for a permit again. */
    private long blockedUntil = Long.MIN_VALUE;
    /** The time from which the next request includes the horizons. */
    private long horizonsDueAt = Long.MIN_VALUE;

    Route(String url, CircuitBreakers.Circuit circuit, DeliveryProperties settings, RandomGenerator random) {
        this.url = url;
        this.circuit = circuit;
        this.settings = settings;
        this.random = random;
        retryBackoff = new Backoff(settings.retryDelay(), settings.retryMaxDelay());
        batchLimit = settings.batchMessages();
    }

    String url() {
        return url;
    }

    CircuitBreakers.Circuit circuit() {
        return circuit;
    }

    /** Returns the number of consecutive failures. */
    int failures() {
        return failures;
    }

    /** Returns the description of the last failure, worded to follow the URL. */
    String error() {
        return error;
    }

    /** Returns the maximum number of messages in the next request. */
    int batchLimit() {
        return batchLimit;
    }

    boolean isIdle() {
        return inFlight == 0;
    }

    /** Returns whether enough consecutive connection attempts have failed to try a fallback endpoint. */
    boolean needsFallback() {
        return connectFailures >= settings.fallbackAfter();
    }

    boolean areHorizonsDue(long now) {
        return now >= horizonsDueAt;
    }

    /**
     * Tries to acquire permission for one request. On success, {@link #recordResult} or {@link #release} must follow.
     *
     * @param prepareQueued whether a PREPARE is queued, which caps the retry delay
     */
    boolean tryAcquire(long now, boolean prepareQueued) {
        int maxInFlight = failures > 0 ? 1 : settings.requestsPerEndpoint();
        if (inFlight >= maxInFlight || now < availableAt(prepareQueued)) {
            return false;
        }
        long wait = circuit.tryAcquire();
        if (wait > 0) {
            blockedUntil = now + wait;
            return false;
        }
        inFlight++;
        return true;
    }

    /** Releases a permission that was not used. */
    void release() {
        inFlight--;
        circuit.cancel();
    }

    /** Returns the earliest time at which the backoff and the circuit may allow another attempt. */
    long availableAt(boolean prepareQueued) {
        if (failures == 0) {
            return blockedUntil;
        }
        long latestRetryAt = failedAt + settings.prepareRetryMaxDelay().toMillis();
        return Math.max(blockedUntil, prepareQueued ? Math.min(retryAt, latestRetryAt) : retryAt);
    }

    /**
     * Records the result of a completed request.
     *
     * @return {@code false} if the request was merely too large, and is resent immediately in smaller batches
     */
    boolean recordResult(DeliveryResult outcome, int messages, boolean withHorizons, long startedAt, long now) {
        inFlight--;
        blockedUntil = Long.MIN_VALUE;
        boolean splitBatch = outcome.result() == Result.TOO_LARGE && messages > 1;
        if (splitBatch || outcome.result() == Result.FORBIDDEN) {
            circuit.cancel();
        } else {
            circuit.recordResult(outcome, now - startedAt);
        }
        if (outcome.isOk()) {
            recordSuccess(withHorizons, now);
            return true;
        }
        if (messages > 1 && mayBeCausedByBatch(outcome.result())) {
            batchLimit = messages / 2;
        }
        if (!splitBatch) {
            recordFailure(outcome, startedAt, now);
        }
        return !splitBatch;
    }

    private void recordSuccess(boolean withHorizons, long now) {
        if (failures >= WARN_AFTER_FAILURES) {
            log.info("Endpoint has recovered: endpoint={} failures={}", url, failures);
        }
        failures = 0;
        error = "";
        connectFailures = 0;
        batchLimit = Math.min(settings.batchMessages(), batchLimit + BATCH_LIMIT_INCREMENT);
        if (withHorizons) {
            horizonsDueAt = now + settings.horizonInterval().toMillis();
        }
    }

    /**
     * Returns whether the batch may have caused the failure. Halving the batch isolates a message that the endpoint
     * cannot process, so that it does not block the others.
     */
    private static boolean mayBeCausedByBatch(Result result) {
        return switch (result) {
            case TIMEOUT, LOST, TOO_LARGE, REJECTED, MALFORMED -> true;
            case OK, REFUSED, BUSY, FORBIDDEN -> false;
        };
    }

    private void recordFailure(DeliveryResult outcome, long startedAt, long now) {
        if (failures > 0 && startedAt <= failedAt) {
            // This request was already in flight at the last failure, so count both as one failure.
            return;
        }
        failures++;
        error = outcome.error();
        connectFailures = outcome.result() == Result.REFUSED ? connectFailures + 1 : 0;
        failedAt = now;
        retryAt = now + retryDelay();
        if (failures == WARN_AFTER_FAILURES) {
            log.warn(
                    "Delivery to an endpoint is failing and will be retried: endpoint={} error={}",
                    url,
                    outcome.error());
        }
    }

    /**
     * Returns the retry delay, which doubles with each failure. Jitter of up to a quarter keeps endpoint queues out of
     * step.
     */
    private long retryDelay() {
        long delay = retryBackoff.delayMillis(failures);
        return delay - random.nextLong(delay / 4 + 1);
    }
}
