package io.assent.coordinator.delivery;

import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Delivery;
import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the limits on the size and the number of endpoint queues, and the withdrawal of messages. */
@SystemTest
class DeliveryCapacityTest {

    private final FakeParticipant participant = new FakeParticipant();
    private final String endpoint = participant.endpoint();
    private final RecordingListener listener = new RecordingListener();
    private DeliveryFixture delivery = new DeliveryFixture();

    @AfterEach
    void stop() {
        delivery.close();
        participant.close();
    }

    private void restartWith(String... settings) {
        delivery.close();
        delivery = new DeliveryFixture(settings);
    }

    /** Occupies all four permits of the endpoint with held requests, so that further messages are queued. */
    private void occupyAllPermits() {
        participant.holdResponses();
        occupyAllPermits(1);
    }

    private void occupyAllPermits(int first) {
        for (int i = first; i <= 4; i++) {
            delivery.offer(endpoint, TestMessages.commit(1_000_000 + i), listener);
            int requests = i;
            await().until(() -> participant.batches().size() == requests);
        }
    }

    private int offer(int first, int count) {
        return delivery.queues.offer(
                endpoint, TestMessages.many(endpoint, first, count, TestMessages::commit), listener);
    }

    @Test
    void aFullQueueRejectsMessagesAndNotifiesTheSenderOnceWhenSpaceIsFree() {
        occupyAllPermits();
        assertThat(offer(1, 1_000)).isEqualTo(1_000);
        assertThat(offer(1_001, 1_000)).as("messages that still fit").isEqualTo(24);
        assertThat(offer(3_001, 1)).isZero();
        assertThat(delivery.queues.queuedCount()).isEqualTo(Delivery.QUEUE_CAPACITY);
        assertThat(queueGauge(delivery.meters)).isEqualTo(Delivery.QUEUE_CAPACITY);
        assertThat(listener.freedEndpoints).isEmpty();

        participant.releaseResponses();
        await().until(() ->
                listener.replies.size() == 4 + Delivery.QUEUE_CAPACITY && !listener.freedEndpoints.isEmpty());
        assertThat(listener.freedEndpoints).containsExactly(endpoint);
    }

    private static double queueGauge(MeterRegistry meters) {
        return meters.get("assent.delivery.queue").gauge().value();
    }

    @Test
    void aFullQueueAcceptsAMessageThatReplacesAQueuedMessage() {
        restartWith("lane-capacity", "4");
        occupyAllPermits();
        offer(1, 4);

        assertThat(delivery.offer(endpoint, TestMessages.abort(2), listener)).isEqualTo(1);
        participant.releaseResponses();
        await().until(() -> listener.replies.size() == 8);
        assertThat(participant.messages())
                .filteredOn(form -> TestMessages.id(2).toString().equals(form.transaction()))
                .extracting(MessageForm::type)
                .containsExactly("ABORT");
        assertThat(listener.freedEndpoints).isEmpty();
    }

    @Test
    void deliversEveryMessageOnceWhenTheSenderResumesAfterBackpressure() {
        restartWith("lane-capacity", "64");
        int count = 5_000;
        Sender sender = new Sender(0, count);
        sender.laneFree(endpoint);

        await().until(() -> sender.recorder.replies.size() == count);
        assertThat(participant.messages())
                .extracting(MessageForm::transaction)
                .hasSize(count)
                .doesNotHaveDuplicates();
    }

    @Test
    void concurrentSendersShareAFullQueueWithoutLosingMessages() {
        restartWith("lane-capacity", "64");
        List<Sender> groups = IntStream.range(0, 4)
                .mapToObj(group -> new Sender(group * 2_000, group * 2_000 + 2_000))
                .toList();
        groups.forEach(group -> Thread.ofPlatform().daemon().start(() -> group.laneFree(endpoint)));

        await().until(() -> groups.stream().allMatch(group -> group.recorder.replies.size() == 2_000));
        assertThat(participant.messages()).hasSize(4 * 2_000);
        assertThat(participant.maxConcurrentRequests()).isLessThanOrEqualTo(4);
        assertThat(delivery.queues.queuedCount()).isZero();
    }

    /** Offers messages like a leader: until the queue is full, and again when capacity is available. */
    private final class Sender implements Delivery.Listener {
        private final RecordingListener recorder = new RecordingListener();
        private final int end;
        private int next;

        Sender(int first, int end) {
            next = first;
            this.end = end;
        }

        @Override
        public void replied(Message message, Reply reply) {
            recorder.replied(message, reply);
        }

        @Override
        public void failed(Message message, String error) {
            recorder.failed(message, error);
        }

        @Override
        public synchronized void laneFree(String free) {
            boolean room = true;
            while (room && next < end) {
                int some = Math.min(7, end - next);
                int taken =
                        delivery.queues.offer(free, TestMessages.many(free, next, some, TestMessages::commit), this);
                next += taken;
                room = taken == some;
            }
        }
    }

