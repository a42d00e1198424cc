package io.assent.coordinator.delivery;

import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.client.WireMock;
import io.assent.protocol.SystemTest;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how messages are batched, sent and matched with replies when the participant is reachable (rule P5). */
@SystemTest
class QueuedDeliveryTest {

    private final FakeParticipant participant = new FakeParticipant();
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

    @Test
    void sendsASingleMessageWithoutWaitingForABatch() {
        assertThat(delivery.offer(participant, TestMessages.commit(1), listener))
                .isEqualTo(1);

        await().until(() -> listener.replies.size() == 1);
        assertThat(listener.repliedTo).containsExactly(TestMessages.commit(1));
        assertThat(listener.replies)
                .containsExactly(new Reply.Acknowledged(TestMessages.id(1), TestMessages.PARTICIPANT));
        assertThat(participant.batchSizes()).containsExactly(1);
        assertThat(delivery.queues.queuedCount()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lanes=1 lane-capacity=1 requests-per-endpoint=1 batch-messages=1 batch-size=1KB answer-size=1KB"
                        + " threads=1",
                "lanes=65536 lane-capacity=1024 answer-size=64MB threads=1024 lane-idle=1d abort-lifetime=1d",
                "resend-delay=1ms resend-max-delay=1ms retry-delay=1ms retry-max-delay=1ms prepare-retry-max-delay=1ms",
                "connect-timeout=1m request-timeout=5m resend-delay=10m resend-max-delay=10m retry-delay=10m"
                        + " retry-max-delay=10m prepare-retry-max-delay=10m"
            })
    void deliversWithTheSmallestAndLargestAllowedSettings(String settings) {
        restartWith(settings.split("[ =]", -1));
        delivery.offer(participant, TestMessages.commit(1), listener);

        await().until(() -> listener.replies.size() == 1);
    }

