package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.absent;
import static com.github.tomakehurst.wiremock.client.WireMock.any;
import static com.github.tomakehurst.wiremock.client.WireMock.anyUrl;
import static com.github.tomakehurst.wiremock.client.WireMock.containing;
import static com.github.tomakehurst.wiremock.client.WireMock.equalTo;
import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.getRequestedFor;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.postRequestedFor;
import static com.github.tomakehurst.wiremock.client.WireMock.urlEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathEqualTo;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestConstructor;

/** Tests that a follower forwards requests to the leader, at most one hop. WireMock simulates the leader. */
@SystemTest
@SpringBootTest(
        classes = FakeCoordinator.class,
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "assent.cluster.hold=500ms",
            "assent.cluster.connect-timeout=30s",
            "assent.node.id=n1",
            "assent.security.secret=" + ForwardingTest.SECRET
        })
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@Import(ForwardingTimeoutExtender.class)
class ForwardingTest {

    static final String SECRET = "0123456789abcdef0123456789abcdef";

    private static final String BEARER = "Bearer " + SECRET;
    private static final WireMockServer OTHER =
            new WireMockServer(options().bindAddress("127.0.0.1").dynamicPort());

    private final FakeGroup group;
    private final ForwardingTimeoutExtender timeoutExtender;
    private final Api api;
    private TransactionId id;

    ForwardingTest(FakeGroup group, ForwardingTimeoutExtender timeoutExtender, @LocalServerPort int port) {
        this.group = group;
        this.timeoutExtender = timeoutExtender;
        this.api = Api.withoutValidation(port);
    }

    @DynamicPropertySource
    static void otherNode(DynamicPropertyRegistry registry) {
        OTHER.start();
        registry.add("assent.cluster.nodes[0].id", () -> "n1");
        registry.add("assent.cluster.nodes[0].url", () -> "http://127.0.0.1:1");
        registry.add("assent.cluster.nodes[0].raft", () -> "127.0.0.1:11");
        registry.add("assent.cluster.nodes[1].id", () -> "n2");
        registry.add("assent.cluster.nodes[1].url", () -> OTHER.baseUrl() + "/");
        registry.add("assent.cluster.nodes[1].raft", () -> "127.0.0.1:12");
    }

    @AfterAll
    static void stop() {
        OTHER.stop();
    }

    @BeforeEach
    void reset() {
        OTHER.resetAll();
        timeoutExtender.setEnabled(true);
        group.reset();
        group.followLeader("n2");
        id = group.issue();
    }

    private Api.Reply send(String path, String body, String... headers) {
        String[] all = Arrays.copyOf(headers, headers.length + 2);
        all[headers.length] = "Authorization";
        all[headers.length + 1] = BEARER;
        return body.equals("GET") ? api.get(path, all) : api.post(path, body, all);
    }

    /** An error as a coordinator sends it. With another content type, it would count as a proxy's page. */
    private static ResponseDefinitionBuilder problem(int status) {
        return aResponse()
                .withStatus(status)
                .withHeader("Content-Type", "application/problem+json")
                .withBody("{\"status\":" + status + ",\"detail\":\"From the leader\"}");
    }

    @Test
    void forwardsARequestToTheLeaderAndReturnsTheResponseUnchanged() {
        OTHER.stubFor(post("/v1/transactions")
                .willReturn(aResponse()
                        .withStatus(201)
                        .withHeader("Content-Type", "application/json")
                        .withHeader("Location", "/v1/transactions/x")
                        .withHeader("Assent-Leader", OTHER.baseUrl())
                        .withHeader("Assent-Index", "9")
                        .withBody("{\"id\":\"x\"}")));

        Api.Reply reply =
                send("/v1/transactions", "{'name':'a'}", "Idempotency-Key", "k").expect(201);

        assertThat(reply.response().body()).isEqualTo("{\"id\":\"x\"}");
        assertThat(reply.header("Location")).contains("/v1/transactions/x");
        assertThat(reply.header("Assent-Leader")).contains(OTHER.baseUrl());
        assertThat(reply.header("Assent-Index")).contains("9");
        OTHER.verify(
                1,
                postRequestedFor(urlEqualTo("/v1/transactions"))
                        .withHeader("Assent-Forwarded", equalTo("1"))
                        .withHeader("Authorization", equalTo(BEARER))
                        .withHeader("Idempotency-Key", equalTo("k"))
                        .withHeader("Content-Type", equalTo("application/json"))
                        .withRequestBody(equalTo("{\"name\":\"a\"}")));
        assertThat(group.requests()).isEmpty();
    }

