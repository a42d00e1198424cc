package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Observer;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.springframework.boot.micrometer.metrics.test.autoconfigure.AutoConfigureMetrics;

/** Tests the routes for health, metrics, cluster status and the OpenAPI document. */
@SystemTest
@ApiTest
@AutoConfigureMetrics
class OperationsTest {

    private final FakeGroup group;
    private final Observer metrics;
    private final Api api;

    OperationsTest(FakeGroup group, Observer metrics, Api api) {
        this.group = group;
        this.metrics = metrics;
        this.api = api;
    }

    @Test
    void readinessRequiresACaughtUpLogButNoLeader() {
        group.log().startReplay();
        api.get("/actuator/health/readiness").expect(503);
        api.get("/actuator/health/liveness").expect(200);

        group.reset();
        group.loseLeader();
        api.get("/actuator/health/readiness").expect(200);
    }

    @Test
    void clusterHealthNamesTheLeaderAndIsDownWithoutALeader() {
        Api.Reply reply = api.get("/actuator/health/cluster").expect(200);
        assertThat(reply.text("/components/groups/components/group-0/details/leader"))
                .isEqualTo("n1");

        group.loseLeader();
        assertThat(api.get("/actuator/health/cluster").expect(503).text("/status"))
                .isEqualTo("DOWN");
    }

    @Test
    void groupWhoseLeaderCommitsNothingIsReportedAsUnhealthy() {
        awaitCommitsInClusterView("true");

        group.log().stall();

        awaitCommitsInClusterView("false");
        assertThat(api.get("/actuator/health/cluster")
                        .expect(503)
                        .text("/components/groups/components/group-0/details/commits"))
                .isEqualTo("false");
    }

    /** The view is cached for a second. */
    private void awaitCommitsInClusterView(String expected) {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> api.get("/v1/cluster").expect(200).text("/groups/0/commits"), expected::equals);
    }

    @Test
    void healthAndReadinessResponsesOmitComponentDetails() {
        assertThat(api.get("/actuator/health/readiness").expect(200).response().body())
                .isEqualTo("{\"status\":\"UP\"}");
        assertThat(api.get("/actuator/health").expect(200).response().body()).doesNotContain("leader");
    }

    @Test
    void exportsPrometheusMetricsUnderTheirReleasedNames() {
        TransactionId id = group.issue();
        Member member = Member.of("a", "http://127.0.0.1:1").withVote(Vote.YES);
        group.apply(new LogRecord.Decided(id, List.of(member), 1), FakeGroup.TERM);
        metrics.ended(FakeGroup.transaction(
                id, Transaction.State.ABORTED, Outcome.ABORTED, AbortReason.of(AbortReason.Code.TIMEOUT), List.of()));
        metrics.left(Phase.PREPARING, 1_000_000);

        String scraped = api.get("/actuator/prometheus").expect(200).response().body();

        assertThat(scraped)
                .contains(
                        "assent_transactions_total{outcome=\"aborted\",protocol=\"two_phase\",reason=\"timeout\"} 1.0")
                .contains("assent_phase_seconds_bucket{phase=\"preparing\"")
                .contains("assent_branches_pending{group=\"0\"} 1.0")
                .contains("assent_indoubt_age_seconds{group=\"0\"}");
    }

    @Test
    void followerReportsZeroPendingBranches() {
        Member member = Member.of("a", "http://127.0.0.1:1").withVote(Vote.YES);
        group.apply(new LogRecord.Decided(group.issue(), List.of(member), 1), FakeGroup.TERM);
        group.followLeader("n2");

        assertThat(api.get("/actuator/prometheus").expect(200).response().body())
                .contains("assent_branches_pending{group=\"0\"} 0.0");
    }

    @Test
    void clusterStatusShowsASingleNodeAsUpAndLeading() {
        Api.Reply reply = api.get("/v1/cluster").expect(200);

        assertThat(reply.text("/nodes/0/id")).isEqualTo("n1");
        assertThat(reply.text("/nodes/0/url")).isEqualTo(api.url());
        assertThat(reply.text("/nodes/0/state")).isEqualTo("UP");
        assertThat(reply.text("/groups/0/leader")).isEqualTo("n1");
        assertThat(reply.text("/groups/0/incarnation")).isEqualTo(group.issue().incarnationText());
        assertThat(reply.text("/groups/0/replicas/0/role")).isEqualTo("LEADER");
    }

    @Test
    void returnsThePublicKeyOfEachNode() {
        Api.Reply reply = api.get("/v1/keys").expect(200);

        assertThat(reply.text("/keys/0/node")).isEqualTo("n1");
        assertThat(reply.text("/keys/0/id")).matches("[0-9a-f]{16}");
        assertThat(reply.text("/keys/0/publicKey")).startsWith("MCowBQYDK2VwAyEA");
        assertThat(reply.body().path("missing")).isEmpty();
    }

    @Test
    void slotTableAssignsAllSlotsToTheOnlyGroup() {
        assertThat(api.get("/v1/cluster/slots").expect(200).response().body())
                .isEqualTo("{\"version\":1,\"slots\":[{\"from\":0,\"to\":16383,\"group\":0}]}");
    }

    @Test
    void openApiDocumentListsEveryPublicPathWithItsErrorResponses() {
        Api.Reply reply = api.get("/v3/api-docs").expect(200);

        assertThat(reply.body().path("paths").propertyNames())
                .containsExactlyInAnyOrder(
                        "/v1/transactions",
                        "/v1/transactions/{id}",
                        "/v1/transactions/{id}/events",
                        "/v1/events",
                        "/v1/transactions/{id}/branches",
                        "/v1/transactions/{id}/commit",
                        "/v1/transactions/{id}/abort",
                        "/v1/transactions/{id}/resolution",
                        "/v1/transactions/{id}/heuristics",
                        "/v1/transactions/{id}/late-commits",
                        "/v1/sagas",
                        "/v1/sagas/{id}",
                        "/v1/sagas/{id}/cancel",
                        "/v1/sagas/{id}/close",
                        "/v1/sagas/{id}/release",
                        "/v1/sagas/{id}/retry",
                        "/v1/sagas/{id}/settle",
                        "/v1/pauses",
                        "/v1/pauses/{id}",
                        "/v1/leases",
                        "/v1/leases/release",
                        "/v1/batch",
                        "/v1/outcomes/lookup",
                        "/v1/waits",
                        "/v1/actions",
                        "/v1/resumptions",
                        "/v1/participants",
                        "/v1/caller",
                        "/v1/activity",
                        "/v1/cluster",
                        "/v1/cluster/contradictions",
                        "/v1/cluster/slots",
                        "/v1/cluster/layout",
                        "/v1/cluster/measurements",
                        "/v1/cluster/plan",
                        "/v1/cluster/nodes",
                        "/v1/cluster/nodes/{id}",
                        "/v1/cluster/nodes/{id}/drain",
                        "/v1/keys",
                        "/v1/cluster/groups/{group}/snapshot",
                        "/v1/cluster/groups/{group}/leader",
                        "/v1/cluster/groups/{group}/commits",
                        "/v1/acceptor/votes");
        assertThat(StreamSupport.stream(reply.body().path("paths").spliterator(), false))
                .allSatisfy(path -> assertThat(path.toString()).contains("ProblemView"));
        assertThat(reply.body()
                        .at("/components/schemas/CommitRequest/properties")
                        .propertyNames())
                .containsExactlyInAnyOrder("branches", "await", "wait");
    }
}
