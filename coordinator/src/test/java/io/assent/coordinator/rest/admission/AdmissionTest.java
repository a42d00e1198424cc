package io.assent.coordinator.rest.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.FakeHeap;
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
    private static final long SHARE = 16 << 20;

    private final AtomicLong nanos = new AtomicLong();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final FakeHeap heap = new FakeHeap();
    private final HeapBudget budget = new HeapBudget(SHARE, SHARE, heap, Duration.ofHours(1));
    private final Admission admission = new Admission(SOFT_LIMIT, budget, heap, nanos::get, meters);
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

    /** Runs a request on this thread, and releases its reservations as the filter does. */
    private void inRequest(Runnable request) {
        admission.instrument(Runnable::run).execute(() -> {
            try {
                request.run();
            } finally {
                admission.releaseReserved();
            }
        });
    }

    @Test
    void aSoftLimitAboveThePermitsDoesNotAddAny() {
        Admission generous = new Admission(100_000, budget, heap, nanos::get, new SimpleMeterRegistry());
        startBlockedRequests(PERMITS);

        assertThatThrownBy(generous::admit).hasMessageContaining("short of heap memory");
    }

    @Test
    void theBodyOfAnotherRequestKeepsATransactionFromBeginningButItsOwnDoesNot() {
        inRequest(() -> {
            admission.reserve(SHARE * 13 / 16);

            assertAdmits();
            assertThat(CompletableFuture.supplyAsync(admission::tryAdmit, Thread::startVirtualThread)
                            .join())
                    .isNotNull();
        });

        assertThat(budget.reserved()).isZero();
    }

    @Test
    void aLargeRequestLeavesRoomForSmallOnes() {
        startBlockedRequests(PERMITS * 3 / 4);

        inRequest(() -> {
            assertThatThrownBy(() -> admission.reserve(SHARE / 8)).hasMessageContaining("no heap memory");
            admission.reserve(SHARE / 32);
        });

        assertThat(budget.reserved()).isEqualTo(SHARE * 3 / 4);
    }

    @Test
    void aRequestThatCanNeverFitIsToldNotToRetry() {
        inRequest(() -> assertThatThrownBy(() -> admission.reserve(SHARE))
                .hasMessageContaining("needs more than the 13 MB of heap"));
    }

    @Test
    void aFullHeapLeavesASixteenthOfThePermits() {
        heap.setFree(0);
        startBlockedRequests(PERMITS / 16 - 1);

        inRequest(() -> {
            assertThat(admission.lacksPermit()).isFalse();
            assertThat(budget.acquire()).isEqualTo(HeapBudget.Grant.RESERVED_SLOT);
        });
    }

    @Test
    void connectionsAndRequestsShareTheFreeHeap() {
        heap.setFree(SHARE / 2);
        budget.countConnections(() -> SHARE / 4);
        assertThat(budget.allowsConnection(1_000)).isTrue();
        inRequest(() -> assertThatThrownBy(() -> admission.reserve(SHARE / 4)).hasMessageContaining("no heap memory"));

        budget.countConnections(() -> SHARE * 3 / 4);
        assertThat(budget.allowsConnection(1_000)).isFalse();
        assertThat(budget.allowsConnection(10)).isTrue();
    }
}
