package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.state.ClusterVersion;
import io.assent.system.FailoverDrill;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Operates coordinator processes with the tool's jar: resolves a branch, settles a saga, changes the cluster, replaces
 * a dead node, and restores the backup of the last survivor. Node n1, which starts without a replica, is the only
 * endpoint.
 */
@FullTierTest
class OperatorToolIT {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String SECRET_ARGUMENT = "--assent.security.secret=" + SECRET;
    private static final int OK = 0;
    private static final int DEGRADED = 3;
    private static final int REJECTED = 6;
    private static final int PENDING = 7;

    private final List<Server> nodes = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private URI endpoint;

    @Test
    void operatorChangesRepairsAndRestoresACluster() throws IOException {
        Files.writeString(directory.resolve("secret"), SECRET + "\n");
        try (ServerGroup servers = new ServerGroup(directory)) {
            startCluster(servers);
            String id = commitWithALostParticipant();
            resolveBranch(id);
            cancelAndSettleASaga();
            assertThat(assent(OK, "backup create first")).contains("groups=1");
            changeCluster();
            Polling.until(
                    "a program runs in a pause of both groups",
                    Timeouts.CONDITION,
                    () -> run("pause --limit 5s -- echo total=200").output().contains("total=200"));
            replaceDeadNode();
            restoreFromSurvivor(servers);

            assertThat(assent(OK, "transactions show --local " + id)).containsPattern("Outcome +COMMITTED");
            FailoverDrill.run(nodes, SECRET);
        }
    }

    private void startCluster(ServerGroup servers) {
        List<String> settings = List.of(
                SECRET_ARGUMENT, "--assent.lra.url=http://127.0.0.1:0/lra-coordinator", "--assent.lra.anonymous=true");
        nodes.addAll(servers.startCluster(List.of("n1", "n2", "n3", "n4"), program(), settings));
        endpoint = nodes.getFirst().url();
        assent(OK, "raise-version " + ClusterVersion.LATEST);
        assertThat(assent(OK, "status"))
                .containsPattern("n1 +UP +(yes|-) +ACTIVE +0")
                .contains("is healthy");
    }

    private void resolveBranch(String id) {
        assertThat(assent(OK, "transactions list --participant lost")).contains(id);
        assent(OK, "transactions resolve --branch lost --outcome COMMITTED --by anna --reason booked " + id);
        assertThat(assent(OK, "transactions show " + id)).containsPattern("State +COMMITTED");
    }

    /** The step's link leads to a route that does not exist, so its compensation never succeeds. */
    private void cancelAndSettleASaga() throws IOException {
        String saga = PlainHttp.post(endpoint + "/lra-coordinator/start?ClientID=trip", "")
                .headers()
                .firstValue("Location")
                .orElseThrow();
        assertThat(PlainHttp.send("PUT", saga, "<" + endpoint + "/lost>; rel=compensate")
                        .statusCode())
                .isEqualTo(200);

        assertThat(assent(PENDING, "sagas cancel --by anna --reason lost " + saga))
                .containsPattern("/lost +COMPENSATING +COMPENSATE");
        assertThat(assent(OK, "sagas list --phase ENDING")).containsPattern("CANCELLING .* trip");
        assertThat(assent(OK, "sagas settle --step 1 --reason refunded " + saga))
                .containsPattern("State +CANCELLED");
    }

    private void changeCluster() {
        assertThat(assent(OK, "transfer-leader n2")).contains("n2 leads group 0");
        assertThat(assent(OK, "drain n4 --dry-run"))
                .containsPattern("Copy group 0 to node n1 +[\\d.]+ .iB\\RRemove group 0 from node n4");
        assertThat(assent(OK, "resize --groups 2 --dry-run")).contains("Move 8192 slots from group 0 to group 1");
        assertThat(assent(OK, "status -o json")).contains("\"epoch\" : 0");

        assertThat(assent(OK, "drain n4")).contains("n4 is DRAINED");
        assent(OK, "resize --groups 2");
        assent(OK, "drain n4 --cancel");
    }