    @Test
    void withdrawnMessagesAreNotSentAndTheirRepliesAreDiscarded() {
        restartWith("threads", "1");
        RecordingListener replaced = new RecordingListener();
        participant.holdResponses();
        delivery.offer(endpoint, TestMessages.commit(1), replaced);
        await().until(() -> participant.batches().size() == 1);
        occupyAllPermits(2);
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 2, 10, TestMessages::commit), replaced);
        offer(100, 5);

        delivery.queues.withdraw(replaced);
        assertThat(delivery.queues.queuedCount()).isEqualTo(5);
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 3 + 5);
        delivery.awaitResponses(endpoint);
        assertThat(replaced.replies).isEmpty();
        assertThat(replaced.failed).isEmpty();
        assertThat(participant.messages())
                .extracting(MessageForm::transaction)
                .doesNotContain(
                        TestMessages.id(2).toString(), TestMessages.id(11).toString());
    }

    @Test
    void withdrawingAListenerFreesCapacityAndNotifiesOnlyTheOtherListeners() {
        restartWith("lane-capacity", "8");
        occupyAllPermits();
        RecordingListener replaced = new RecordingListener();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 20, TestMessages::commit), replaced);
        assertThat(offer(100, 1)).isZero();

        delivery.queues.withdraw(replaced);
        await().until(() -> listener.freedEndpoints.size() == 1);
        assertThat(offer(100, 1)).isEqualTo(1);
        participant.releaseResponses();
        await().until(() -> listener.replies.size() == 5);
        assertThat(replaced.freedEndpoints).isEmpty();
    }

    @Test
    void aNewListenerCanResendAMessageThatWasWithdrawnInFlight() {
        restartWith("threads", "1");
        RecordingListener replaced = new RecordingListener();
        participant.holdResponses();
        delivery.offer(endpoint, TestMessages.commit(1), replaced);
        await().until(() -> participant.batches().size() == 1);
        delivery.queues.withdraw(replaced);
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> participant.batches().size() == 2);
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 1);
        delivery.awaitResponses(endpoint);
        assertThat(replaced.replies).isEmpty();
    }

    @Test
    void removesAnIdleQueueWithItsCircuitBreakerAndBulkhead() {
        restartWith("lane-idle", "1h");
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> listener.replies.size() == 1);
        assertThat(delivery.breakers.find(endpoint)).isPresent();
        assertThat(delivery.bulkheads.find(endpoint)).isPresent();

        delivery.clock.advance(Duration.ofHours(1));
        await().until(() -> delivery.queues.size() == 0);
        assertThat(delivery.breakers.find(endpoint)).isEmpty();
        assertThat(delivery.bulkheads.find(endpoint)).isEmpty();

        delivery.offer(endpoint, TestMessages.commit(2), listener);
        await().until(() -> listener.replies.size() == 2);
    }

    @Test
    void aNewEndpointEvictsAnEmptyQueueAtTheQueueLimit() {
        restartWith("lanes", "1");
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> listener.replies.size() == 1);
        try (FakeParticipant other = new FakeParticipant()) {
            await().until(() -> delivery.offer(other.endpoint(), TestMessages.commit(2), listener) == 1
                    || listener.freedEndpoints.contains(other.endpoint()));
            await().until(() -> delivery.offer(other.endpoint(), TestMessages.commit(2), listener) == 1);
            await().until(() -> listener.repliedTo.contains(TestMessages.commit(2)));
        }
        assertThat(delivery.queues.size()).isEqualTo(1);
    }

    @Test
    void aNewEndpointWaitsForAFreeQueueWhenAllQueuesAreBusy() {
        restartWith("lanes", "1");
        participant.holdResponses();
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> participant.batches().size() == 1);
        try (FakeParticipant other = new FakeParticipant()) {
            assertThat(delivery.offer(other.endpoint(), TestMessages.commit(2), listener))
                    .isZero();
            assertThat(listener.freedEndpoints).isEmpty();
            participant.releaseResponses();

            await().until(() -> listener.freedEndpoints.contains(other.endpoint()));
            assertThat(delivery.offer(other.endpoint(), TestMessages.commit(2), listener))
                    .isEqualTo(1);
            await().until(() -> listener.replies.size() == 2);
            assertThat(listener.freedEndpoints).containsExactly(other.endpoint());
        }
    }

    @Test
    void evictsAQueueOfUndeliverableAbortsToMakeRoomForACommit() {
        restartWith("lanes", "2", "retry-delay", "10s");
        for (int i = 0; i < 2; i++) {
            String dead = "http://127.0.0.1:" + Ports.free() + "/" + i;
            int number = i;
            assertThat(delivery.offer(dead, TestMessages.abort(number), listener))
                    .isEqualTo(1);
            await().until(() -> listener.failed.contains(TestMessages.abort(number)));
        }

        await().until(() -> delivery.offer(endpoint, TestMessages.commit(7), listener) == 1);
        await().until(() -> listener.repliedTo.contains(TestMessages.commit(7)));
    }

    @Test
    void rejectsMessagesAfterClose() {
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> listener.replies.size() == 1);
        delivery.queues.close();

        assertThat(offer(2, 1)).isZero();
        assertThat(participant.batchSizes()).containsExactly(1);
    }

    @Test
    void anEndpointGetsOneSmallRequestAtATimeWhileOthersHaveUsedUpTheHeap() {
        delivery.heap.add(DeliveryFixture.HEAP_BYTES);

        assertThat(offer(1, 200)).isEqualTo(200);

        await().until(() -> listener.replies.size() == 200);
        assertThat(participant.maxConcurrentRequests()).isOne();
        assertThat(participant.requests()).allMatch(request -> request.getBody().length <= 16 * 1024);
        delivery.heap.remove(1);
        assertThat(delivery.heap.isUsedUp())
                .as("memory left behind by the requests")
                .isFalse();
    }

    @Test
    void aLargeMessageWaitsUntilTheHeapHasRoomWhileASmallOnePassesIt() {
        delivery.heap.add(DeliveryFixture.HEAP_BYTES);
        Message large = new Message.Abort(TestMessages.id(1), "b".repeat(20_000), 1);
        delivery.offer(endpoint, large, listener);
        delivery.offer(endpoint, TestMessages.commit(2), listener);
        await().until(() -> listener.replies.size() == 1);
        assertThat(participant.messages()).hasSize(1);

        delivery.heap.remove(DeliveryFixture.HEAP_BYTES);

        await().until(() -> participant.messages().size() >= 2);
    }
}
