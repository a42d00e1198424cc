package io.assent.coordinator.rest.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when an overloaded node rejects new transactions, using a manual clock. */
class AdmissionTest {

    private static final int SOFT_LIMIT = 40;
    private static final int FLOOR = 10;
    private static final int PERMITS = 128;
    private static final long HEAP = 64 << 20;

    private final AtomicLong nanos = new AtomicLong();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final Admission admission = new Admission(SOFT_LIMIT, HEAP, Duration.ofHours(1), nanos::get, meters);
    private final CompletableFuture<Boolean> participant = new CompletableFuture<>();
    private final AtomicInteger started = new AtomicInteger();

    @AfterEach
    void unblockRequests() {
        participant.complete(true);
    }

    private void startBlockedRequests(int count) {
        int expected = Math.min(PERMITS, started.get() + count);
        Executor server = admission.instrument(Thread::startVirtualThread);
        for (int i = 0; i < count; i++) {
            server.execute(() -> {
                started.incrementAndGet();
                participant.join();
            });
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> started.get() == expected);
    }

    private List<Runnable> enqueue(int count) {
        List<Runnable> queued = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            admission.instrument(queued::add).execute(() -> {});
        }
        return queued;
    }

    private void hundredRequestsQueueFor(Duration time) {
        List<Runnable> queued = enqueue(100);
        nanos.addAndGet(time.toNanos());
        queued.forEach(Runnable::run);
    }

    private void assertAdmits() {
        assertThatCode(admission::admit).doesNotThrowAnyException();
    }

    /** Returns how many of the begin requests are rejected, each of which waits for the given time in the queue. */
    private int rejectedAfterQueueing(int begins, Duration time) {
        AtomicInteger rejected = new AtomicInteger();
        Executor server = admission.instrument(request -> {
            nanos.addAndGet(time.toNanos());
            request.run();
            nanos.addAndGet(-time.toNanos()); // The next request has waited during the same time.
        });
        for (int i = 0; i < begins; i++) {
            server.execute(() -> rejected.addAndGet(admission.tryAdmit() == null ? 0 : 1));
        }
        return rejected.get();
    }

    private double inProgress() {
        return meters.get("assent.admission.requests").gauge().value();
    }

    @Test
    void admitsUpToTheSoftLimitDespiteLongQueueTimes() {
        startBlockedRequests(SOFT_LIMIT);
        hundredRequestsQueueFor(Duration.ofSeconds(5));

        assertAdmits();
    }

    @Test
    void admitsAboveTheSoftLimitWhileQueueTimesAreShort() {
        startBlockedRequests(2 * SOFT_LIMIT);
        hundredRequestsQueueFor(Duration.ofMillis(50));

        assertAdmits();
    }

    @Test
    void rejectsAboveTheSoftLimitUntilLongQueueTimesSubside() {
        startBlockedRequests(SOFT_LIMIT + 1);
        hundredRequestsQueueFor(Duration.ofSeconds(1));
        assertThatThrownBy(admission::admit)
                .hasMessageContaining("41 requests are in progress and it is short of CPU time");

        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        assertAdmits();
        assertThat(meters.get("assent.admission.refused").counter().count()).isEqualTo(1);
    }

    @Test
    void rejectsInProportionToTheQueueTimeWhileRejectedCallersAreWaiting() {
        startBlockedRequests(FLOOR);
        List<Runnable> queued = enqueue(SOFT_LIMIT);
        hundredRequestsQueueFor(Duration.ofSeconds(1));
        assertThat(rejectedAfterQueueing(2 * SOFT_LIMIT, Duration.ZERO)).isEqualTo(2 * SOFT_LIMIT);
        queued.forEach(Runnable::run);

        assertThat(rejectedAfterQueueing(1_000, Duration.ZERO)).isZero();
        assertThat(rejectedAfterQueueing(1_000, Duration.ofMillis(20))).isBetween(250, 550);
        assertThat(rejectedAfterQueueing(1_000, Duration.ofMillis(100))).isEqualTo(1_000);

        nanos.addAndGet(Duration.ofSeconds(5).toNanos());
        assertThat(rejectedAfterQueueing(1_000, Duration.ofMillis(100))).isZero();
    }

    @Test
    void admitsUpToTheFloorDespiteALongQueue() {
        startBlockedRequests(FLOOR - 1);
        enqueue(SOFT_LIMIT);
        hundredRequestsQueueFor(Duration.ofSeconds(1));
        assertThat(rejectedAfterQueueing(100, Duration.ofSeconds(1))).isZero();

        startBlockedRequests(1);
        assertThat(rejectedAfterQueueing(100, Duration.ofSeconds(1))).isEqualTo(100);
    }

    @Test
    void requestsBeyondTheHeapLimitWaitAndRunLater() {
        startBlockedRequests(PERMITS + 50);
        assertThatThrownBy(admission::admit).hasMessageContaining("short of heap memory");
        assertThat(started).hasValue(PERMITS);

        unblockRequests();
        await().atMost(Duration.ofMinutes(1)).until(() -> inProgress() == 0);
        assertThat(started).hasValue(PERMITS + 50);
        assertAdmits();
    }

    @Test
    void failedRequestNoLongerCountsAsInProgress() {
        Executor closed = admission.instrument(request -> {
            throw new RejectedExecutionException();
        });
        assertThatThrownBy(() -> closed.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertThatThrownBy(() -> admission.instrument(Runnable::run).execute(() -> {
                    throw new IllegalStateException();
                }))
                .isInstanceOf(IllegalStateException.class);

        assertThat(inProgress()).isZero();
    }
}
