package io.assent.coordinator.search;

import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ProblemType;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.stereotype.Component;

/** Limits the number of concurrent transaction scans, so that searches cannot starve active transactions of CPU. */
@Component
final class SearchLimiter {

    private static final int MAX_CONCURRENT = 4;
    private static final long ACQUIRE_TIMEOUT_MILLIS = 1_000;

    private final Semaphore permits = new Semaphore(MAX_CONCURRENT);

    /**
     * Runs a scan once a permit is available.
     *
     * @throws RejectedRequestException if no permit becomes available within one second
     */
    <T> T run(Supplier<T> scan) {
        try {
            if (permits.tryAcquire(ACQUIRE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
                try {
                    return scan.get();
                } finally {
                    permits.release();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw RejectedRequestException.of(
                ProblemType.OVERLOADED,
                "This node is already running the maximum of " + MAX_CONCURRENT
                        + " searches. Retry after the Retry-After delay.");
    }
}
