package io.assent.participant.internal.http.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.CommitRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how queued requests to a coordinator are grouped into batches. */
class BatchCollectorTest {

    private final BatchCollector queue = new BatchCollector();

    private static PendingRequest begin() {
        return new PendingRequest(
                new BatchRequest.Item(null, null, new BeginRequest(null, null, null, null, null), null, null),
                new CompletableFuture<>());
    }

    @Test
    void commitRequestsAreBatchedBeforeEarlierBeginRequests() {
        PendingRequest commit = new PendingRequest(
                new BatchRequest.Item("id", null, null, new CommitRequest(null, null, null), null),
                new CompletableFuture<>());
        for (int i = 0; i < 300; i++) {
            queue.add(begin());
        }
        queue.add(commit);

        assertThat(queue.next()).hasSize(256).startsWith(commit);
        assertThat(queue.next()).hasSize(45);
    }

    @Test
    void withdrawnRequestIsLeftOutOfTheBatch() {
        PendingRequest kept = begin();
        PendingRequest givenUp = begin();
        queue.add(kept);
        queue.add(givenUp);
        queue.withdraw(givenUp);

        assertThat(queue.next()).containsExactly(kept);
    }

    @Test
    void newSenderIsNeededOnlyAfterThePreviousSenderFindsTheQueueEmpty() {
        assertThat(queue.add(begin())).isTrue();
        assertThat(queue.next()).hasSize(1);
        assertThat(queue.add(begin())).isFalse();
        assertThat(queue.next()).hasSize(1);
        assertThat(queue.next()).isEmpty();
        assertThat(queue.add(begin())).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"300, 1", "2100, 3", "80000, 4"})
    void batchesInFlightGrowWithTheRoundTripUpToALimit(long roundTripMicros, int allowed) {
        queue.recordRoundTrip(roundTripMicros * 1_000);

        for (int inFlight = 0; inFlight < allowed; inFlight++) {
            assertThat(queue.add(begin())).isTrue();
            assertThat(queue.next()).hasSize(1);
        }

        assertThat(queue.add(begin())).isFalse();
        assertThat(queue.next()).hasSize(1);
    }

    @Test
    void slowResponsesOfANearbyCoordinatorAllowNoFurtherSender() {
        queue.recordRoundTrip(Duration.ofMillis(50).toNanos());
        queue.recordRoundTrip(300_000);
        queue.recordRoundTrip(Duration.ofMillis(50).toNanos());
        queue.add(begin());
        queue.next();

        assertThat(queue.add(begin())).isFalse();
    }

    @Test
    void requestsJoinTheBatchOfASenderThatHasYetToTakeIt() {
        queue.recordRoundTrip(Duration.ofMillis(50).toNanos());

        assertThat(queue.add(begin())).isTrue();
        assertThat(queue.add(begin())).isFalse();
        assertThat(queue.next()).hasSize(2);
    }

    @Test
    @Timeout(60)
    void afterALoadPeakASingleRequestIsSentPromptlyAndBatchingStops() {
        IntStream.range(0, 64).forEach(i -> queue.enter());
        IntStream.range(0, 64).forEach(i -> queue.leave());
        queue.recordLatency(Duration.ofDays(1).toNanos());

        assertThat(queue.enter()).isTrue();
        queue.add(begin());
        assertThat(queue.next()).hasSize(1);
        queue.leave();
        assertThat(queue.enter()).isFalse();
    }
}
