package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.DeliveryResult.Result;
import io.github.resilience4j.core.IntervalFunction;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the health of one URL to which a lane sends. While requests fail, only one is sent at a time, with exponential
 * backoff.
 *
 * <p>Not thread-safe. Guarded by the lock of its lane.
 */
final class Route {

    private static final Logger log = LoggerFactory.getLogger(Route.class);

    /**
     * The number of consecutive failures at which a warning is logged. A single broken connection needs no attention.
     */
    private static final int NOTICED = 3;

    /** The number of messages by which the batch limit grows after each success. */
    private static final int GROWTH = 4;

    /** The backoff step by which every delay has reached its maximum. */
    private static final int LAST_STEP = 64;

    private final String url;
    private final CircuitBreakers.Circuit circuit;
    private final DeliveryProperties settings;
    private final IntervalFunction retries;
    private final RandomGenerator random;

    private int batchLimit;
    private int underWay;
    private int failures;
    private int refusals;
    /** The description of the last failure, or empty if there are no failures. */
    private String error = "";
    /** The time of the last counted failure. Valid only while there are failures. */
    private long failedAt;
    /** The time of the next retry. Valid only while there are failures. */
    private long retryAt;
    /** The time before which the circuit is not asked for permission again. */
    private long shutUntil = Long.MIN_VALUE;
    /** The time from which the next request includes the horizons. */
    private long horizonsDue = Long.MIN_VALUE;

    Route(String url, CircuitBreakers.Circuit circuit, DeliveryProperties settings, RandomGenerator random) {
        this.url = url;
        this.circuit = circuit;
        this.settings = settings;
        this.random = random;
        retries = IntervalFunction.ofExponentialBackoff(settings.retryDelay(), 2, settings.retryMaxDelay());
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
        return underWay == 0;
    }

    /** Returns whether enough consecutive connection attempts have failed to try a fallback endpoint. */
    boolean isRefusing() {
        return refusals >= settings.fallbackAfter();
    }

    boolean areHorizonsDue(long now) {
        return now >= horizonsDue;
    }

    /**
     * Tries to acquire permission for one request. On success, {@link #returned} or {@link #unopen} must follow.
     *
     * @param prepareWaits whether a PREPARE is queued, which caps the retry delay
     */
    boolean open(long now, boolean prepareWaits) {
        int atOnce = failures > 0 ? 1 : settings.requestsPerEndpoint();
        if (underWay >= atOnce || now < opensAt(prepareWaits)) {
            return false;
        }
        long wait = circuit.enter();
        if (wait > 0) {
            shutUntil = now + wait;
            return false;
        }
        underWay++;
        return true;
    }

    /** Releases a permission that was not used. */
    void unopen() {
        underWay--;
        circuit.cancel();
    }

    /** Returns the earliest time at which the backoff and the circuit may allow another attempt. */
    long opensAt(boolean prepareWaits) {
        if (failures == 0) {
            return shutUntil;
        }
        long longest = failedAt + settings.prepareRetryMaxDelay().toMillis();
        return Math.max(shutUntil, prepareWaits ? Math.min(retryAt, longest) : retryAt);
    }

    /**
     * Records the result of a completed request.
     *
     * @return {@code false} if the request was merely too large, and is resent immediately in smaller batches
     */
    boolean returned(DeliveryResult answer, int messages, boolean withHorizons, long startedAt, long now) {
        underWay--;
        shutUntil = Long.MIN_VALUE;
        boolean splits = answer.result() == Result.TOO_LARGE && messages > 1;
        if (splits || answer.result() == Result.FORBIDDEN) {
            circuit.cancel();
        } else {
            circuit.leave(answer, now - startedAt);
        }
        if (answer.isOk()) {
            succeeded(withHorizons, now);
            return true;
        }
        if (messages > 1 && isBlamedOnBatch(answer.result())) {
            batchLimit = messages / 2;
        }
        if (!splits) {
            failed(answer, startedAt, now);
        }
        return !splits;
    }

    private void succeeded(boolean withHorizons, long now) {
        if (failures >= NOTICED) {
            log.info("Endpoint has recovered: endpoint={} failures={}", url, failures);
        }
        failures = 0;
        error = "";
        refusals = 0;
        batchLimit = Math.min(settings.batchMessages(), batchLimit + GROWTH);
        if (withHorizons) {
            horizonsDue = now + settings.horizonInterval().toMillis();
        }
    }

    /**
     * Returns whether the batch may have caused the failure. Halving the batch isolates a message that the endpoint
     * cannot process, so that it does not block the others.
     */
    private static boolean isBlamedOnBatch(Result result) {
        return switch (result) {
            case TIMEOUT, LOST, TOO_LARGE, REJECTED, MALFORMED -> true;
            case OK, REFUSED, BUSY, FORBIDDEN -> false;
        };
    }

    private void failed(DeliveryResult answer, long startedAt, long now) {
        if (failures > 0 && startedAt <= failedAt) {
            // This request was already in flight at the last failure, so count both as one failure.
            return;
        }
        failures++;
        error = answer.error();
        refusals = answer.result() == Result.REFUSED ? refusals + 1 : 0;
        failedAt = now;
        retryAt = now + delay();
        if (failures == NOTICED) {
            log.warn(
                    "Delivery to an endpoint is failing and will be retried: endpoint={} error={}",
                    url,
                    answer.error());
        }
    }

    /** Returns the retry delay, which doubles with each failure. Jitter of up to a quarter keeps lanes out of step. */
    private long delay() {
        long delay = retries.apply(Math.min(failures, LAST_STEP));
        return delay - random.nextLong(delay / 4 + 1);
    }
}