    @Test
    void batchesMessagesThatArriveWhileAtTheConcurrencyLimit() {
        participant.holdResponses();
        for (int i = 1; i <= 4; i++) {
            delivery.offer(participant, TestMessages.commit(i), listener);
            int requests = i;
            await().until(() -> participant.batches().size() == requests);
        }
        for (int i = 5; i <= 104; i++) {
            delivery.offer(participant, TestMessages.commit(i), listener);
        }
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 104);
        assertThat(participant.batchSizes()).startsWith(1, 1, 1, 1);
        assertThat(participant.batches().size()).as("requests").isLessThan(20);
        assertThat(participant.maxConcurrentRequests())
                .as("concurrent requests")
                .isEqualTo(4);
    }

    @Test
    void aRequestCarriesAtMost256Messages() {
        List<String> branches = send(1_000);

        assertThat(branches).doesNotHaveDuplicates();
        assertThat(participant.batchSizes()).allMatch(size -> size <= 256).contains(256);
        assertThat(participant.maxConcurrentRequests()).isLessThanOrEqualTo(4);
    }

    @Test
    void aRequestBodyStaysWithinTheConfiguredBatchSizeInBytes() {
        restartWith("batch-size", "8KB");

        send(200);

        assertThat(participant.requests()).allMatch(request -> request.getBody().length <= 8 * 1024);
    }

    private List<String> send(int count) {
        String endpoint = participant.endpoint();
        assertThat(delivery.queues.offer(
                        endpoint, TestMessages.many(endpoint, 1, count, TestMessages::commit), listener))
                .isEqualTo(count);
        await().until(() -> listener.replies.size() == count);
        return participant.messages().stream().map(MessageForm::transaction).toList();
    }

    @Test
    void matchesEachReplyToItsMessageWhenRepliesArriveInReverseOrder() {
        participant.replyInReverseOrder();
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 50, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 50);
        for (int i = 0; i < 50; i++) {
            assertThat(listener.replies.get(i).transaction())
                    .isEqualTo(listener.repliedTo.get(i).transaction());
        }
        assertThat(participant.batchSizes()).containsExactly(50);
    }

    @Test
    void resendsOnlyTheMessageWithoutAReplyUntilAReplyArrives() {
        restartWith("threads", "1"); // Keeps the notifications in order.
        ConcurrentMap<Message, AtomicInteger> seen = new ConcurrentHashMap<>();
        participant.replyWith(message -> {
            int times = seen.computeIfAbsent(message, m -> new AtomicInteger()).incrementAndGet();
            boolean late = message.transaction().equals(TestMessages.id(3));
            return late && times < 6 ? Optional.empty() : FakeParticipant.healthyReply(message);
        });
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 5, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.batchSizes()).containsExactly(5, 1, 1, 1, 1, 1);
        assertThat(listener.repliedTo).last().isEqualTo(TestMessages.commit(3));
        assertThat(listener.failed).as("reported after three missed replies").contains(TestMessages.commit(3));
    }

    @Test
    void theSameMessageOfferedAgainIsNotSentTwice() {
        participant.holdResponses();
        delivery.offer(participant, TestMessages.commit(1), listener);
        await().until(() -> participant.batches().size() == 1);
        assertThat(delivery.offer(participant, TestMessages.commit(1), listener))
                .isEqualTo(1);
        participant.releaseResponses();

        delivery.offer(participant, TestMessages.commit(2), listener);
        await().until(() -> listener.replies.size() == 2);
        assertThat(participant.messages())
                .extracting(MessageForm::transaction)
                .containsExactlyInAnyOrder(
                        TestMessages.id(1).toString(), TestMessages.id(2).toString());
    }

    @Test
    void ignoresDuplicateAndUnsolicitedReplies() {
        participant.respondOnce(WireMock.okJson("""
                {"replies":[
                  {"transaction":"%1$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"%1$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"%2$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"no id","branch":"bank-a","type":"ACK"}]}
                """.formatted(TestMessages.id(1), TestMessages.id(2))));
        delivery.offer(participant, TestMessages.commit(1), listener);

        await().until(() -> !listener.replies.isEmpty());
        delivery.offer(participant, TestMessages.commit(3), listener);
        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).containsExactly(TestMessages.commit(1), TestMessages.commit(3));
    }

    @Test
    void ignoresUnknownReplyTypesAndFields() {
        restartWith("threads", "1"); // Keeps the notifications in order.
        participant.respondOnce(WireMock.okJson("""
                {"version":2,"replies":[
                  {"transaction":"%1$s","branch":"bank-a","type":"PERHAPS","vote":{"weight":3}},
                  {"transaction":"%2$s","branch":"bank-a","type":"ACK","since":[1,2]}]}
                """.formatted(TestMessages.id(1), TestMessages.id(2))));
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 2, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo)
                .as("the first is sent again")
                .containsExactly(TestMessages.commit(2), TestMessages.commit(1));
        assertThat(listener.failed).isEmpty();
    }

    @Test
    void reportsAnExpiredReplyAndResendsTheCommit() {
        restartWith("threads", "1"); // Keeps the notifications in order.
        AtomicInteger times = new AtomicInteger();
        participant.replyWith(message -> times.incrementAndGet() == 1
                ? Optional.of(new Reply.Expired(message.transaction(), message.branch()))
                : FakeParticipant.healthyReply(message));
        delivery.offer(participant, TestMessages.commit(1), listener);

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.replies)
                .containsExactly(
                        new Reply.Expired(TestMessages.id(1), TestMessages.PARTICIPANT),
                        new Reply.Acknowledged(TestMessages.id(1), TestMessages.PARTICIPANT));
    }

    @Test
    void aNewerMessageOfABranchReplacesTheOlderOne() {
        participant.holdResponses();
        for (int i = 1; i <= 4; i++) {
            delivery.offer(participant, TestMessages.commit(i), listener);
            int requests = i;
            await().until(() -> participant.batches().size() == requests);
        }
        delivery.offer(participant, TestMessages.prepare(5, delivery.clock.millis() + 60_000), listener);
        delivery.offer(participant, TestMessages.abort(5), listener);
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.messages())
                .filteredOn(form -> TestMessages.id(5).toString().equals(form.transaction()))
                .extracting(MessageForm::type)
                .containsExactly("ABORT");
    }

    @Test
    void sendsAnAbortWithoutWaitingForTheInFlightPrepare() {
        participant.holdResponses();
        delivery.offer(participant, TestMessages.prepare(1, delivery.clock.millis() + 60_000), listener);
        await().until(() -> participant.batches().size() == 1);
        delivery.offer(participant, TestMessages.abort(1), listener);
        await().until(() -> participant.batches().size() == 2);
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).hasOnlyElementsOfTypes(Message.Prepare.class, Message.Abort.class);
        assertThat(participant.messages()).hasSize(2);
    }

    @Test
    void aPreparePastItsDeadlineIsNotSent() {
        participant.holdResponses();
        for (int i = 1; i <= 4; i++) {
            delivery.offer(participant, TestMessages.commit(i), listener);
            int requests = i;
            await().until(() -> participant.batches().size() == requests);
        }
        long deadline = delivery.clock.millis() + 60_000;
        delivery.offer(participant, TestMessages.prepare(5, deadline), listener);
        delivery.offer(participant, TestMessages.prepare(6, deadline + 60_000), listener);
        delivery.clock.advance(Duration.ofMinutes(1));
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.messages())
                .filteredOn(form -> "PREPARE".equals(form.type()))
                .extracting(MessageForm::transaction)
                .containsExactly(TestMessages.id(6).toString());
        assertThat(delivery.queues.queuedCount()).isZero();
    }

    @Test
    void sendsRetentionHorizonsInTheFirstRequestAndAgainAfterTheInterval() {
        restartWith("horizon-interval", "1m");
        delivery.horizons.add("0".repeat(40));
        for (int i = 1; i <= 3; i++) {
            delivery.offer(participant, TestMessages.commit(i), listener);
            int replies = i;
            await().until(() -> listener.replies.size() == replies);
        }
        assertThat(participant.batches().get(0).horizons()).containsExactly("0".repeat(40));
        assertThat(participant.batches().get(1).horizons()).isNull();
        assertThat(participant.batches().get(2).horizons()).isNull();

        delivery.clock.advance(Duration.ofMinutes(1));
        delivery.offer(participant, TestMessages.commit(4), listener);

        await().until(() -> listener.replies.size() == 4);
        assertThat(participant.batches().get(3).horizons()).containsExactly("0".repeat(40));
    }

    @Test
    void sendsTheJsonBodyThatTheProtocolSpecifies() {
        delivery.offer(participant, TestMessages.abort(1), listener);

        await().until(() -> listener.replies.size() == 1);
        assertThat(participant.requests().get(0).getBodyAsString())
                .isEqualTo("{\"messages\":[{\"transaction\":\"" + TestMessages.id(1)
                        + "\",\"branch\":\"bank-a\",\"type\":\"ABORT\",\"protocol\":\"TWO_PHASE\",\"term\":1}]}");
        assertThat(participant.requests().get(0).getHeader("Content-Type")).isEqualTo("application/json");
    }
}
