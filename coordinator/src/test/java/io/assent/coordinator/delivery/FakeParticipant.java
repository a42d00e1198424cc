package io.assent.coordinator.delivery;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.postRequestedFor;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.core.WireMockConfiguration;
import com.github.tomakehurst.wiremock.extension.ResponseDefinitionTransformerV2;
import com.github.tomakehurst.wiremock.http.ResponseDefinition;
import com.github.tomakehurst.wiremock.stubbing.Scenario;
import com.github.tomakehurst.wiremock.stubbing.ServeEvent;
import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.Reply;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import tools.jackson.databind.json.JsonMapper;

/** A participant on a loopback HTTP server. It follows the protocol unless a test configures a fault. */
final class FakeParticipant implements AutoCloseable {

    private static final String PATH = "/assent/v1/branches";
    private static final JsonMapper JSON = JsonMapper.builder().build();

    private final WireMockServer server;
    private final List<MessageBatch> batches = new CopyOnWriteArrayList<>();
    private final AtomicInteger concurrentRequests = new AtomicInteger();
    private final AtomicInteger maxConcurrentRequests = new AtomicInteger();
    private volatile Function<Message, Optional<Reply>> behaviour = FakeParticipant::healthyReply;
    private volatile boolean backwards;
    private volatile CountDownLatch open = new CountDownLatch(0);

    FakeParticipant() {
        this(0);
    }

    /** Starts a participant on the given port, or on a free port if it is 0. */
    FakeParticipant(int port) {
        this(options().port(port));
    }

    /** Starts a participant with the given options. Its endpoint uses HTTPS if they enable it. */
    FakeParticipant(WireMockConfiguration options) {
        server = new WireMockServer(
                options.bindAddress("127.0.0.1").containerThreads(40).extensions(new ReplyTransformer()));
        server.start();
        server.stubFor(post(PATH).atPriority(9).willReturn(aResponse().withTransformers("replies")));
    }

    /** Returns the reply of a healthy participant. */
    static Optional<Reply> healthyReply(Message message) {
        return Optional.of(
                switch (message) {
                    case Message.Prepare m -> new Reply.Voted(m.transaction(), m.branch(), Vote.YES, null);
                    case Message.Inquire m ->
                        new Reply.StateReported(m.transaction(), m.branch(), BranchState.PREPARED, List.of());
                    default -> new Reply.Acknowledged(message.transaction(), message.branch());
                });
    }

    String endpoint() {
        return server.baseUrl().replace("localhost", "127.0.0.1") + PATH;
    }

    int port() {
        return server.port();
    }

    WireMockServer server() {
        return server;
    }

    /** Sets the function that replies to each message. An empty result omits the reply. */
    void replyWith(Function<Message, Optional<Reply>> newBehaviour) {
        behaviour = newBehaviour;
    }

    /** Puts replies in the opposite order of the messages from now on. */
    void replyInReverseOrder() {
        backwards = true;
    }

    /** Returns the given response to all further requests. */
    void respondAlways(ResponseDefinitionBuilder response) {
        server.stubFor(post(PATH).atPriority(1).willReturn(response));
    }

    /** Returns the given response to the next request only. */
    void respondOnce(ResponseDefinitionBuilder response) {
        server.stubFor(post(PATH)
                .atPriority(1)
                .inScenario("once")
                .whenScenarioStateIs(Scenario.STARTED)
                .willReturn(response)
                .willSetStateTo("over"));
    }

    /** Processes requests normally again after {@link #respondAlways}. */
    void recover() {
        // The newest stub wins. Removing the old stubs first would let a concurrent request receive a 404.
        respondAlways(aResponse().withTransformers("replies"));
    }

    /** Blocks all responses until {@link #releaseResponses} is called. */
    void holdResponses() {
        open = new CountDownLatch(1);
    }

    void releaseResponses() {
        open.countDown();
    }

    /** Returns the batches that were processed or are being held, excluding those with a stubbed response. */
    List<MessageBatch> batches() {
        return batches;
    }

    /** Returns the number of messages in each of the {@link #batches()}. */
    List<Integer> batchSizes() {
        return batches.stream().map(batch -> batch.messages().size()).toList();
    }

    /** Returns the messages of all {@link #batches()}. */
    List<MessageForm> messages() {
        return batches.stream().flatMap(batch -> batch.messages().stream()).toList();
    }

    /** Returns all HTTP requests, including those with a stubbed response. */
    List<LoggedRequest> requests() {
        return server.findAll(postRequestedFor(anyUrl()));
    }

    /** Returns the highest number of requests that were processed concurrently. */
    int maxConcurrentRequests() {
        return maxConcurrentRequests.get();
    }

    @Override
    public void close() {
        releaseResponses();
        server.stop();
    }

    private final class ReplyTransformer implements ResponseDefinitionTransformerV2 {
        @Override
        public String getName() {
            return "replies";
        }

        @Override
        public boolean applyGlobally() {
            return false;
        }

        @Override
        public ResponseDefinition transform(ServeEvent event) {
            MessageBatch batch = JSON.readValue(event.getRequest().getBody(), MessageBatch.class);
            maxConcurrentRequests.accumulateAndGet(concurrentRequests.incrementAndGet(), Math::max);
            try {
                batches.add(batch);
                if (!open.await(60, TimeUnit.SECONDS)) {
                    throw new IllegalStateException("The test did not release the response");
                }
                List<ReplyForm> replies = new ArrayList<>(batch.messages().stream()
                        .flatMap(form -> form.toMessage(0).stream())
                        .flatMap(message -> behaviour.apply(message).stream())
                        .map(ReplyForm::of)
                        .toList());
                if (backwards) {
                    Collections.reverse(replies);
                }
                return aResponse()
                        .withHeader("Content-Type", "application/json")
                        .withBody(JSON.writeValueAsBytes(new ReplyBatch(replies)))
                        .build();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            } finally {
                concurrentRequests.decrementAndGet();
            }
        }
    }
}
