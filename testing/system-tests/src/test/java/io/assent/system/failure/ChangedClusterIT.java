package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.FailoverDrill;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;
import org.springframework.web.client.RestClient;

/**
 * Tests that a coordinator cluster that has gained nodes or Raft groups still recovers from lost data, changed
 * addresses and dead nodes, and can be restored from backups.
 */
@FullTierTest
@Tag(FullTierPart.SCALING)
class ChangedClusterIT {

    private static final String NODES = "/v1/cluster/nodes/";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ChangingCluster nodes;

    @BeforeEach
    void createNodes() {
        // New replicas need a snapshot, because the log is purged every few dozen entries.
        nodes = new ChangingCluster(
                directory,
                TestJars.coordinator()
                        .program(
                                "-Dassent.raft.snapshot.threshold=20",
                                "-Dassent.raft.segment.size=4KB",
                                "-Dassent.raft.segment.preallocated=4KB",
                                "-Dassent.raft.space.ballast=0B"));
    }

    private void growToThreeNodesAndThreeGroups() {
        nodes.start("n1", nodes.addressesOf("n1"));
        nodes.awaitReady();
        nodes.addKeys(40);
        nodes.resize("groups", 3);
        nodes.addKeys(40);
        nodes.join("n2", "n3");
    }

    @Test
    void idempotencyKeysSurviveDataLossOnANodeNodeReplacementAndShrinking() throws IOException {
        growToThreeNodesAndThreeGroups();
        nodes.awaitEvenLeaders();
        assertThat(nodes.member("n2").log()).content().contains("Installed the leader's snapshot");
        nodes.verifyFailover();

        rejoinsAfterLosingItsData("n1");
        nodes.verifyFailover();
        fetchesALostCatalogAndAnnouncesANewUrl("n2");
        nodes.verifyFailover();
        replacesADeadNode("n3", "n4");
        nodes.verifyFailover();
        shrinksTo("n4", "n1", "n2");
    }

    /** With a complete log, the leader can replicate to the empty node before the planner reaches it. */
    @Test
    void aNodeCannotJoinWithTheIdOfARunningMember() throws IOException {
        nodes = new ChangingCluster(directory, TestJars.coordinator().program());
        Server first = nodes.start("n1", nodes.addressesOf("n1"));
        nodes.awaitReady();
        nodes.addKeys(10);
        assertRejected("DELETE", NODES + "n7", "n7");
        try (ChangingCluster other = new ChangingCluster(
                Files.createDirectory(directory.resolve("other")),
                TestJars.coordinator().program())) {
            List<String> arguments = new ArrayList<>(other.addressesOf("n1"));
            arguments.add("--assent.cluster.join=" + first.url());
            Server twin = other.start("n1", arguments);
            assertThat(twin.awaitExit(Timeouts.CONDITION)).as(twin::logTail).isTrue();
            assertThat(twin.logTail()).contains("Set assent.node.id to a new ID");
        }

        nodes.join("n2", "n3");
        rejoinsAfterLosingItsData("n1");
    }

    @Test
    void aNewClusterSpreadsItsReplicasOverZonesAutomatically() {
        Map<String, String> zones = Map.of("n1", "a", "n2", "b", "n3", "c", "n4", "c");
        zones.forEach((id, zone) -> {
            List<String> arguments = new ArrayList<>(nodes.listing("n1", "n2", "n3", "n4"));
            arguments.addAll(List.of("--assent.node.zone=" + zone, "--assent.cluster.groups=3"));
            nodes.start(id, arguments);
        });
        nodes.awaitReady();
        nodes.addKeys(10);

        Polling.until(
                "every node has its zone",
                Timeouts.CONDITION,
                () -> nodes.awaitSettled().nodes().stream().allMatch(node -> node.zone() != null));

        assertThat(nodes.awaitSettled().groups())
                .allSatisfy(group -> assertThat(group.nodes()).map(zones::get).containsExactly("a", "b", "c"));
        assertThat(nodes.members())
                .anySatisfy(node -> assertThat(node.log()).content().contains("Adding a replica"));
        nodes.verifyKeys();
    }

    private void rejoinsAfterLosingItsData(String id) throws IOException {
        nodes.kill(nodes.member(id));
        FileSystemUtils.deleteRecursively(nodes.dataOf(id));
        assertStartupFails(id, nodes.listing("n1", "n2", "n3"), "This node has no data");
        Server alone = nodes.start(id, nodes.addressesOf(id));
        assertThat(alone.awaitExit(Timeouts.CONDITION)).as(alone::logTail).isTrue();
        assertThat(alone.log()).content().contains("a running cluster lists it as a member");
        FileSystemUtils.deleteRecursively(nodes.dataOf(id));
        nodes.join(id);
        nodes.verifyKeys();
    }

