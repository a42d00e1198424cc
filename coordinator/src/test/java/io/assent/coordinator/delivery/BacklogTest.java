package io.assent.coordinator.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.delivery.Backlog.PendingMessage;
import io.assent.protocol.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the queue of undelivered messages for one participant endpoint orders, replaces, delays and drops them. */
class BacklogTest {

    private static final String ENDPOINT = "http://127.0.0.1:1/";
    private static final String FALLBACK = "http://127.0.0.1:2/";
    private static final long LARGE = 1_000_000;

    private final RecordingListener listener = new RecordingListener();
    private final Backlog backlog = new Backlog(DeliveryFixture.settings("lane-capacity", "10"));

    private boolean offer(Message message, long now) {
        return backlog.offer(TestMessages.to(ENDPOINT, FALLBACK, message), listener, now);
    }

    private List<PendingMessage> takeAll(long now) {
        return backlog.take(256, LARGE, pending -> true, now);
    }

    private static List<Message> messages(List<PendingMessage> batch) {
        return batch.stream().map(PendingMessage::message).toList();
    }

    @Test
    void returnsMessagesInFifoOrder() {
        for (int i = 1; i <= 5; i++) {
            assertThat(offer(TestMessages.commit(i), 0)).isTrue();
        }
        assertThat(messages(backlog.take(2, LARGE, pending -> true, 0)))
                .containsExactly(TestMessages.commit(1), TestMessages.commit(2));
        assertThat(messages(takeAll(0)))
                .containsExactly(TestMessages.commit(3), TestMessages.commit(4), TestMessages.commit(5));
        assertThat(backlog.queuedCount()).isZero();
        assertThat(backlog.isEmpty()).as("all messages are in flight").isFalse();
    }

    @Test
    void takesOneMessageEvenIfItExceedsTheBatchSize() {
        offer(TestMessages.commit(1), 0);
        offer(TestMessages.commit(2), 0);
        assertThat(backlog.take(256, 1, pending -> true, 0)).hasSize(1);
    }

    @Test
    void theResendDelayDoublesUpToOneSecond() {
        offer(TestMessages.commit(1), 0);
        long now = 0;
        for (long delay : List.of(20, 40, 80, 160, 320, 640, 1_000, 1_000)) {
            PendingMessage pending = takeAll(now).get(0);
            backlog.scheduleResend(pending, now);
            assertThat(backlog.hasReady()).isFalse();
            assertThat(backlog.queuedCount()).isEqualTo(1);
            assertThat(backlog.nextResendAt()).isEqualTo(now + delay);
            backlog.promoteDue(now + delay - 1);
            assertThat(backlog.hasReady()).isFalse();
            now += delay;
            backlog.promoteDue(now);
            assertThat(backlog.hasReady()).isTrue();
        }
        assertThat(backlog.nextResendAt()).isNull();
    }

    @Test
    void aNewerMessageReplacesADelayedMessageAndIsReadyImmediately() {
        offer(TestMessages.prepare(1, 1_000), 0);
        backlog.scheduleResend(takeAll(0).get(0), 0);
        assertThat(backlog.hasPrepare()).isTrue();

        offer(TestMessages.abort(1), 1);
        assertThat(backlog.hasPrepare()).isFalse();
        assertThat(messages(takeAll(1))).containsExactly(TestMessages.abort(1));
        backlog.promoteDue(LARGE);
        assertThat(backlog.hasReady()).isFalse();
    }

    @Test
    void aMessageReplacedWhileInFlightIsNotRequeued() {
        offer(TestMessages.prepare(1, 1_000), 0);
        PendingMessage old = takeAll(0).get(0);
        offer(TestMessages.abort(1), 0);
        backlog.requeue(old);
        backlog.scheduleResend(old, 0);
        backlog.markReplied(old);

        assertThat(messages(takeAll(LARGE))).containsExactly(TestMessages.abort(1));
    }

    @Test
    void ignoresADuplicateOfAQueuedInFlightOrDelayedMessage() {
        offer(TestMessages.commit(1), 0);
        assertThat(offer(TestMessages.commit(1), 0)).isTrue();
        assertThat(backlog.queuedCount()).isEqualTo(1);
        PendingMessage pending = takeAll(0).get(0);
        assertThat(offer(TestMessages.commit(1), 0)).isTrue();
        assertThat(backlog.queuedCount()).isZero();
        backlog.scheduleResend(pending, 0);
        assertThat(offer(TestMessages.commit(1), 0)).isTrue();
        assertThat(backlog.nextResendAt()).isEqualTo(20L);
    }

    @Test
    void aMessageFromALaterTermReplacesTheQueuedMessage() {
        offer(TestMessages.abort(1), 0);
        offer(new Message.Abort(TestMessages.id(1), TestMessages.PARTICIPANT, 2), 0);
        assertThat(takeAll(0))
                .singleElement()
                .extracting(p -> p.message().term())
                .isEqualTo(2L);
    }

