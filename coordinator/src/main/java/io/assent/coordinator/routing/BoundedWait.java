package io.assent.coordinator.routing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Blocks request threads until a condition holds. Both the waiting time and the number of waiters are limited.
 *
 * <p>A new leader of a hosted group wakes the waiters. They also retry after a pause, because no event announces the
 * other conditions, such as a leader of a group that this node does not host.
 */
@Component
public final class BoundedWait {

    private static final Duration PAUSE = Duration.ofMillis(25);

    private final Duration longest;
    private final Duration pause;
    private final Semaphore permits;
    private final AtomicReference<CountDownLatch> nextWakeUp = new AtomicReference<>(new CountDownLatch(1));

    @Autowired
    BoundedWait(ClusterProperties properties) {
        this(properties.hold(), PAUSE, properties.maxHeld());
    }

    BoundedWait(Duration longest, Duration pause, int maxWaiters) {
        this.longest = longest;
        this.pause = pause;
        this.permits = new Semaphore(maxWaiters);
    }

    /** Makes every waiter retry now, or as soon as its current attempt has failed. */
    public void wakeAll() {
        nextWakeUp.getAndSet(new CountDownLatch(1)).countDown();
    }

    /**
     * Runs an attempt immediately and retries it until it returns a result.
     *
     * @return the result, or empty on timeout, on interruption, or if too many requests are already waiting
     */
    public <T> Optional<T> until(Supplier<Optional<T>> attempt) {
        CountDownLatch wakeUp = nextWakeUp.get();
        Optional<T> first = attempt.get();
        if (first.isPresent() || !permits.tryAcquire()) {
            return first;
        }
        try {
            long end = System.nanoTime() + longest.toNanos();
            while (System.nanoTime() - end < 0) {
                if (wakeUp.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
                    wakeUp = nextWakeUp.get();
                }
                Optional<T> result = attempt.get();
                if (result.isPresent()) {
                    return result;
                }
            }
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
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
