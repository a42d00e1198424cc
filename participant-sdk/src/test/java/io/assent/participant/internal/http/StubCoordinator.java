package io.assent.participant.internal.http;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.any;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.urlEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.wireMockConfig;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.RequestMethod;
import com.github.tomakehurst.wiremock.stubbing.ServeEvent;
import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An HTTP server that acts as a coordinator. It records requests and sends stubbed responses. */
public final class StubCoordinator implements AutoCloseable {

    public static final JsonMapper JSON = WireJson.MAPPER;
    public static final TransactionId TRANSACTION = transaction(0);

    private static final String BEGIN = "/v1/transactions";
    private static final String ENLIST = "/v1/transactions/[0-9a-v]{40}/branches";
    private static final String COMMIT = "/v1/transactions/[0-9a-v]{40}/commit";
    private static final String ABORT = "/v1/transactions/[0-9a-v]{40}/abort";
    private static final AtomicBoolean WARMED_UP = new AtomicBoolean();

    private final WireMockServer server = new WireMockServer(
            wireMockConfig().dynamicPort().bindAddress("127.0.0.1").http2PlainDisabled(true));
    private final int port;

    public StubCoordinator() {
        server.start();
        port = server.port();
        if (!WARMED_UP.getAndSet(true)) {
            warmUp();
        }
    }

    /** WireMock's first response in a JVM can take longer than the SDK's fixed timeout for an enlistment. */
    private void warmUp() {
        onBegin(json(201, view("ACTIVE", null)));
        HttpRequest request = HttpRequest.newBuilder(url().resolve(BEGIN))
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join();
        }
        server.resetAll();
    }

    static TransactionId transaction(int sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(0, 77, 3, sequence),
                Protocol.TWO_PHASE,
                5,
                new IncarnationKey(new byte[IncarnationKey.LENGTH]));
    }

    /** Starts a coordinator at which begin, enlist, commit and abort succeed. */
    public static StubCoordinator succeeding() {
        StubCoordinator coordinator = new StubCoordinator();
        coordinator.resetToSucceed();
        return coordinator;
    }

    /** Clears the recorded requests, and makes begin, enlist, commit and abort succeed. */
    public void resetToSucceed() {
        server.resetAll();
        onBegin(json(201, view("ACTIVE", null)));
        onEnlist(json(201, branch("any")));
        onCommit(json(200, view("COMMITTED", "COMMITTED")));
        onAbort(json(200, view("ABORTED", "ABORTED")));
    }

    /** An aborted transaction in which this participant is enlisted. */
    public static TransactionView aborted(String enlisted) {
        return view(TRANSACTION, "ABORTED", "ABORTED", List.of(), List.of(branch(enlisted)));
    }

    public static TransactionView view(String state, @Nullable String outcome, HeuristicView... heuristics) {
        return view(TRANSACTION, state, outcome, List.of(heuristics), List.of());
    }

    public static TransactionView view(TransactionId transaction, String state, @Nullable String outcome) {
        return view(transaction, state, outcome, List.of(), List.of());
    }

    private static BranchView branch(String participant) {
        return new BranchView(participant, "http://127.0.0.1:1", null, "WORKING", null, 0, null);
    }

    /** The transaction, committed with the branches of these participants. */
    public static TransactionView committedWith(String... participants) {
        return view(
                TRANSACTION,
                "COMMITTED",
                "COMMITTED",
                List.of(),
                Stream.of(participants).map(StubCoordinator::branch).toList());
    }

    private static TransactionView view(
            TransactionId transaction,
            String state,
            @Nullable String outcome,
            List<HeuristicView> heuristics,
            List<BranchView> branches) {
        return new TransactionView(
                transaction.toString(),
                "TWO_PHASE",
                state,
                outcome,
                null,
                heuristics,
                null,
                null,
                null,
                null,
                branches,
                0,
                3,
                null,
                null,
                null);
    }

    public static ResponseDefinitionBuilder json(int status, Object body) {
        return aResponse()
                .withStatus(status)
                .withHeader("Content-Type", "application/json")
                .withBody(JSON.writeValueAsString(body));
    }

    public static ResponseDefinitionBuilder problem(ProblemType type) {
        return problem(type, null, null);
    }

    public static ResponseDefinitionBuilder problem(
            ProblemType type, @Nullable ReasonView reason, @Nullable TransactionView current) {
        ProblemView body = new ProblemView(
                type.urn(), type.title(), type.status(), "do this next", null, null, reason, null, current, null);
        return json(type.status(), body).withHeader("Content-Type", "application/problem+json");
    }

    public URI url() {
        return URI.create("http://127.0.0.1:" + port);
    }

    public WireMockServer server() {
        return server;
    }

    public void onBegin(ResponseDefinitionBuilder response) {
        server.stubFor(post(urlEqualTo(BEGIN)).willReturn(response));
    }

    public void onEnlist(ResponseDefinitionBuilder response) {
        server.stubFor(post(urlPathMatching(ENLIST)).willReturn(response));
    }

    public void onGet(ResponseDefinitionBuilder response) {
        server.stubFor(get(urlPathMatching("/v1/transactions/[0-9a-v]{40}")).willReturn(response));
    }

    public void onCommit(ResponseDefinitionBuilder response) {
        server.stubFor(post(urlPathMatching(COMMIT)).willReturn(response));
    }

    public void onAbort(ResponseDefinitionBuilder response) {
        server.stubFor(post(urlPathMatching(ABORT)).willReturn(response));
    }

    public void onPost(String path, ResponseDefinitionBuilder response) {
        server.stubFor(post(urlPathEqualTo(path)).willReturn(response));
    }

    public void onAnything(ResponseDefinitionBuilder response) {
        server.stubFor(any(anyUrl()).atPriority(1).willReturn(response));
    }

    /** Every request so far, as {@code begin}, {@code branches}, {@code commit}, {@code abort} or method and path. */
    public List<String> requests() {
        // The journal has the latest request first, and two requests can have the same time.
        return server.getAllServeEvents().reversed().stream()
                .map(ServeEvent::getRequest)
                .sorted(Comparator.comparing(LoggedRequest::getLoggedDate))
                .map(StubCoordinator::describe)
                .toList();
    }

    private static String describe(LoggedRequest request) {
        String url = request.getUrl();
        if (!request.getMethod().equals(RequestMethod.POST)) {
            return request.getMethod() + " " + url;
        }
        return url.equals(BEGIN) ? "begin" : url.substring(url.lastIndexOf('/') + 1);
    }

    public JsonNode beginBody() {
        return body(BEGIN);
    }

    /** The bodies of all enlistments so far, the latest one first. */
    public List<JsonNode> enlisted() {
        return bodies(ENLIST);
    }

    public JsonNode commitBody() {
        return body(COMMIT);
    }

    public JsonNode abortBody() {
        return body(ABORT);
    }

    private JsonNode body(String pattern) {
        return bodies(pattern).stream().findFirst().orElseThrow(() -> new AssertionError("No request for " + pattern));
    }

    /** The bodies of all requests so far whose URL matches the pattern, the latest one first. */
    public List<JsonNode> bodies(String pattern) {
        return server.getAllServeEvents().stream()
                .map(ServeEvent::getRequest)
                .filter(request -> request.getUrl().matches(pattern))
                .map(request -> JSON.readTree(request.getBody()))
                .toList();
    }

    @Override
    public void close() {
        server.stop();
    }
}
