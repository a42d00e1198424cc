package io.assent.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * Tests that the load generators count every attempt once. An open loop sends at a fixed rate, and a closed loop has a
 * fixed number of callers.
 */
class LoadLoopTest {

    private static final Attempt COMMITTED = new Attempt(Attempt.COMMITTED, null, 1);
    private static final Duration WINDOW = Duration.ofMillis(200);

    @Test
    void openLoopKeepsItsRequestRateWhenRequestsFail() {
        Set<Long> numbers = ConcurrentHashMap.newKeySet();
        Workload workload = number -> {
            numbers.add(number);
            return number % 2 == 0 ? COMMITTED : new Attempt("overloaded", null, 1);
        };

        OpenLoop.Result result = new OpenLoop(workload, 500, 10_000).run(WINDOW, WINDOW);

        assertThat(numbers).hasSize(200);
        assertThat(result.window().tally().committed()).isEqualTo(50);
        assertThat(result.window().tally().failures()).isEqualTo(Map.of("overloaded", 50L));
        assertThat(result.window().seconds()).isEqualTo(0.2);
    }

    @Test
    void openLoopCountsEveryArrivalAsSentOrDroppedAtTheInFlightLimit() {
        AtomicInteger sent = new AtomicInteger();
        Workload workload = number -> {
            sent.incrementAndGet();
            return COMMITTED;
        };

        OpenLoop.Result result = new OpenLoop(workload, 100, 1).run(Duration.ZERO, WINDOW);

        assertThat(sent.get() + result.window().tally().count(OpenLoop.NOT_SENT))
                .isEqualTo(20);
    }

    @Test
    void closedLoopRunsTheGivenNumberOfCallersAndWaitsForThemOnClose() {
        AtomicInteger active = new AtomicInteger();
        AtomicInteger maxActive = new AtomicInteger();
        AtomicLong ended = new AtomicLong();
        CountDownLatch allStarted = new CountDownLatch(3);
        Workload workload = number -> {
            maxActive.accumulateAndGet(active.incrementAndGet(), Math::max);
            allStarted.countDown();
            await(allStarted);
            active.decrementAndGet();
            // Block briefly, like a real request. Callers that never block would starve the other threads.
            LockSupport.parkNanos(1);
            return COMMITTED;
        };

        Iterator<Double> readings = List.of(1.0, 4.0).iterator();
        Measured measured;
        try (ClosedLoop loop = new ClosedLoop(workload, 3, (attempt, at) -> ended.incrementAndGet())) {
            await(allStarted);
            // Each caller may still report one attempt from before the window, so a fourth lies within it.
            measured = loop.measureDuring(() -> awaitIncrease(ended, 4), () -> Map.of("figure", readings.next()));
        }

        assertThat(maxActive).hasValue(3);
        assertThat(active).hasValue(0);
        assertThat(measured.tally().committed()).isPositive().isLessThanOrEqualTo(ended.get());
        assertThat(measured.change("figure")).isEqualTo(3);
    }

    private static void awaitIncrease(AtomicLong attempts, int increase) {
        long target = attempts.get() + increase;
        Polling.until("more attempts have ended", Duration.ofMinutes(1), () -> attempts.get() >= target);
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
