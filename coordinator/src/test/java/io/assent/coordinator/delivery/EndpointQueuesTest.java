package io.assent.coordinator.delivery;

import static io.assent.coordinator.delivery.Station.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.client.WireMock;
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

/** What the lanes do with participants that answer (rule P5). */
class EndpointQueuesTest {

    private final FakeParticipant participant = new FakeParticipant();
    private final Recorder listener = new Recorder();
    private Station station = new Station();

    @AfterEach
    void stop() {
        station.close();
        participant.close();
    }

    private void use(String... settings) {
        station.close();
        station = new Station(settings);
    }

    @Test
    void aSingleMessageGoesOutAloneAtOnce() {
        assertThat(station.offer(participant, Mail.commit(1), listener)).isEqualTo(1);

        await().until(() -> listener.replies.size() == 1);
        assertThat(listener.repliedTo).containsExactly(Mail.commit(1));
        assertThat(listener.replies).containsExactly(new Reply.Acknowledged(Mail.id(1), Mail.PARTICIPANT));
        assertThat(participant.sizes()).containsExactly(1);
        assertThat(station.lanes.queuedCount()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lanes=1 lane-capacity=1 requests-per-endpoint=1 batch-messages=1 batch-size=1KB answer-size=1KB threads=1",
                "lanes=65536 lane-capacity=1024 answer-size=64MB threads=1024 lane-idle=1d abort-lifetime=1d",
                "resend-delay=1ms resend-max-delay=1ms retry-delay=1ms retry-max-delay=1ms prepare-retry-max-delay=1ms",
                "connect-timeout=1m request-timeout=5m resend-delay=10m resend-max-delay=10m retry-delay=10m"
                        + " retry-max-delay=10m prepare-retry-max-delay=10m"
            })
    void whateverIsAllowedDelivers(String settings) {
        use(settings.split("[ =]", -1));
        station.offer(participant, Mail.commit(1), listener);

        await().until(() -> listener.replies.size() == 1);
    }

    @Test
    void whatComesWhileAllPermitsAreTakenTravelsInOneRequest() {
        participant.hold();
        for (int i = 1; i <= 4; i++) {
            station.offer(participant, Mail.commit(i), listener);
            int requests = i;
            await().until(() -> participant.worked().size() == requests);
        }
        for (int i = 5; i <= 104; i++) {
            station.offer(participant, Mail.commit(i), listener);
        }
        participant.letGo();

        await().until(() -> listener.replies.size() == 104);
        assertThat(participant.sizes()).startsWith(1, 1, 1, 1);
        assertThat(participant.worked().size()).as("requests").isLessThan(20);
        assertThat(participant.mostUnderWay()).as("requests at once").isEqualTo(4);
    }

    @Test
    void aRequestCarriesAtMost256Messages() {
        List<String> branches = send(1_000);

        assertThat(branches).doesNotHaveDuplicates();
        assertThat(participant.sizes()).allMatch(size -> size <= 256).contains(256);
        assertThat(participant.mostUnderWay()).isLessThanOrEqualTo(4);
    }

    @Test
    void aRequestHasAtMostTheConfiguredSize() {
        use("batch-size", "8KB");

        send(200);

        assertThat(participant.arrived()).allMatch(request -> request.getBody().length <= 8 * 1024);
    }

    private List<String> send(int count) {
        String endpoint = participant.endpoint();
        assertThat(station.lanes.offer(endpoint, Mail.many(endpoint, 1, count, Mail::commit), listener))
                .isEqualTo(count);
        await().until(() -> listener.replies.size() == count);
        return participant.messages().stream().map(MessageForm::transaction).toList();
    }

    @Test
    void repliesAreMatchedInAnyOrder() {
        participant.answersBackwards();
        String endpoint = participant.endpoint();
        station.lanes.offer(endpoint, Mail.many(endpoint, 1, 50, Mail::commit), listener);

        await().until(() -> listener.replies.size() == 50);
        for (int i = 0; i < 50; i++) {
            assertThat(listener.replies.get(i).transaction())
                    .isEqualTo(listener.repliedTo.get(i).transaction());
        }
        assertThat(participant.sizes()).containsExactly(50);
    }