    private void fetchesALostCatalogAndAnnouncesANewUrl(String id) throws IOException {
        nodes.kill(nodes.member(id));
        Files.delete(nodes.dataOf(id).resolve("catalog"));
        assertStartupFails(id, nodes.addressesOf(id), "the file \"catalog\" is missing or older");
        nodes.changeUrl(id);
        Server moved = nodes.startJoining(id);
        nodes.awaitReady();
        Polling.until(
                "the cluster lists the new URL",
                Timeouts.CONDITION,
                () -> nodes.awaitSettled().nodes().stream()
                        .anyMatch(node -> moved.url().toString().equals(node.url())));
    }

    private void replacesADeadNode(String dead, String replacement) {
        assertRejected("DELETE", NODES + dead + "?force=true", "Only a node that does not respond");
        nodes.kill(nodes.member(dead));
        nodes.startJoining(replacement);
        nodes.awaitReady();
        assertRejected("POST", NODES + dead + "/drain", "do not respond");
        assertRejected("DELETE", NODES + dead, "add force=true");
        nodes.request("DELETE", NODES + dead + "?force=true", "");
        assertThat(nodes.awaitSettled().groups())
                .allSatisfy(group -> assertThat(group.nodes()).containsExactly("n1", "n2", replacement));
        assertStartupFails(dead, nodes.addressesOf(dead), "has been removed from the cluster");
        nodes.verifyKeys();
    }

    private void shrinksTo(String remaining, String... leaving) {
        assertRejected("POST", NODES + leaving[0] + "/drain", "would leave 2 nodes for 3 replicas");
        nodes.resize("replicas", 1);
        nodes.drain(leaving);
        for (String id : leaving) {
            nodes.remove(id);
            assertThat(nodes.dataOf(id).resolve("raft")).isEmptyDirectory();
        }
        assertStartupFails(leaving[0], nodes.addressesOf(leaving[0]), "has been removed from the cluster");
        nodes.start(remaining, nodes.addressesOf(remaining));
        nodes.addKeys(10);
        nodes.verifyKeys();
    }

    @Test
    void backupsTakenAfterAddingGroupsRestoreEveryIdempotencyKey() throws IOException {
        nodes.start("n1", nodes.addressesOf("n1"));
        nodes.awaitReady();
        nodes.addKeys(40);
        Path stale = backUp(1, "stale");
        nodes.resize("groups", 3);
        nodes.addKeys(40);
        Path backups = backUp(3, "backups");
        nodes.kill(nodes.member("n1"));
        for (String group : List.of("group-1.backup", "group-2.backup")) {
            Files.copy(backups.resolve(group), stale.resolve(group));
        }

        assertStartupFails("r1", restoring(stale), "do not fit together: slot");
        nodes.start("r1", restoring(backups));
        nodes.awaitReady();
        nodes.verifyKeys();
        nodes.join("r2", "r3");
        nodes.addKeys(20);
        nodes.verifyKeys();
        FailoverDrill.run(nodes.members());
    }

    private List<String> restoring(Path backups) {
        return Stream.concat(
                        nodes.addressesOf("r1").stream(),
                        Stream.of("--assent.cluster.groups=3", "--assent.cluster.restore=" + backups))
                .toList();
    }

    private Path backUp(int groups, String name) throws IOException {
        Path backups = Files.createDirectories(directory.resolve(name));
        RestClient http = ClusterClient.restClient(Timeouts.CONDITION).build();
        for (int group = 0; group < groups; group++) {
            Files.write(
                    backups.resolve("group-" + group + ".backup"),
                    http.post()
                            .uri(nodes.member("n1").url() + "/v1/cluster/groups/" + group + "/snapshot")
                            .retrieve()
                            .requiredBody(byte[].class));
        }
        return backups;
    }

    private void assertRejected(String method, String path, String obstacle) {
        HttpResponse<String> response = nodes.send(method, path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(409);
        assertThat(response.body()).contains(obstacle);
    }

    private void assertStartupFails(String id, List<String> arguments, String reason) {
        Server node = nodes.start(id, arguments);
        assertThat(node.awaitExit(Timeouts.CONDITION)).as(node::logTail).isTrue();
        assertThat(node.logTail()).contains("APPLICATION FAILED TO START", reason);
        nodes.kill(node);
    }
}
