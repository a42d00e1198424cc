package io.assent.coordinator.delivery;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.containing;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.serverError;
import static io.assent.coordinator.delivery.DeliveryFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.coordinator.security.TestSecurity;
import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import io.assent.protocol.message.MessageForm;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.StateTransition;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that failed requests are retried, are reported with their cause, and do not delay other messages. */
@SystemTest
class DeliveryFailureTest {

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

    /** Asserts that the given response is reported with this error and metric tag, and that the retry succeeds. */
    private void assertRetriesAfter(ResponseDefinitionBuilder first, String error, String result) {
        participant.respondOnce(first);
        delivery.offer(participant, TestMessages.commit(1), listener);

        assertDeliveredOnSecondAttempt(error, result);
    }

    /** Times out the first request, which receives the given slow response, and asserts that the retry succeeds. */
    private void assertRetriesAfterTimeout(ResponseDefinitionBuilder first) {
        participant.respondOnce(first);
        delivery.offer(participant, TestMessages.commit(1), listener);
        await().until(() -> participant.requests().size() == 1);

        delivery.expireRequestTimeouts();

        assertDeliveredOnSecondAttempt("did not send a complete response within 120.0 s", "timeout");
    }

    private void assertDeliveredOnSecondAttempt(String error, String result) {
        await().until(() -> listener.replies.size() == 1 && !listener.errors.isEmpty());
        assertThat(listener.errors).hasSize(1);
        assertThat(listener.errors.get(0)).contains(error);
        assertThat(participant.requests()).hasSize(2);
        assertThat(requestCount("ok")).isEqualTo(1);
        assertThat(requestCount(result)).isEqualTo(1);
    }

    private long requestCount(String result) {
        return delivery.meters
                .get("assent.delivery.requests")
                .tag("participant", TestMessages.PARTICIPANT)
                .tag("result", result)
                .timer()
                .count();
    }

    @Test
    void retriesAfterHttp503() {
        assertRetriesAfter(aResponse().withStatus(503), "503", "busy");
    }

    @Test
    void retriesAfterHttp500() {
        assertRetriesAfter(serverError(), "500", "rejected");
    }

    @Test
    void reportsAWrongPathAndRetriesAfterHttp404() {
        assertRetriesAfter(
                aResponse().withStatus(404),
                "Its endpoint " + participant.endpoint()
                        + " returned HTTP 404: no participant is listening at this path (1 attempt).",
                "rejected");
    }

    @Test
    void reportsAMissingSecretAndRetriesAfterHttp401() {
        assertRetriesAfter(aResponse().withStatus(401), "it was sent no secret", "rejected");
    }

    @Test
    void retriesAfterAConnectionReset() {
        assertRetriesAfter(
                aResponse().withFault(Fault.CONNECTION_RESET_BY_PEER), "closed the connection unexpectedly", "lost");
    }

    @Test
    void retriesWhenTheConnectionClosesWithoutAResponse() {
        assertRetriesAfter(aResponse().withFault(Fault.EMPTY_RESPONSE), "closed the connection unexpectedly", "lost");
    }

    @Test
    void retriesAfterAResponseThatIsNotJson() {
        assertRetriesAfter(aResponse().withBody("<html>Welcome</html>"), "a body that is not JSON", "malformed");
    }

    @Test
    void rejectsAResponseOverTheSizeLimitAndRetries() {
        restartWith("answer-size", "2KB");
        String spaces = " ".repeat(2 * 1024);
        assertRetriesAfter(okJson("{\"replies\":[]" + spaces + "}"), "exceeds 2048 bytes", "malformed");
    }

    @Test
    void aRedirectIsNotFollowed() {
        try (FakeParticipant elsewhere = new FakeParticipant()) {
            assertRetriesAfter(
                    aResponse().withStatus(307).withHeader("Location", elsewhere.endpoint()),
                    "redirects are not followed",
                    "rejected");
            assertThat(elsewhere.requests()).isEmpty();
        }
    }

    @Test
    void timesOutAndRetriesWhenNoResponseArrives() {
        assertRetriesAfterTimeout(aResponse().withFixedDelay(30_000));
    }

    @Test
    void timesOutAndRetriesWhenTheResponseBodyIsTooSlow() {
        // The headers arrive with the first chunk, after 2 ms. The whole body would take two minutes.
        String body = "{\"replies\":[]" + " ".repeat(60_000) + "}";
        assertRetriesAfterTimeout(okJson(body).withChunkedDribbleDelay(60_000, 120_000));
    }