    @Test
    void forwardsTheQueryStringAndReturnsTheLeadersErrorResponse() {
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions/" + id)).willReturn(problem(410)));

        Api.Reply reply = send("/v1/transactions/" + id + "?consistency=linearizable&minIndex=3", "GET")
                .expect(410);

        assertThat(reply.header("Content-Type")).contains("application/problem+json");
        OTHER.verify(getRequestedFor(urlEqualTo("/v1/transactions/" + id + "?consistency=linearizable&minIndex=3")));
    }

    @Test
    void neverForwardsAnAlreadyForwardedRequest() {
        OTHER.stubFor(any(anyUrl()).willReturn(aResponse().withStatus(200)));

        Api.Reply reply = send("/v1/transactions/" + id + "/commit", "{}", "Assent-Forwarded", "1")
                .expect(ProblemType.NO_QUORUM);

        assertThat(reply.header("Assent-Leader")).contains(OTHER.baseUrl());
        send("/v1/cluster", "GET", "Assent-Forwarded", "1").expect(200);
        send("/v1/cluster", "GET", "Assent-Forwarded", "1", "Assent-Caller", "anybody")
                .expect(200);
        send("/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'a'}]}", "Assent-Forwarded", "1")
                .expect(200);
        OTHER.verify(0, postRequestedFor(anyUrl()));
        OTHER.verify(0, getRequestedFor(anyUrl()));
    }

    @Test
    void rejectsAnInvalidRequestWithoutForwarding() {
        send("/v1/transactions", "{'timeout':'x'}").expect(ProblemType.INVALID_REQUEST);
        send("/v1/transactions/x/commit", "").expect(ProblemType.MALFORMED_ID);

        OTHER.verify(0, postRequestedFor(anyUrl()));
    }

    @Test
    void retriesWhenTheLeaderReturns503() {
        OTHER.stubFor(
                post(anyUrl()).inScenario("election").willReturn(problem(503)).willSetStateTo("won"));
        OTHER.stubFor(
                post(anyUrl()).inScenario("election").whenScenarioStateIs("won").willReturn(okJson("{}")));

        send("/v1/transactions/" + id + "/abort", "").expect(200);
    }

    @Test
    void returnsTheLeaders503WhenAllRetriesFail() {
        OTHER.stubFor(post(anyUrl()).willReturn(problem(503).withHeader("Retry-After", "7")));

        Api.Reply reply = send("/v1/transactions/" + id + "/abort", "").expect(503);

        assertThat(reply.header("Retry-After")).contains("7");
        assertThat(reply.text("/detail")).isEqualTo("From the leader");
    }

    @Test
    void returnsItsOwn503InsteadOfAProxysPage() {
        OTHER.stubFor(post(anyUrl())
                .willReturn(aResponse()
                        .withStatus(503)
                        .withHeader("Retry-After", "7")
                        .withBody("No healthy upstream")));

        send("/v1/transactions/" + id + "/abort", "").expect(ProblemType.NO_QUORUM);
    }

    @Test
    void handlesTheRequestLocallyAfterBecomingLeaderBetweenRetries() {
        OTHER.stubFor(post(anyUrl()).willReturn(aResponse().withFault(Fault.CONNECTION_RESET_BY_PEER)));
        group.respondWith(new LeaderResponse.Shown(FakeGroup.transaction(id, Transaction.State.ACTIVE, null), true));
        group.becomeLeaderWhen(() -> !OTHER.getAllServeEvents().isEmpty());

        send("/v1/transactions", "").expect(201);
        OTHER.verify(postRequestedFor(urlEqualTo("/v1/transactions")));
    }

    @Test
    void followerReturnsALoggedAbortAndNeedsTheLeaderOnlyForTheReason() {
        group.apply(new LogRecord.Aborted(id), FakeGroup.TERM);
        OTHER.stubFor(get(anyUrl()).willReturn(aResponse().withFault(Fault.EMPTY_RESPONSE)));
        assertThat(send("/v1/transactions/" + id, "GET").expect(200).text("/outcome"))
                .isEqualTo("ABORTED");

        OTHER.stubFor(get(anyUrl()).willReturn(okJson("{\"reason\":{\"code\":\"VOTE_NO\"}}")));
        assertThat(send("/v1/transactions/" + id, "GET").expect(200).text("/reason/code"))
                .isEqualTo("VOTE_NO");
    }

