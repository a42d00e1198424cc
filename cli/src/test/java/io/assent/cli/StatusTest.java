package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ActionsView;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.ClusterView.FailedConnection;
import io.assent.protocol.api.ClusterView.Failover;
import io.assent.protocol.api.ContradictionsView;
import io.assent.protocol.api.MeasurementsView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.ParticipantsView;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the table and the verdict of {@code assent status} against a scripted node. */
class StatusTest {

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    @Test
    void showsADeadNodeAndNoLeaderAlthoughTheLayoutIsSettled() {
        roles("UNKNOWN", "FOLLOWER", "UNKNOWN");
        node.respond(Responses.LAYOUT, 200, Responses.layout("ACTIVE"));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .containsPattern("n1 +DOWN +- +ACTIVE +1 +0")
                .containsPattern("0 +- +1 +1/3")
                .contains("Group 0 has no quorum")
                .doesNotContain("assent remove");
    }

    @Test
    void attributesTheSkewToTheQueriedNodeIfTheOthersAgree() {
        roles("LEADER", "FOLLOWER", "FOLLOWER");
        node.respond(
                Responses.MEASUREMENTS,
                200,
                Responses.measurements(
                        Responses.measured("n1", 0, 0, 0),
                        Responses.measured("n2", -60_000, 1, 0),
                        Responses.measured("n3", -60_000, 1, 0)));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .contains("Node n1 has a clock skew of 1m")
                .doesNotContain("Node n2", "Node n3");
    }

    @Test
    void doesNotMistakeASlowResponseForSkew() {
        roles("LEADER", "FOLLOWER");
        node.respond(
                Responses.MEASUREMENTS,
                200,
                Responses.measurements(Responses.measured("n1", 0, 0, 0), Responses.measured("n2", 900, 900, 0)));

        node.run("status --max-skew=100ms").expect(ExitCode.OK);
    }

    @Test
    void reportsLagOnAReleaseWithoutLayoutAndMeasurements() {
        roles("LEADER", "FOLLOWER");

        assertThat(node.run("-o json status").expect(ExitCode.OK).json("/healthy"))
                .isEqualTo("true");
        assertThat(node.run("status --max-lag=6 -o json")
                        .expect(ExitCode.DEGRADED)
                        .json("/problems/0"))
                .contains("n2 lags by 7");
    }

    @Test
    void isUnhealthyIfANodeIsNotReady() {
        roles("LEADER", "FOLLOWER");
        node.respond(
                Responses.MEASUREMENTS,
                200,
                Responses.measurements(
                        Responses.measured("n1", 0, 0, 0),
                        new MeasurementsView.Node("n2", 0, 0, 0, 1, List.of(), false)));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .containsPattern("n1 +UP +yes")
                .containsPattern("n2 +UP +no")
                .contains("Node n2 is not ready");
    }

    @Test
    void doesNotMistakeALeaderThatRejectsTheCredentialsForADeadNode() {
        roles("UNKNOWN", "FOLLOWER", "FOLLOWER");
        MissingNodeView leader = new MissingNodeView("n1", MissingNodeView.REJECTS_CREDENTIALS);
        node.respond(Responses.MEASUREMENTS, 200, new MeasurementsView(List.of(), List.of(leader)));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .contains("Node n1 rejects the credentials")
                .doesNotContain("no leader", "--force");
    }

    @Test
    void isUnhealthyIfAnEndpointBelongsToAnotherClusterOrRejectsTheCredentials() {
        try (ScriptedNode other = new ScriptedNode()) {
            String both = other.url() + "," + node.url();
            node.respond(Responses.CLUSTER, 200, clusterOf("a"));
            other.respond(Responses.CLUSTER, 200, clusterOf("a"));
            Run.at(both, "status").expect(ExitCode.OK);

            other.respond(Responses.CLUSTER, 200, clusterOf("b"));
            assertThat(Run.at(both, "status").expect(ExitCode.DEGRADED).out()).contains("different clusters");

            other.respond(Responses.CLUSTER, 401, Map.of());
            assertThat(Run.at(both, "status").expect(ExitCode.DEGRADED).out()).contains(other.url() + " rejects");
        }
    }

    @Test
    void namesStuckTransactionsAndSagasWithoutChangingTheExitCode() {
        node.respond(Responses.CLUSTER, 200, clusterOf("a"));
        Map<String, Object> stuck = Map.of(
                "group",
                0,
                "term",
                1,
                "branches",
                List.of(),
                "heuristics",
                List.of(),
                "attention",
                Map.of("code", "WAITS_FOR_ACK", "branch", "bank-b"));
        node.respond(
                "GET /v1/transactions?attention=ANY&limit=500",
                200,
                Map.of("transactions", List.of(stuck, stuck), "missing", List.of()));
        node.respond(
                "GET /v1/sagas?attention=ANY&limit=500",
                200,
                Map.of(
                        "sagas",
                        List.of(Map.of("attention", "STUCK", "group", 0, "stepCount", 1)),
                        "missingGroups",
                        List.of()));

        assertThat(node.run("status").expect(ExitCode.OK).out())
                .contains("2 transactions need attention: WAITS_FOR_ACK at bank-b", "1 saga needs attention: STUCK")
                .doesNotContain("healthy");
        assertThat(node.run("status -o json").json("/attention/1")).contains("assent sagas list --attention");
    }

