package io.assent.coordinator.routing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.stereotype.Component;

/** Blocks request threads until a condition holds. Both the waiting time and the number of waiters are limited. */
@Component
public final class BoundedWait {

    private static final long PAUSE_NANOS = Duration.ofMillis(25).toNanos();

    private final Duration longest;
    private final Semaphore permits;

    BoundedWait(ClusterProperties properties) {
        longest = properties.hold();
        permits = new Semaphore(properties.maxHeld());
    }

    /**
     * Runs an attempt immediately and retries it until it returns a result.
     *
     * @return the result, or empty on timeout, on interruption, or if too many requests are already waiting
     */
    public <T> Optional<T> until(Supplier<Optional<T>> attempt) {
        Optional<T> first = attempt.get();
        if (first.isPresent() || !permits.tryAcquire()) {
            return first;
        }
        try {
            long end = System.nanoTime() + longest.toNanos();
            while (System.nanoTime() - end < 0 && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(PAUSE_NANOS);
                Optional<T> result = attempt.get();
                if (result.isPresent()) {
                    return result;
                }
            }
            return Optional.empty();
        } finally {
            permits.release();
        }
    }

    /** Waits as {@link #until} does for a condition, and returns whether it holds. */
    public boolean holds(BooleanSupplier condition) {
        return until(() -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty())
                .isPresent();
    }

    /** Returns the maximum time that a request waits. */
    public Duration longest() {
        return longest;
    }
}
