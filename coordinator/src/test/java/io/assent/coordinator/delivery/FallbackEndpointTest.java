package io.assent.coordinator.delivery;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageForm;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that second-phase messages go to the fallback endpoint while the primary endpoint is down (rule P9). */
@SystemTest
@Tag("P9")
class FallbackEndpointTest {

    private final FakeParticipant fallback = new FakeParticipant();
    private final RecordingListener listener = new RecordingListener();
    private final DeliveryFixture delivery = new DeliveryFixture("retry-max-delay", "500ms");
    private final int port = Ports.free();
    private final String downEndpoint = "http://127.0.0.1:" + port + "/assent/v1/branches";

    @AfterEach
    void stop() {
        delivery.close();
        fallback.close();
    }

    private void offer(Message... messages) {
        delivery.queues.offer(
                downEndpoint,
                Stream.of(messages)
                        .map(message -> TestMessages.to(downEndpoint, fallback.endpoint(), message))
                        .toList(),
                listener);
    }

    private Message prepare(int number) {
        return TestMessages.prepare(number, delivery.clock.millis() + 600_000);
    }

    @Test
    void afterThreeRefusedConnectionsTheSecondPhaseGoesToTheFallback() {
        // Refusals are counted per endpoint, so every message must be queued before the first attempt.
        offer(
                prepare(1),
                TestMessages.commit(2),
                TestMessages.abort(3),
                TestMessages.inquire(4),
                TestMessages.preCommit(5));

        await().until(() -> listener.replies.size() == 4);
        assertThat(fallback.messages())
                .extracting(MessageForm::type)
                .containsExactlyInAnyOrder("COMMIT", "ABORT", "INQUIRE", "PRE_COMMIT");
        await().untilAsserted(() -> assertThat(listener.failed)
                .filteredOn(TestMessages.commit(2)::equals)
                .as("attempts at the primary endpoint")
                .hasSizeGreaterThanOrEqualTo(3));
        assertThat(listener.repliedTo).noneMatch(Message.Prepare.class::isInstance);
    }

    @Test
    void switchesBackToThePrimaryEndpointWhenItRecovers() {
        offer(TestMessages.commit(1));
        await().until(() -> listener.replies.size() == 1);
        assertThat(fallback.batches()).hasSize(1);

        try (FakeParticipant recovered = new FakeParticipant(port)) {
            offer(prepare(2));
            await().until(() -> listener.repliedTo.contains(prepareOf(listener)));
            offer(TestMessages.commit(3));
            await().until(() -> listener.replies.size() == 3);
            assertThat(recovered.messages()).extracting(MessageForm::type).contains("PREPARE", "COMMIT");
            assertThat(fallback.batches()).hasSize(1);
        }
    }

    private static Message prepareOf(RecordingListener listener) {
        return listener.repliedTo.stream()
                .filter(Message.Prepare.class::isInstance)
                .findFirst()
                .orElse(TestMessages.abort(0));
    }

    @Test
    void keepsRetryingThePrimaryEndpointWhenTheFallbackAlsoFails() {
        fallback.respondAlways(aResponse().withStatus(503));
        offer(TestMessages.commit(1));
        await().until(() -> listener.errors.stream().anyMatch(error -> error.contains("503")));

        try (FakeParticipant recovered = new FakeParticipant(port)) {
            await().until(() -> listener.replies.size() == 1);
            assertThat(recovered.batchSizes()).containsExactly(1);
        }
    }

    @Test
    void sendsNothingToAForbiddenFallbackEndpoint() {
        delivery.forbidden.add(fallback.endpoint());
        offer(TestMessages.commit(1));
        await().until(() -> listener.errors.stream().anyMatch(error -> error.contains(" must not be called")));

        try (FakeParticipant recovered = new FakeParticipant(port)) {
            await().until(() -> listener.replies.size() == 1);
            assertThat(recovered.batchSizes()).containsExactly(1);
        }
        assertThat(fallback.requests()).isEmpty();
    }

    @Test
    void queuesWithTheSameFallbackShareItsConcurrencyLimit() {
        fallback.holdResponses();
        String otherDownEndpoint = "http://127.0.0.1:" + Ports.free() + "/assent/v1/branches";
        for (int i = 1; i <= 20; i++) {
            int number = i;
            offer(TestMessages.commit(number));
            delivery.queues.offer(
                    otherDownEndpoint,
                    List.of(TestMessages.to(
                            otherDownEndpoint, fallback.endpoint(), TestMessages.commit(1_000 + number))),
                    listener);
        }
        // A request includes all queued messages, so each further request needs a new message.
        AtomicInteger last = new AtomicInteger(20);
        await().until(() -> {
            offer(TestMessages.commit(last.incrementAndGet()));
            return fallback.batches().size() == 4;
        });
        fallback.releaseResponses();

        await().until(() -> listener.replies.size() == last.get() + 20);
        assertThat(fallback.maxConcurrentRequests()).isLessThanOrEqualTo(4);
    }

    @Test
    void doesNotUseTheFallbackWhenThePrimaryEndpointReturnsHttpErrors() {
        try (FakeParticipant broken = new FakeParticipant(port)) {
            broken.respondAlways(aResponse().withStatus(500));
            offer(TestMessages.commit(1));
            await().until(() -> listener.errors.size() >= 5);
            assertThat(fallback.requests()).isEmpty();
        }
    }
}