    @Test
    void aMessageWithoutReplyIsSentAgainAloneUntilItIsAnswered() {
        use("threads", "1"); // Keeps the notifications in order.
        ConcurrentMap<Message, AtomicInteger> seen = new ConcurrentHashMap<>();
        participant.answers(message -> {
            int times = seen.computeIfAbsent(message, m -> new AtomicInteger()).incrementAndGet();
            boolean late = message.transaction().equals(Mail.id(3));
            return late && times < 6 ? Optional.empty() : FakeParticipant.obedient(message);
        });
        String endpoint = participant.endpoint();
        station.lanes.offer(endpoint, Mail.many(endpoint, 1, 5, Mail::commit), listener);

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.sizes()).containsExactly(5, 1, 1, 1, 1, 1);
        assertThat(listener.repliedTo).last().isEqualTo(Mail.commit(3));
        assertThat(listener.failed).as("told after some patience").contains(Mail.commit(3));
    }

    @Test
    void theSameMessageOfferedAgainIsNotSentTwice() {
        participant.hold();
        station.offer(participant, Mail.commit(1), listener);
        await().until(() -> participant.worked().size() == 1);
        assertThat(station.offer(participant, Mail.commit(1), listener)).isEqualTo(1);
        participant.letGo();

        station.offer(participant, Mail.commit(2), listener);
        await().until(() -> listener.replies.size() == 2);
        assertThat(participant.messages())
                .extracting(MessageForm::transaction)
                .containsExactlyInAnyOrder(Mail.id(1).toString(), Mail.id(2).toString());
    }

    @Test
    void repliesThatComeTwiceOrToNothingAreHarmless() {
        participant.once(WireMock.okJson("""
                {"replies":[
                  {"transaction":"%1$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"%1$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"%2$s","branch":"bank-a","type":"ACK"},
                  {"transaction":"no id","branch":"bank-a","type":"ACK"}]}
                """.formatted(Mail.id(1), Mail.id(2))));
        station.offer(participant, Mail.commit(1), listener);

        await().until(() -> !listener.replies.isEmpty());
        station.offer(participant, Mail.commit(3), listener);
        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).containsExactly(Mail.commit(1), Mail.commit(3));
    }

    @Test
    void unknownTypesAndFieldsAreIgnored() {
        use("threads", "1"); // Keeps the notifications in order.
        participant.once(WireMock.okJson("""
                {"version":2,"replies":[
                  {"transaction":"%1$s","branch":"bank-a","type":"PERHAPS","vote":{"weight":3}},
                  {"transaction":"%2$s","branch":"bank-a","type":"ACK","since":[1,2]}]}
                """.formatted(Mail.id(1), Mail.id(2))));
        String endpoint = participant.endpoint();
        station.lanes.offer(endpoint, Mail.many(endpoint, 1, 2, Mail::commit), listener);

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).as("the first is sent again").containsExactly(Mail.commit(2), Mail.commit(1));
        assertThat(listener.failed).isEmpty();
    }

    @Test
    void aReplyThatDoesNotAnswerIsToldAndTheMessageStays() {
        use("threads", "1"); // Keeps the notifications in order.
        AtomicInteger times = new AtomicInteger();
        participant.answers(message -> times.incrementAndGet() == 1
                ? Optional.of(new Reply.Expired(message.transaction(), message.branch()))
                : FakeParticipant.obedient(message));
        station.offer(participant, Mail.commit(1), listener);

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.replies)
                .containsExactly(
                        new Reply.Expired(Mail.id(1), Mail.PARTICIPANT),
                        new Reply.Acknowledged(Mail.id(1), Mail.PARTICIPANT));
    }

    @Test
    void aNewerMessageOfABranchReplacesTheOlderOne() {
        participant.hold();
        for (int i = 1; i <= 4; i++) {
            station.offer(participant, Mail.commit(i), listener);
            int requests = i;
            await().until(() -> participant.worked().size() == requests);
        }
        station.offer(participant, Mail.prepare(5, station.clock.millis() + 60_000), listener);
        station.offer(participant, Mail.abort(5), listener);
        participant.letGo();

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.messages())
                .filteredOn(form -> Mail.id(5).toString().equals(form.transaction()))
                .extracting(MessageForm::type)
                .containsExactly("ABORT");
    }

    @Test
    void aMessageThatReplacesOneUnderWayGoesOutBesideIt() {
        participant.hold();
        station.offer(participant, Mail.prepare(1, station.clock.millis() + 60_000), listener);
        await().until(() -> participant.worked().size() == 1);
        station.offer(participant, Mail.abort(1), listener);
        await().until(() -> participant.worked().size() == 2);
        participant.letGo();

        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).hasOnlyElementsOfTypes(Message.Prepare.class, Message.Abort.class);
        assertThat(participant.messages()).hasSize(2);
    }

    @Test
    void aPreparePastItsDeadlineIsNotSent() {
        participant.hold();
        for (int i = 1; i <= 4; i++) {
            station.offer(participant, Mail.commit(i), listener);
            int requests = i;
            await().until(() -> participant.worked().size() == requests);
        }
        long deadline = station.clock.millis() + 60_000;
        station.offer(participant, Mail.prepare(5, deadline), listener);
        station.offer(participant, Mail.prepare(6, deadline + 60_000), listener);
        station.clock.advance(Duration.ofMinutes(1));
        participant.letGo();

        await().until(() -> listener.replies.size() == 5);
        assertThat(participant.messages())
                .filteredOn(form -> "PREPARE".equals(form.type()))
                .extracting(MessageForm::transaction)
                .containsExactly(Mail.id(6).toString());
        assertThat(station.lanes.queuedCount()).isZero();
    }

    @Test
    void horizonsTravelWithTheFirstMessagesAndAgainWhenTheyAreDue() {
        use("horizon-interval", "1m");
        station.horizons.add("0".repeat(40));
        for (int i = 1; i <= 3; i++) {
            station.offer(participant, Mail.commit(i), listener);
            int replies = i;
            await().until(() -> listener.replies.size() == replies);
        }
        assertThat(participant.worked().get(0).horizons()).containsExactly("0".repeat(40));
        assertThat(participant.worked().get(1).horizons()).isNull();
        assertThat(participant.worked().get(2).horizons()).isNull();

        station.clock.advance(Duration.ofMinutes(1));
        station.offer(participant, Mail.commit(4), listener);

        await().until(() -> listener.replies.size() == 4);
        assertThat(participant.worked().get(3).horizons()).containsExactly("0".repeat(40));
    }

    @Test
    void theBodyIsWhatTheProtocolSays() {
        station.offer(participant, Mail.abort(1), listener);

        await().until(() -> listener.replies.size() == 1);
        assertThat(participant.arrived().get(0).getBodyAsString())
                .isEqualTo("{\"messages\":[{\"transaction\":\"" + Mail.id(1)
                        + "\",\"branch\":\"bank-a\",\"type\":\"ABORT\",\"protocol\":\"TWO_PHASE\",\"term\":1}]}");
        assertThat(participant.arrived().get(0).getHeader("Content-Type")).isEqualTo("application/json");
    }
}
