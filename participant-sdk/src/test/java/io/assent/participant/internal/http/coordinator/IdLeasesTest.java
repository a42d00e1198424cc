package io.assent.participant.internal.http.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.Deadline;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.LeaseRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a busy initiator leases transaction IDs in advance, so that it can begin a transaction without a request to
 * a coordinator. The tests advance the clock manually.
 */
class IdLeasesTest implements IdLeases.Requests {

    private static final BeginRequest ORDER = new BeginRequest("TWO_PHASE", "PT30S", "order", null, null);
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    private final AtomicLong nanos = new AtomicLong();
    private final IdLeases leases = new IdLeases(this, nanos::get);
    private final AtomicInteger leaseRequests = new AtomicInteger();
    private final List<TransactionId> issued = new CopyOnWriteArrayList<>();
    private final List<TransactionId> released = new CopyOnWriteArrayList<>();
    private volatile boolean unsupported;

    @Override
    public List<TransactionId> lease(LeaseRequest request, Deadline until) {
        leaseRequests.incrementAndGet();
        if (unsupported) {
            throw new IllegalStateException("The coordinator has no such route");
        }
        List<TransactionId> ids = IntStream.range(issued.size(), issued.size() + request.count())
                .mapToObj(IdLeasesTest::id)
                .toList();
        issued.addAll(ids);
        return ids;
    }

    private static TransactionId id(int sequence) {
        return TransactionId.issue(new TransactionId.Birth(0, 1, 1, sequence), Protocol.TWO_PHASE, 5, KEY);
    }

    @Override
    public void release(List<TransactionId> unused, Deadline until) {
        released.addAll(unused);
    }

    /** Begins transactions for one second, which is how long it takes to learn the rate. */
    private void beginForASecond(BeginRequest request, int rate) {
        for (int i = 0; i <= rate; i++) {
            assertThat(leases.take(request)).isEmpty();
            if (i < rate) {
                nanos.addAndGet(TimeUnit.SECONDS.toNanos(1) / rate);
            }
        }
    }

    private static ConditionFactory eventually() {
        return await().pollInterval(Duration.ofMillis(1)).atMost(Duration.ofMinutes(1));
    }

    @Test
    void everyLeasedIdIsUsedOnceOrReleased() {
        beginForASecond(ORDER, 200);
        List<TransactionId> used = new ArrayList<>();
        while (used.size() < 60) {
            used.add(eventually()
                    .until(() -> leases.take(ORDER), Optional::isPresent)
                    .orElseThrow());
        }

        eventually().untilAsserted(() -> {
            nanos.addAndGet(LeaseRequest.DURATION.toNanos());
            assertThat(Stream.concat(used.stream(), released.stream())).containsExactlyInAnyOrderElementsOf(issued);
        });
        assertThat(leaseRequests).hasValueLessThan(6);
    }

    @Test
    void closingReleasesTheUnusedIds() {
        beginForASecond(ORDER, 200);
        eventually().until(() -> !issued.isEmpty());

        leases.close();

        eventually().untilAsserted(() -> assertThat(released).isEqualTo(issued));
        assertThat(leases.take(ORDER)).isEmpty();
    }

    @Test
    void failedLeaseYieldsNoIdsAndIsNotRetriedImmediately() {
        unsupported = true;
        beginForASecond(ORDER, 200);
        eventually().until(() -> leaseRequests.get() == 1);

        assertThat(Stream.generate(() -> leases.take(ORDER)).limit(1_000)).allMatch(Optional::isEmpty);
        assertThat(leaseRequests).hasValue(1);
    }

    @Test
    void nothingIsLeasedAtALowRateForPaxosCommitOrWithLabels() {
        for (int second = 0; second < 3; second++) {
            beginForASecond(ORDER, LeasePool.MIN_RATE / 2);
        }
        for (int second = 0; second < 3; second++) {
            beginForASecond(new BeginRequest("PAXOS_COMMIT", null, null, null, null), 200);
            beginForASecond(new BeginRequest("TWO_PHASE", null, null, null, Map.of("order", "17")), 200);
        }

        assertThat(leaseRequests).hasValue(0);
    }

    @Test
    void idsLeasedBeforeASuspensionAreReleasedAndLaterOnesAreUsed() {
        beginForASecond(ORDER, 200);
        eventually().until(() -> leases.take(ORDER), Optional::isPresent);
        List<TransactionId> unused = issued.stream().skip(1).toList();

        leases.suspend();

        nanos.addAndGet(LeaseRequest.DURATION.toNanos() - 1);
        assertThat(leases.take(ORDER)).isEmpty();
        nanos.incrementAndGet();
        assertThat(eventually().until(() -> leases.take(ORDER), Optional::isPresent))
                .get()
                .isNotIn(unused);
        eventually().untilAsserted(() -> assertThat(released).isEqualTo(unused));
        leases.close();
    }

    /** Simulates two seconds of warm-up and ten of measurement, in which a lease takes 60 ms to arrive. */
    @ParameterizedTest
    @CsvSource({"1, 50", "1, 14", "8, 70", "16, 100", "64, 80"})
    void aSteadyLoadAlwaysFindsAnIdWithAtMostFiveRequestsPerSecond(int callers, int intervalMillis) {
        LeasePool pool = new LeasePool(0);
        int requested = 0;
        long requestedAt = 0;
        int requests = 0;
        for (int millis = 0; millis < 12_000; millis++) {
            long now = TimeUnit.MILLISECONDS.toNanos(millis);
            boolean warmingUp = millis < 2_000;
            if (requested > 0 && now - requestedAt >= TimeUnit.MILLISECONDS.toNanos(60)) {
                pool.add(Collections.nCopies(requested, id(1)), requestedAt);
                requested = 0;
                requests++;
            }
            for (int i = 0; i < callers && millis % intervalMillis == 0; i++) {
                assertThat(pool.take(now).isPresent() || warmingUp)
                        .as("an ID at %d ms", millis)
                        .isTrue();
            }
            if (requested == 0) {
                requested = pool.shortfall(now);
                requestedAt = now;
            }
            int releases = pool.removeExpired(now).size();
            requests = warmingUp ? 0 : requests + releases;
        }
        assertThat(requests).isLessThanOrEqualTo(50);
    }

    @Test
    void anExpiredIdIsNeverUsed() {
        LeasePool pool = new LeasePool(0);
        long expiry = LeaseRequest.DURATION.toNanos();
        pool.add(List.of(id(1), id(2)), 0);
        pool.add(List.of(id(3)), 1);

        assertThat(pool.take(expiry - 1)).contains(id(1));
        assertThat(pool.take(expiry)).contains(id(3));
        assertThat(pool.removeExpired(expiry)).containsExactly(List.of(id(2)));
        assertThat(pool.isEmpty()).isTrue();
    }
}
