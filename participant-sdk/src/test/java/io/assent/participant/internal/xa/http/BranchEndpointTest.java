package io.assent.participant.internal.xa.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.endpoint.CoordinatorKeys;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.http.endpoint.PeerSecret;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.ReplyBatch;
import io.assent.transport.RotatingSecret;
import jakarta.servlet.ServletException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockServletConfig;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests how the participant endpoint authenticates, validates and limits requests before it handles their messages. */
class BranchEndpointTest {

    private static final String EMPTY_BATCH = "{\"messages\":[]}";
    private static final int REQUESTS = 64;

    private static final String ENDPOINT = "http://bank-a/assent/v1/branches";

    private static MockHttpServletResponse post(
            ParticipantMessages messages, @Nullable String secret, String body, @Nullable String authorization) {
        BranchEndpoint endpoint = new BranchEndpoint(messages, access(secret, false, false));
        return post(endpoint, body, authorization);
    }

    private static EndpointAccess access(@Nullable String secret, boolean signatureRequired, boolean peers) {
        CoordinatorKeys keys = new CoordinatorKeys(
                "bank-a",
                () -> List.of(ENDPOINT),
                mock(CoordinatorClient.class),
                InstantSource.system(),
                CoordinatorKeys.FETCH_INTERVAL);
        RotatingSecret shared = secret == null ? null : RotatingSecret.fixed("secret", secret);
        return new EndpointAccess(
                shared, keys, signatureRequired, shared == null ? null : new PeerSecret(shared), peers, true);
    }

    private static MockHttpServletResponse post(BranchEndpoint endpoint, String body, @Nullable String authorization) {
        return postWith(endpoint, body, authorization == null ? Map.of() : Map.of("Authorization", authorization));
    }

    private static MockHttpServletResponse postWith(BranchEndpoint endpoint, String body, Map<String, String> headers) {
        MockHttpServletRequest request = new MockHttpServletRequest("POST", "/assent/v1/branches");
        request.setContent(body.getBytes(StandardCharsets.UTF_8));
        headers.forEach(request::addHeader);
        MockHttpServletResponse response = new MockHttpServletResponse();
        try {
            endpoint.init(new MockServletConfig());
            endpoint.service(request, response);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ServletException e) {
            throw new IllegalStateException(e);
        }
        return response;
    }