    @Test
    void lookupForwardsOnlyBranchesWithoutALocallyKnownOutcome() {
        TransactionId proven = group.issue();
        group.apply(new LogRecord.Aborted(proven), FakeGroup.TERM);
        String answer = "{\"outcomes\":[{\"transaction\":\"" + id
                + "\",\"branch\":\"a\",\"outcome\":\"COMMITTED\"}],\"horizons\":[]}";
        OTHER.stubFor(post("/v1/outcomes/lookup").willReturn(okJson(answer)));

        Api.Reply reply = send(
                        "/v1/outcomes/lookup",
                        "{'branches':[{'transaction':'" + proven + "','branch':'a'},{'transaction':'" + id
                                + "','branch':'a'}]}")
                .expect(200);

        assertThat(reply.text("/outcomes/0/outcome")).isEqualTo("ABORTED");
        assertThat(reply.text("/outcomes/1/outcome")).isEqualTo("COMMITTED");
        OTHER.verify(postRequestedFor(urlEqualTo("/v1/outcomes/lookup"))
                .withHeader("Assent-Forwarded", equalTo("1"))
                .withRequestBody(equalTo("{\"branches\":[{\"transaction\":\"" + id + "\",\"branch\":\"a\"}]}")));
    }

    @ParameterizedTest
    @CsvSource({"200, EXPIRED, EXPIRED", "200, PENDING, COMMITTED", "503, EXPIRED, COMMITTED"})
    void lookupOfAnUnacknowledgedCommitPrefersTheLeadersOutcome_L17(int status, String atLeader, String expected) {
        Member member = Member.of("a", "http://127.0.0.1:1").withVote(Vote.YES);
        group.apply(new LogRecord.Decided(id, List.of(member), 1), FakeGroup.TERM);
        String answer = "{\"outcomes\":[{\"transaction\":\"%s\",\"branch\":\"a\",\"outcome\":\"%s\"}],\"horizons\":[]}";
        OTHER.stubFor(post("/v1/outcomes/lookup")
                .willReturn(okJson(answer.formatted(id, atLeader)).withStatus(status)));

        Api.Reply reply = send("/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'a'}]}");

        assertThat(reply.expect(200).text("/outcomes/0/outcome")).isEqualTo(expected);
    }

    @Test
    void searchExplainsThatANodeHasRejectedAFilter() {
        OTHER.stubFor(get(anyUrl()).willReturn(problem(400)));

        assertThat(send("/v1/transactions?id=abcd", "GET").expect(200).text("/missing/0/reason"))
                .contains("its release lacks a filter");
    }

    @Test
    void lookupIgnoresALeaderResponseForADifferentTransaction() {
        OTHER.stubFor(post("/v1/outcomes/lookup")
                .willReturn(okJson("{\"outcomes\":[{\"transaction\":\"t\",\"branch\":\"a\",\"outcome\":\"COMMITTED\"}],"
                        + "\"horizons\":[]}")));

        Api.Reply reply = send("/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'a'}]}");

        assertThat(reply.expect(200).text("/outcomes/0/outcome")).isEqualTo("PENDING");
    }

    @Test
    void returns503WithTheCauseIfTheLeaderRejectsAnAcceptedCredential() {
        OTHER.stubFor(post("/v1/transactions").willReturn(okJson("{}").withStatus(401)));
        OTHER.stubFor(get("/v1/cluster/measurements").willReturn(okJson("{}").withStatus(401)));

        assertThat(send("/v1/transactions", "{}").expect(503).text("/detail"))
                .contains(OTHER.baseUrl() + " rejects a credential");
        assertThat(send("/v1/cluster/measurements", "GET")
                        .expect(200)
                        .body()
                        .at("/missing/0")
                        .toString())
                .contains(MissingNodeView.REJECTS_CREDENTIALS);
    }

