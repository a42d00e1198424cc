package io.assent.coordinator.paxos.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests that the queue of requests to another node's acceptor limits the requests in flight and sends the waiting items
 * in batches.
 */
class BatchQueueTest {

    private final List<List<Integer>> sent = new ArrayList<>();
    private final List<CompletableFuture<Void>> inFlight = new ArrayList<>();
    private final Set<Integer> abandoned = new HashSet<>();
    private final BatchQueue<String, Integer> queue = new BatchQueue<>(
            (kind, items) -> {
                sent.add(items);
                CompletableFuture<Void> request = new CompletableFuture<>();
                inFlight.add(request);
                return request;
            },
            abandoned::contains);

    private void reachInFlightLimit() {
        for (int i = 0; i < 4; i++) {
            assertThat(queue.offer("a", -i, 1)).isTrue();
        }
        sent.clear();
    }

    private void completeOldestRequest() {
        inFlight.removeFirst().complete(null);
    }

    @Test
    void atMostFourRequestsAreInFlight() {
        reachInFlightLimit();

        queue.offer("a", 1, 1);

        assertThat(sent).isEmpty();
        completeOldestRequest();
        assertThat(sent).containsExactly(List.of(1));
    }

    @Test
    void batchesQueuedItemsByKindAndSendsTheOldestFirst() {
        reachInFlightLimit();
        queue.offer("a", 1, 1);
        queue.offer("b", 2, 1);
        queue.offer("a", 3, 1);

        completeOldestRequest();
        completeOldestRequest();

        assertThat(sent).containsExactly(List.of(1, 3), List.of(2));
    }

    @Test
    void aBatchHasAtMost256ItemsAnd480Kilobytes() {
        reachInFlightLimit();
        for (int i = 0; i < 300; i++) {
            queue.offer("a", i, 1);
        }
        queue.offer("b", 1_000, 400 * 1024);
        queue.offer("b", 1_001, 100 * 1024);
        queue.offer("b", 1_002, 600 * 1024);

        for (int i = 0; i < 5; i++) {
            completeOldestRequest();
        }

        assertThat(sent).extracting(List::size).containsExactly(256, 44, 1, 1, 1);
    }

    @Test
    void doesNotSendAnAbandonedItem() {
        reachInFlightLimit();
        queue.offer("a", 1, 1);
        queue.offer("a", 2, 1);
        abandoned.add(1);

        completeOldestRequest();

        assertThat(sent).containsExactly(List.of(2));
    }

    @Test
    void sendsTheNextBatchAfterARequestFails() {
        reachInFlightLimit();
        queue.offer("a", 1, 1);

        inFlight.removeFirst().completeExceptionally(new IllegalStateException("lost"));

        assertThat(sent).containsExactly(List.of(1));
    }

    @Test
    void aFullQueueRejectsAnItemUnlessAnAbandonedItemCanBeDropped() {
        reachInFlightLimit();
        for (int i = 0; i < 4_096; i++) {
            assertThat(queue.offer("a", i, 1)).isTrue();
        }

        assertThat(queue.offer("a", 5_000, 1)).isFalse();
        abandoned.add(17);
        assertThat(queue.offer("a", 5_000, 1)).isTrue();
    }
}