    private static void assertProblem(MockHttpServletResponse response, ProblemType type) throws IOException {
        assertThat(response.getStatus()).isEqualTo(type.status());
        assertThat(response.getContentType()).isEqualTo("application/problem+json");
        JsonNode problem = JsonMapper.shared().readTree(response.getContentAsString());
        assertThat(problem.path("type").asString()).isEqualTo(type.urn());
        assertThat(problem.path("detail").asString()).isNotBlank();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "{}", "[]", "{\"messages\":null}", "{\"messages\":7}"})
    void rejectsABodyThatIsNotAMessageBatch(String body) throws Exception {
        assertProblem(post(batch -> unexpected(), null, body, null), ProblemType.INVALID_REQUEST);
    }

    @Test
    void rejectsAWrongSecretBeforeParsingTheBody() throws Exception {
        MockHttpServletResponse refused = post(batch -> unexpected(), "s".repeat(32), "{", "Bearer wrong");

        assertProblem(refused, ProblemType.UNAUTHENTICATED);
        assertThat(refused.getHeader("WWW-Authenticate")).isEqualTo("Bearer");
        assertThat(post(batch -> new ReplyBatch(List.of()), "s".repeat(32), EMPTY_BATCH, "Bearer " + "s".repeat(32))
                        .getStatus())
                .isEqualTo(200);
    }

    /** All participants know the secret, so it authorizes nothing by itself. */
    @Test
    void rejectsAnUnsignedCommitWithTheSecretIfSignaturesAreRequired() throws Exception {
        String secret = "s".repeat(32);
        String commit = "{\"messages\":[{\"type\":\"COMMIT\",\"transaction\":\"x\",\"branch\":\"bank-a\"}]}";
        BranchEndpoint closed = new BranchEndpoint(batch -> unexpected(), access(secret, true, false));
        BranchEndpoint forPeers = new BranchEndpoint(batch -> unexpected(), access(secret, true, true));

        assertProblem(post(closed, commit, "Bearer " + secret), ProblemType.UNAUTHENTICATED);
        assertProblem(post(forPeers, commit, "Bearer " + secret), ProblemType.UNAUTHENTICATED);
        assertProblem(post(forPeers, commit, null), ProblemType.UNAUTHENTICATED);
    }

    /** A {@code from} field does not turn a message into an inquiry. */
    @ParameterizedTest
    @ValueSource(strings = {"PREPARE", "PRE_COMMIT", "COMMIT", "COMMIT_ONE_PHASE", "ABORT"})
    void forbidsPrepareAndDecisionMessagesFromAPeerParticipant(String type) throws Exception {
        assertProblem(postAsPeer("{\"messages\":[" + peerMessage(type) + "]}"), ProblemType.FORBIDDEN);
    }

    /** Advancing the horizon deletes the rows that distinguish a commit from an abort. */
    @Test
    void peerMayInquireButMayNotAdvanceTheRetentionHorizon() throws Exception {
        String horizons = "\"horizons\":[\"" + "v".repeat(40) + "\"]";

        assertThat(postAsPeer("{\"messages\":[" + peerMessage("INQUIRE") + "],\"horizons\":[]}")
                        .getStatus())
                .isEqualTo(200);
        assertProblem(
                postAsPeer("{\"messages\":[" + peerMessage("INQUIRE") + "]," + horizons + "}"), ProblemType.FORBIDDEN);
        assertProblem(postAsPeer("{\"messages\":[]," + horizons + "}"), ProblemType.FORBIDDEN);
    }

    private static String peerMessage(String type) {
        return "{\"type\":\"%s\",\"transaction\":\"%s\",\"branch\":\"bank-a\",\"from\":\"bank-b\"}"
                .formatted(type, TestIds.born(1, 1, Protocol.THREE_PHASE));
    }

    /** Posts with a peer's signature, but without the one that is required of coordinators. */
    private static MockHttpServletResponse postAsPeer(String body) {
        String secret = "s".repeat(32);
        Map<String, String> headers = new PeerSecret(RotatingSecret.fixed("secret", secret)).headersFor(ENDPOINT);
        assertThat(headers.toString()).doesNotContain(secret);
        return postWith(
                new BranchEndpoint(batch -> new ReplyBatch(List.of()), access(secret, true, true)), body, headers);
    }

    @Test
    void rejectsARequestWithTooManyMessagesOrBytes() throws Exception {
        String many = "{\"messages\":[" + String.join(",", Collections.nCopies(257, "{\"transaction\":\"x\"}")) + "]}";
        String large = "{\"messages\":[],\"padding\":\"" + "x".repeat(512 * 1024) + "\"}";

        assertProblem(post(batch -> unexpected(), null, many, null), ProblemType.TOO_LARGE);
        assertProblem(post(batch -> unexpected(), null, large, null), ProblemType.TOO_LARGE);
    }

    @Test
    void rejectsARequestAboveTheConcurrencyLimitWithRetryAfter() throws Exception {
        CountDownLatch inside = new CountDownLatch(REQUESTS);
        CountDownLatch release = new CountDownLatch(1);
        BranchEndpoint endpoint = new BranchEndpoint(
                batch -> {
                    inside.countDown();
                    await(release);
                    return new ReplyBatch(List.of());
                },
                access(null, false, false));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<MockHttpServletResponse>> served = IntStream.range(0, REQUESTS)
                    .mapToObj(i -> threads.submit(() -> post(endpoint, EMPTY_BATCH, null)))
                    .toList();
            await(inside);

            MockHttpServletResponse refused = post(endpoint, EMPTY_BATCH, null);

            release.countDown();
            assertProblem(refused, ProblemType.NOT_READY);
            assertThat(refused.getHeader("Retry-After")).isEqualTo("1");
            for (Future<MockHttpServletResponse> each : served) {
                assertThat(each.get().getStatus()).isEqualTo(200);
            }
        }
        assertThat(post(endpoint, EMPTY_BATCH, null).getStatus()).isEqualTo(200);
    }

    private static ReplyBatch unexpected() {
        throw new AssertionError("the messages of a rejected request must not be handled");
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