    @Test
    void clusterStatusMergesTheViewsOfAllNodes() {
        OTHER.stubFor(get("/v1/cluster")
                .willReturn(okJson("{\"nodes\":[{\"id\":\"n1\",\"url\":\"x\",\"state\":\"UNKNOWN\",\"version\":null},"
                        + "{\"id\":\"n2\",\"url\":\"y\",\"state\":\"UP\",\"version\":\"9.9\",\"later\":1}],"
                        + "\"groups\":[{\"id\":0,\"incarnation\":null,\"leader\":\"n2\",\"term\":8,\"replicas\":["
                        + "{\"node\":\"n1\",\"role\":\"UNKNOWN\",\"lastIndex\":40,\"lag\":2}]}],"
                        + "\"handedOverVotes\":\"accept\"}")));

        Api.Reply reply = send("/v1/cluster", "GET").expect(200);

        assertThat(reply.text("/nodes/0/url")).isEqualTo("http://127.0.0.1:1");
        assertThat(reply.text("/nodes/0/state")).isEqualTo("UP");
        assertThat(reply.text("/nodes/1/state")).isEqualTo("UP");
        assertThat(reply.text("/nodes/1/version")).isEqualTo("9.9");
        assertThat(reply.text("/groups/0/leader")).isEqualTo("n2");
        assertThat(reply.body().at("/groups/0/term").asLong()).isEqualTo(8);
        assertThat(reply.text("/groups/0/incarnation")).isEqualTo(id.incarnationText());
        assertThat(reply.text("/groups/0/replicas/0/role")).isEqualTo("FOLLOWER");
        assertThat(reply.body().at("/groups/0/replicas/0/lag").asLong()).isEqualTo(2);
        assertThat(reply.text("/handedOverVotes")).isEqualTo("accept");
        OTHER.verify(getRequestedFor(urlEqualTo("/v1/cluster"))
                .withHeader("Assent-Forwarded", equalTo("1"))
                .withHeader("Authorization", equalTo(BEARER)));
    }

    @Test
    void searchIncludesTransactionsLedByAnotherNode() {
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions"))
                .willReturn(okJson("{\"leads\":[0],\"found\":{\"more\":true,\"transactions\":[{\"id\":\"" + id
                        + "\",\"state\":\"ACTIVE\",\"group\":0,\"term\":7,"
                        + "\"createdAt\":\"2026-01-31T12:00:00.123Z\",\"later\":1}]},"
                        + "\"copied\":{\"more\":false,\"transactions\":[]},"
                        + "\"past\":{\"more\":false,\"cutOff\":false,\"transactions\":[]}}")));

        Api.Reply reply = send("/v1/transactions?state=ACTIVE&limit=1", "GET").expect(200);