    @Test
    void dropsAPrepareAtItsDeadline() {
        offer(TestMessages.prepare(1, 100), 0);
        offer(TestMessages.prepare(2, 101), 0);
        assertThat(messages(takeAll(100))).containsExactly(TestMessages.prepare(2, 101));
        assertThat(backlog.hasPrepare()).isFalse();
        assertThat(backlog.queuedCount()).isZero();
    }

    @Test
    void stopsRetryingAnAbortAfter30Seconds() {
        offer(TestMessages.abort(1), 0);
        offer(TestMessages.commit(2), 0);
        assertThat(messages(takeAll(40_000)))
                .as("a late first attempt is still made")
                .contains(TestMessages.abort(1));

        offer(TestMessages.abort(3), 50_000);
        PendingMessage tried = takeAll(50_000).get(0);
        backlog.requeue(tried);
        assertThat(messages(backlog.take(256, LARGE, p -> true, 79_999))).containsExactly(TestMessages.abort(3));
        backlog.requeue(tried);
        assertThat(takeAll(80_000)).isEmpty();
    }

    @Test
    void withdrawingABranchRemovesItsQueuedInFlightOrDelayedMessage() {
        offer(TestMessages.commit(1), 0);
        offer(TestMessages.commit(2), 0);
        backlog.withdraw(branchOf(TestMessages.commit(1)), listener);
        List<PendingMessage> batch = takeAll(0);
        assertThat(messages(batch)).containsExactly(TestMessages.commit(2));

        backlog.withdraw(branchOf(TestMessages.commit(2)), listener);
        backlog.scheduleResend(batch.get(0), 0);
        assertThat(backlog.isEmpty()).isTrue();

        offer(TestMessages.commit(3), 0);
        backlog.scheduleResend(takeAll(0).get(0), 0);
        backlog.withdraw(branchOf(TestMessages.commit(3)), new RecordingListener());
        assertThat(backlog.queuedCount())
                .as("another listener cannot withdraw the message")
                .isEqualTo(1);
        backlog.withdraw(branchOf(TestMessages.commit(3)), listener);
        assertThat(backlog.queuedCount()).isZero();
    }

    private static Backlog.BranchKey branchOf(Message message) {
        return new Backlog.BranchKey(message.transaction(), message.branch());
    }

    @Test
    void neverStopsRetryingACommit() {
        offer(TestMessages.commit(1), 0);
        for (long now = 0; now < LARGE; now += 10_000) {
            PendingMessage pending = takeAll(now).get(0);
            backlog.requeue(pending);
        }
        assertThat(backlog.queuedCount()).isEqualTo(1);
    }

    @Test
    void onlySecondPhaseMessagesMayUseTheFallbackEndpoint() {
        offer(TestMessages.prepare(1, 1_000), 0);
        offer(new Message.CommitOnePhase(TestMessages.id(2), TestMessages.PARTICIPANT, 1, null, null), 0);
        offer(TestMessages.commit(3), 0);
        offer(TestMessages.abort(4), 0);
        offer(TestMessages.inquire(5), 0);
        assertThat(messages(backlog.take(256, LARGE, p -> FALLBACK.equals(p.fallback()), 0)))
                .containsExactly(TestMessages.commit(3), TestMessages.abort(4), TestMessages.inquire(5));
        assertThat(backlog.queuedCount()).isEqualTo(2);
    }

    @Test
    void inFlightMessagesUseNoCapacityAndAreRequeuedEvenWhenTheBacklogIsFull() {
        for (int i = 0; i < 10; i++) {
            assertThat(offer(TestMessages.commit(i), 0)).isTrue();
        }
        assertThat(offer(TestMessages.commit(10), 0)).isFalse();
        List<PendingMessage> batch = takeAll(0);
        for (int i = 10; i < 20; i++) {
            assertThat(offer(TestMessages.commit(i), 0)).isTrue();
        }
        batch.forEach(backlog::requeue);
        assertThat(backlog.queuedCount()).isEqualTo(20);
        assertThat(backlog.isHalfEmpty()).isFalse();
        assertThat(offer(TestMessages.abort(3), 0))
                .as("replaces a queued message")
                .isTrue();
    }

    @Test
    void withdrawingAListenerRemovesAllOfItsMessagesAndNoOthers() {
        RecordingListener other = new RecordingListener();
        offer(TestMessages.commit(1), 0);
        PendingMessage inFlight = takeAll(0).get(0);
        offer(TestMessages.commit(2), 0);
        backlog.scheduleResend(takeAll(0).get(0), 0);
        offer(TestMessages.prepare(3, 1_000), 0);
        backlog.offer(TestMessages.to(ENDPOINT, TestMessages.commit(4)), other, 0);

        backlog.withdraw(listener);
        assertThat(inFlight.isWithdrawn()).isTrue();
        backlog.requeue(inFlight);
        backlog.promoteDue(LARGE);
        assertThat(backlog.hasPrepare()).isFalse();
        assertThat(messages(takeAll(0))).containsExactly(TestMessages.commit(4));
    }
}
