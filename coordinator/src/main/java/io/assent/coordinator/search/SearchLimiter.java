package io.assent.coordinator.search;

import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.api.ProblemType;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.stereotype.Component;

/** Limits the number of concurrent transaction scans, so that searches cannot starve active transactions of CPU. */
@Component
final class SearchLimiter {

    private static final int AT_ONCE = 4;
    private static final long PATIENCE_MILLIS = 1_000;

    private final Semaphore places = new Semaphore(AT_ONCE);

    /**
     * Runs a scan once a permit is available.
     *
     * @throws RefusedRequestException if no permit becomes available within one second
     */
    <T> T run(Supplier<T> through) {
        try {
            if (places.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
                try {
                    return through.get();
                } finally {
                    places.release();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw RefusedRequestException.of(
                ProblemType.OVERLOADED,
                "This node is already running the maximum of " + AT_ONCE
                        + " searches. Retry after the Retry-After delay.");
    }
}