        assertThat(reply.text("/transactions/0/id")).isEqualTo(id.toString());
        assertThat(reply.text("/next")).isEqualTo("1769860800123-" + id);
        assertThat(reply.body().path("missing")).isEmpty();
        OTHER.verify(getRequestedFor(urlEqualTo("/v1/transactions?state=ACTIVE&limit=1"))
                .withHeader("Assent-Forwarded", equalTo("1"))
                .withHeader("Authorization", equalTo(BEARER)));
    }

    @Test
    void timelineIncludesEventsRecordedByTheRemoteLeader() {
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions/" + id + "/events"))
                .willReturn(okJson("{\"status\":\"PENDING\",\"complete\":true,\"events\":[{\"later\":1,"
                        + "\"at\":\"2026-01-31T12:00:00.000Z\",\"node\":\"n2\",\"type\":\"BEGUN\"}]}")));

        assertThat(send("/v1/transactions/" + id + "/events", "GET")
                        .expect(200)
                        .response()
                        .body())
                .isEqualTo("{\"events\":[{\"at\":\"2026-01-31T12:00:00.000Z\",\"node\":\"n2\",\"type\":\"BEGUN\"}],"
                        + "\"complete\":true}");
    }

    @Test
    void csvSearchDoesNotForwardTheAcceptHeader() {
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions"))
                .withHeader("Accept", containing("csv"))
                .willReturn(aResponse().withStatus(406)));
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions"))
                .withHeader("Accept", absent())
                .willReturn(okJson("{\"leads\":[0],\"found\":{\"more\":false,\"transactions\":[]},"
                        + "\"copied\":{\"more\":false,\"transactions\":[]},"
                        + "\"past\":{\"more\":false,\"cutOff\":false,\"transactions\":[]}}")));

        assertThat(send("/v1/transactions", "GET", "Accept", "text/csv")
                        .expect(200)
                        .response()
                        .body()
                        .lines())
                .hasSize(1);
    }

    @Test
    void listsNodesThatFailOrTimeOutAsMissing() {
        OTHER.stubFor(get(anyUrl()).willReturn(aResponse().withStatus(404)));
        for (String path : new String[] {"/v1/transactions", "/v1/participants", "/v1/activity"}) {
            Api.Reply reply = send(path, "GET").expect(200);

            assertThat(reply.text("/missing/0/node")).isEqualTo("n2");
            assertThat(reply.text("/missing/0/reason")).isEqualTo("The node responded with status 404.");
        }

        OTHER.stubFor(get(anyUrl()).willReturn(okJson("{}").withFixedDelay(10_000)));
        timeoutExtender.setEnabled(false);
        assertThat(send("/v1/transactions", "GET").expect(200).text("/missing/0/reason"))
                .isEqualTo("The node did not respond within 2.0 s.");
    }

    @Test
    void requiresTheSecretExceptForHealthProbesAndTheOpenApiDocument() {
        for (String header : new String[] {"", "Bearer x", "Basic " + SECRET, "Bearer " + SECRET + "0", SECRET}) {
            String[] headers = header.isEmpty() ? new String[0] : new String[] {"Authorization", header};
            Api.Reply reply = api.post("/v1/transactions", "", headers).expect(ProblemType.UNAUTHENTICATED);
            assertThat(reply.header("WWW-Authenticate")).contains("Bearer");
            assertThat(reply.response().body()).doesNotContain(SECRET);
        }
        api.get("/v1/cluster").expect(ProblemType.UNAUTHENTICATED);
        api.get("/v1/acceptor").expect(ProblemType.UNAUTHENTICATED);
        api.post("/v1/acceptor/votes", "{}").expect(ProblemType.UNAUTHENTICATED);
        api.post("/v1/acceptor/reports", "{}").expect(ProblemType.UNAUTHENTICATED);
        api.get("/actuator/health/cluster").expect(ProblemType.UNAUTHENTICATED);
        api.get("/actuator/prometheus").expect(ProblemType.UNAUTHENTICATED);
        api.get("/v3/api-docs/../../v1/cluster").expect(ProblemType.UNAUTHENTICATED);
        api.get("/actuator/health/liveness").expect(200);
        api.get("/actuator/health/readiness").expect(200);
        api.get("/v3/api-docs").expect(200);
        send("/actuator/health/cluster", "GET").expect(200);
    }

    @Test
    void anIncompleteHistorySearchNamesATimeoutOrAnUnreadableFileAsTheCause() {
        String none = "{\"more\":false,\"transactions\":[]}";
        OTHER.stubFor(get(urlPathEqualTo("/v1/transactions"))
                .willReturn(okJson("{\"leads\":[0],\"found\":" + none + ",\"copied\":" + none
                        + ",\"past\":{\"more\":false,\"transactions\":[],\"cutOff\":true}}")));

        assertThat(send("/v1/transactions", "GET").expect(200).text("/missing/0/reason"))
                .contains("timed out", "Narrow the search", "could not be read", "check the history file");
    }

    @Test
    void forwardsWaitReportsAndQueriesToTheLeader() {
        OTHER.stubFor(post("/v1/waits").willReturn(okJson("{\"victims\":[{\"cycle\":\"remote\"}]}")));
        OTHER.stubFor(get("/v1/waits").willReturn(okJson("{\"total\":17}")));

        assertThat(send("/v1/waits", WaitReports.report("a")).expect(200).text("/victims/0/cycle"))
                .isEqualTo("remote");
        assertThat(send("/v1/waits", "GET").expect(200).text("/total")).isEqualTo("17");
    }

    @Test
    void forwardsTheAcknowledgementsOfABatch() {
        OTHER.stubFor(post("/v1/batch").willReturn(aResponse().withStatus(200)));
        String body = "{'requests':[],'acknowledgements':[{'transaction':'" + id + "','participant':'a'}]}";

        send("/v1/batch", body).expect(200);

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(OTHER.getAllServeEvents())
                        .extracting(event -> event.getRequest().getBodyAsString())
                        .contains(body.replace('\'', '"')));
    }

    @Test
    void passesOnTheLeadersRefusalOfAPause() {
        OTHER.stubFor(post("/v1/cluster/pause")
                .willReturn(aResponse()
                        .withStatus(409)
                        .withHeader("Content-Type", "application/problem+json")
                        .withBody("{\"type\":\"" + ProblemType.PAUSE_REFUSED.urn()
                                + "\",\"detail\":\"Too many readers are waiting. Retry later.\"}")));

        assertThat(send("/v1/pauses", "").expect(ProblemType.PAUSE_REFUSED).text("/detail"))
                .isEqualTo("Too many readers are waiting. Retry later.");
    }
}