    @Test
    void namesTheContradictionsOfNodesEvenWithoutALeader() {
        roles("UNKNOWN", "FOLLOWER");
        node.respond(
                "GET /v1/cluster/contradictions",
                200,
                new ContradictionsView(List.of(
                        new ContradictionsView.Entry("n1", "2026-03-14T09:26:53.589Z", null, "The node has stopped."),
                        new ContradictionsView.Entry("n2", "2026-03-14T09:26:51.589Z", "t7", "Two outcomes."))));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .contains(
                        "n1 has met a contradiction. The node has stopped.",
                        "n2 has met a contradiction in transaction t7. Two outcomes.");
    }

    @Test
    void namesTheProblemsOfServicesWithAndWithoutALeader() {
        var problem = new ParticipantsView.Problem(
                "CAUSES_ABORTS", "bank-b", "bank-b makes transactions abort", "9 aborted.", "Start it.");
        node.respond("GET /v1/participants", 200, new ParticipantsView(List.of(), List.of(), List.of(problem)));
        String line = "bank-b makes transactions abort. 9 aborted. Start it.";

        roles("LEADER", "FOLLOWER", "FOLLOWER");
        assertThat(node.run("status").expect(ExitCode.OK).out()).contains(line).doesNotContain("healthy");

        roles("UNKNOWN", "FOLLOWER", "FOLLOWER");
        assertThat(node.run("status").expect(ExitCode.DEGRADED).out()).contains("has no leader", line);
    }

    @Test
    void acceptsTheParticipantsOfAnEarlierReleaseAndNamesARunningNodeWhoseDataIsMissing() {
        roles("LEADER", "FOLLOWER");
        node.respond("GET /v1/participants", 200, Map.of("participants", List.of(), "missing", List.of()));
        assertThat(node.run("status").expect(ExitCode.OK).out()).contains("The cluster is healthy.");

        List<MissingNodeView> missing = List.of(new MissingNodeView("n2", "It is busy."));
        node.respond("GET /v1/participants", 200, new ParticipantsView(List.of(), missing, List.of()));
        assertThat(node.run("status").expect(ExitCode.OK).out())
                .contains("The services could not be checked at n2. It is busy.")
                .doesNotContain("healthy");
    }

    @Test
    void countsTheActionsThatDoNotComplete() {
        roles("LEADER");
        node.respond(
                "GET /v1/actions", 200, new ActionsView(List.of(new ActionsView.Report("shop", 0, 2, 1, List.of()))));

        assertThat(node.run("status").expect(ExitCode.OK).out())
                .contains("2 actions could not be confirmed or cancelled at shop.")
                .doesNotContain("healthy");
    }

    @Test
    void saysSoIfTheTransactionsCannotBeChecked() {
        roles("LEADER");
        node.respond("GET /v1/transactions?attention=ANY&limit=500", 403, Map.of());

        assertThat(node.run("status").expect(ExitCode.OK).out())
                .contains("Transactions could not be checked")
                .doesNotContain("healthy");
    }

    @Test
    void isUnhealthyAndNamesThePairIfAGroupCouldNotElectASuccessor() {
        failover(new Failover(Failover.BLOCKED, List.of(new FailedConnection("n2", "n3", "TLS", "It has expired"))));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .containsPattern("(?m)3/3 .* no$")
                .contains("Group 0 could not elect a successor")
                .contains("Node n2 cannot open Raft connections to n3. It has expired. Check the certificates");
    }

    @Test
    void isHealthyIfFailoverIsUnknownOrOnlyLacksReplicas() {
        Map.of(Failover.POSSIBLE, "yes", Failover.UNKNOWN, "-", Failover.TOO_FEW_REPLICAS, "no")
                .forEach((state, cell) -> {
                    failover(new Failover(state, List.of()));

                    assertThat(node.run("status").expect(ExitCode.OK).out())
                            .containsPattern("(?m)3/3 .* " + cell + "$");
                });
    }

    @Test
    void isUnhealthyIfALeaderCommitsNothing() {
        ClusterView view = Responses.cluster(node.url(), "LEADER", "FOLLOWER", "FOLLOWER");
        var stalled =
                new ClusterView.Group(0, null, "n1", 1, view.groups().getFirst().replicas(), 1, null, false);
        node.respond(Responses.CLUSTER, 200, new ClusterView(view.nodes(), List.of(stalled), "accept"));

        assertThat(node.run("status").expect(ExitCode.DEGRADED).out())
                .contains("Group 0 has a leader, but commits nothing");
    }

    private void failover(Failover failover) {
        ClusterView view = Responses.cluster(node.url(), "LEADER", "FOLLOWER", "FOLLOWER");
        node.respond(
                Responses.CLUSTER,
                200,
                new ClusterView(view.nodes(), List.of(view.groups().getFirst().withFailover(failover)), "accept"));
    }

    private ClusterView clusterOf(String incarnation) {
        ClusterView view = Responses.cluster(node.url(), "LEADER");
        ClusterView.Group group = new ClusterView.Group(
                0, incarnation, "n1", 1, view.groups().getFirst().replicas());
        return new ClusterView(view.nodes(), List.of(group), "accept");
    }

    private void roles(String... roles) {
        node.respond(Responses.CLUSTER, 200, Responses.cluster(node.url(), roles));
    }
}