    private void replaceDeadNode() {
        nodes.get(2).kill();
        Polling.until(
                "the groups have leaders without n3",
                Timeouts.CONDITION,
                () -> run("remove n3 --force --dry-run").succeeded());

        assertThat(assent(DEGRADED, "status")).containsPattern("n3 +DOWN");
        assertThat(assent(REJECTED, "remove n3")).contains("add --force");
        assertThat(assent(OK, "remove n3 --force")).contains("n3 is removed");
    }

    private void restoreFromSurvivor(ServerGroup servers) {
        nodes.subList(1, 4).forEach(Server::kill);
        assertThat(assent(DEGRADED, "backup create --allow-local last")).contains("No leader has confirmed");
        assertThat(assent(DEGRADED, "status")).contains("Group 1 has no quorum");
        nodes.getFirst().kill();
        assertThat(assent(DEGRADED, "backup verify last")).contains("is intact", "groups=2");

        List<Node> listed = Stream.of("r1", "r2", "r3")
                .map(id -> new Node(id, Ports.freeUrl()))
                .toList();
        endpoint = listed.getFirst().url();
        nodes.clear();
        for (Node node : listed) {
            List<String> arguments = new ArrayList<>(Coordinators.listing(listed));
            arguments.addAll(List.of("--assent.cluster.groups=2", SECRET_ARGUMENT));
            arguments.add(
                    nodes.isEmpty()
                            ? "--assent.cluster.restore=" + directory.resolve("last")
                            : "--assent.cluster.join=" + endpoint);
            nodes.add(servers.start(node.id(), node.url(), program(), node.arguments(directory, arguments)));
        }
        nodes.forEach(node -> node.awaitReady(Timeouts.CONDITION, node::reportsReady));
    }

    private static List<String> program() {
        return Timeouts.withSlowElections(TestJars.coordinator().program());
    }

    /** Commits with a handed-over vote for an endpoint that never acknowledges. */
    private String commitWithALostParticipant() throws IOException {
        String id = post("", "{'timeout':'2m'}").path("id").asString();
        String branch = "{'participant':'lost','vote':'YES','endpoint':'" + endpoint + "/lost'}";
        JsonNode result = post("/" + id + "/commit", "{'await':'DECISION','wait':'60s','branches':[" + branch + "]}");
        assertThat(result.path("outcome").asString()).as("%s", result).isEqualTo("COMMITTED");
        return id;
    }

    private JsonNode post(String path, String body) throws IOException {
        String url = endpoint + "/v1/transactions" + path;
        return JsonMapper.shared()
                .readTree(PlainHttp.post(url, body.replace('\'', '"'), "Authorization", "Bearer " + SECRET)
                        .body());
    }

    /** Repeats a command while a stalled node appears not to respond, and checks its exit code. */
    private String assent(int expected, String command) {
        Command.Result result = Polling.untilPresent(
                "the nodes respond to: assent " + command,
                Timeouts.CONDITION,
                () -> Optional.of(run(command))
                        .filter(run -> run.status() == expected
                                || !run.output()
                                        .matches("(?s).*(not respond|not ready|no running replica|with 503).*")));
        assertThat(result.status())
                .as("assent %s in %s:%n%s", command, directory, result.output())
                .isEqualTo(expected);
        return result.output();
    }

    private Command.Result run(String command) {
        return Command.of(Jvm.command(
                        Jvm.jar(TestJars.TOOL), List.of((command + " --request-timeout=60s").split(" ", -1))))
                .in(directory)
                .timeout(Timeouts.CONDITION)
                .environment(variables -> variables.putAll(
                        Map.of("ASSENT_ENDPOINTS", endpoint.toString(), "ASSENT_SECRET_FILE", "secret")))
                .run();
    }
}