    @Test
    void retriesAfterAReusedConnectionIsReset() {
        delivery.offer(participant, TestMessages.commit(1), listener);
        await().until(() -> listener.replies.size() == 1);

        participant.respondOnce(aResponse().withFault(Fault.CONNECTION_RESET_BY_PEER));
        delivery.offer(participant, TestMessages.commit(2), listener);
        await().until(() -> listener.replies.size() == 2);
        assertThat(listener.repliedTo).containsExactly(TestMessages.commit(1), TestMessages.commit(2));
    }

    @Test
    void splitsTheBatchWithoutReportingAnErrorAfterHttp413() {
        participant.respondOnce(aResponse().withStatus(413));
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 100, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 100);
        assertThat(participant.batchSizes()).containsExactlyInAnyOrder(50, 50);
        assertThat(listener.errors).isEmpty();
    }

    @Test
    void anOversizedMessageDoesNotBlockTheRestOfItsBatch() {
        participant
                .server()
                .stubFor(post(anyUrl())
                        .atPriority(1)
                        .withRequestBody(containing(TestMessages.id(7).toString()))
                        .willReturn(aResponse().withStatus(413)));
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 20, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 19);
        await().until(() -> !listener.errors.isEmpty());
        assertThat(listener.failed).containsOnly(TestMessages.commit(7));
        assertThat(listener.errors).allMatch(error -> error.contains("even a single message"));
    }

    @Test
    void aMessageThatAlwaysCausesHttp500DoesNotBlockTheRestOfItsBatch() {
        restartWith("retry-max-delay", "200ms");
        participant
                .server()
                .stubFor(post(anyUrl())
                        .atPriority(1)
                        .withRequestBody(containing(TestMessages.id(7).toString()))
                        .willReturn(serverError()));
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 20, TestMessages::commit), listener);

        await().until(() -> listener.replies.size() == 19);
    }

    @Test
    void sendsNothingToAForbiddenEndpointUntilItIsAllowed() {
        delivery.forbidden.add(participant.endpoint());
        delivery.offer(participant, TestMessages.commit(1), listener);

        await().until(() -> !listener.errors.isEmpty());
        assertThat(listener.errors.get(0))
                .isEqualTo("Its endpoint " + participant.endpoint() + " must not be called (1 attempt).");
        assertThat(participant.requests()).isEmpty();

        delivery.forbidden.clear();
        await().until(() -> listener.replies.size() == 1);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void sendsTheSecretAsABearerTokenAndOmitsItFromLogsAndErrorsAfterHttp401(CapturedOutput output) {
        String secret = "0123456789abcdefghijklmnopqrstuvwxyz";
        delivery.close();
        delivery = new DeliveryFixture(
                new DefaultSslBundleRegistry(),
                TestSecurity.credentials("secret=" + secret, "participant-secret-hosts=127.0.0.1"));
        participant.respondAlways(aResponse().withStatus(401));
        delivery.offer(participant, TestMessages.commit(1), listener);
        await().until(() -> listener.errors.size() >= 3);
        participant.recover();
        await().until(() -> listener.replies.size() == 1);

        assertThat(participant.requests())
                .isNotEmpty()
                .allMatch(request -> ("Bearer " + secret).equals(request.getHeader("Authorization")));
        assertThat(output.getAll())
                .contains("Delivery to an endpoint is failing")
                .doesNotContain("0123456789abcdef");
        assertThat(listener.errors).noneMatch(error -> error.contains("0123456789abcdef"));
    }

    @Test
    void sendsNoAuthorizationHeaderWithoutASecret() {
        delivery.offer(participant, TestMessages.commit(1), listener);
        await().until(() -> listener.replies.size() == 1);
        assertThat(participant.requests().get(0).containsHeader("Authorization"))
                .isFalse();
    }

    @Test
    void sendsOneRequestAtATimeToAFailingEndpoint() {
        restartWith("threads", "1");
        participant.respondOnce(aResponse().withStatus(503));
        participant.holdResponses();
        String endpoint = participant.endpoint();
        delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 3, TestMessages::commit), listener);
        await().until(() -> participant.batches().size() == 1);
        assertThat(listener.failed).contains(TestMessages.commit(3));

        delivery.offer(participant, TestMessages.commit(4), listener);
        delivery.awaitSubmittedTasks();
        assertThat(delivery.queues.queuedCount())
                .as("messages behind the retry")
                .isOne();
        participant.releaseResponses();

        await().until(() -> listener.replies.size() == 4);
        assertThat(participant.maxConcurrentRequests()).isEqualTo(1);
    }

    @Test
    void theCircuitBreakerOpensOnFailuresAndClosesAfterASuccessfulProbe() {
        restartWith("retry-delay", "1ms");
        participant.respondAlways(aResponse().withStatus(503));
        // A queued PREPARE caps the retry delay at one second.
        delivery.offer(participant, TestMessages.prepare(1, delivery.clock.millis() + 600_000), listener);
        CircuitBreaker breaker = awaitCircuitBreaker();
        List<StateTransition> transitions = new CopyOnWriteArrayList<>();
        breaker.getEventPublisher().onStateTransition(event -> transitions.add(event.getStateTransition()));
        await().until(() -> breaker.getState() == CircuitBreaker.State.OPEN);
        participant.recover();

        await().until(() -> listener.replies.size() == 1);
        assertThat(breaker.getState()).isEqualTo(CircuitBreaker.State.CLOSED);
        assertThat(transitions).endsWith(StateTransition.OPEN_TO_HALF_OPEN, StateTransition.HALF_OPEN_TO_CLOSED);
    }

    private CircuitBreaker awaitCircuitBreaker() {
        await().until(() -> delivery.breakers.find(participant.endpoint()).isPresent());
        return delivery.breakers.find(participant.endpoint()).orElseThrow();
    }

    @Test
    void reportsRefusedConnectionsAndDeliversOnceTheEndpointIsUp() {
        restartWith("threads", "1"); // Keeps the notifications in order.
        int port = Ports.free();
        String endpoint = "http://127.0.0.1:" + port + "/assent/v1/branches";
        delivery.offer(endpoint, TestMessages.commit(1), listener);
        await().until(() -> listener.errors.size() >= 2);
        assertThat(listener.errors)
                .allMatch(error -> error.startsWith("Its endpoint " + endpoint + " refused the connection ("));
        assertThat(listener.errors.get(1)).endsWith("(2 attempts).");

        try (FakeParticipant late = new FakeParticipant(port)) {
            await().until(() -> listener.replies.size() == 1);
            assertThat(late.batchSizes()).containsExactly(1);
        }
    }

    @Test
    void reportsAnUnknownHostName() {
        restartWith("threads", "1"); // Keeps the notifications in order.
        delivery.offer("http://no-such-host.invalid:8091/", TestMessages.commit(1), listener);
        await().until(() -> !listener.errors.isEmpty());
        assertThat(listener.errors.get(0))
                .isEqualTo("Its endpoint http://no-such-host.invalid:8091/ has an unknown host name (1 attempt).");
    }

    @Test
    void reportsAnInvalidEndpointUrlAsADeliveryFailure() {
        delivery.offer("nonsense of somebody", TestMessages.commit(1), listener);
        await().until(() -> !listener.errors.isEmpty());
        assertThat(listener.errors.get(0)).contains("endpoint");
    }

    @Test
    void aSlowParticipantDoesNotDelayDeliveryToAnotherParticipant() {
        try (FakeParticipant slow = new FakeParticipant()) {
            slow.holdResponses();
            RecordingListener slowListener = new RecordingListener();
            for (int i = 1; i <= 100; i++) {
                delivery.offer(slow, TestMessages.commit(i), slowListener);
            }
            String endpoint = participant.endpoint();
            delivery.queues.offer(endpoint, TestMessages.many(endpoint, 1, 500, TestMessages::commit), listener);

            await().until(() -> listener.replies.size() == 500);
            assertThat(slowListener.replies).isEmpty();
            assertThat(participant.messages()).extracting(MessageForm::type).containsOnly("COMMIT");
        }
    }

    @Test
    void reportsTheParticipantsExplanationForAMissingReply() {
        participant.respondAlways(aResponse().withBody("""
                {"replies":[],"problems":[null,{"transaction":"%s","branch":"%s","reason":"It is\\nread-only"}]}""".formatted(TestMessages.id(1), TestMessages.PARTICIPANT)));

        delivery.offer(participant, TestMessages.commit(1), listener);

        await().until(() -> !listener.errors.isEmpty());
        assertThat(listener.errors.getFirst()).contains("could not process this message: It is read-only");
    }
}
