package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssertAlternative;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Tests the checks that stop a node from starting. Above all, a replica that may have lost a vote or an acknowledged
 * entry must not restart under its old ID.
 */
@SystemTest
class StartRefusalTest {

    @TempDir
    private Path directory;

    private LogCluster cluster;
    private Path data;

    @BeforeEach
    void create() {
        cluster = new LogCluster(directory, 1, 2, Map.of());
        data = cluster.dataDir(1);
        cluster.start(1);
        cluster.commit(0, Records.founded());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void aNodeWithoutItsDataDoesNotStart() throws IOException {
        cluster.stop(1);
        FileSystemUtils.deleteRecursively(data.resolve("raft"));

        assertRefused(cluster.create(1, data))
                .withMessageContaining("previously had data of groups [0, 1]")
                .satisfies(e -> assertThat(e.action()).contains("assent.cluster.join"));
        assertThat(data.resolve("raft")).doesNotExist();
    }

    @Test
    void aNodeWithoutTheDataOfOneGroupDoesNotStart() throws IOException {
        cluster.stop(1);
        FileSystemUtils.deleteRecursively(groupDirectory(1));

        assertRefused(cluster.create(1, data)).withMessageContaining("previously had data of groups [1]");
    }

    @Test
    void aMarkerFileOutsideTheDataDirectoryDetectsTheLossOfThatDirectory() throws IOException {
        Path marker = directory.resolve("elsewhere").resolve("marker");
        try (LogCluster other =
                new LogCluster(directory.resolve("other"), 1, 1, Map.of("marker", marker.toString())).startAll()) {
            other.stop(1);
            FileSystemUtils.deleteRecursively(other.dataDir(1));

            assertRefused(other.create(1, other.dataDir(1))).withMessageContaining("previously had data of groups [0]");
        }
    }

    @Test
    void aMissingMarkerFileIsRecreatedFromTheExistingData() throws IOException {
        cluster.stop(1);
        Files.delete(data.resolve("node"));

        Node again = cluster.start(1);

        assertThat(data.resolve("node"))
                .content()
                .contains("node=n1")
                .contains("groups=0,1")
                .doesNotContain("new-cluster");
        cluster.awaitLeader(0);
        assertThat(again.log(0).state().founded()).isNotNull();
    }

    @Test
    void aNodeWhoseFirstStartEndsBeforeItsMarkerIsWrittenStillBelongsToANewCluster() throws IOException {
        try (LogCluster other = new LogCluster(directory.resolve("other"), 1, 2, Map.of())) {
            Path own = other.dataDir(1);
            Path obstacle = Files.createDirectories(own.resolve("node.part"));
            assertRefused(other.create(1, own));
            assertThat(own.resolve("raft")).isDirectoryRecursivelyContaining("glob:**/raft-meta");
            Files.delete(obstacle);

            other.start(1);

            assertThat(own.resolve("node")).content().contains("version=4");
        }
    }

    @Test
    void startupFailsIfTheDataBelongsToAnotherNode() {
        cluster.stop(1);
        Topology foreign = alone("n2", data);

        assertRefused(cluster.create(foreign))
                .withMessageContaining("belongs to node \"n1\"")
                .satisfies(e -> assertThat(e.action()).contains("assent.node.id"));
    }

    @Test
    void startupFailsIfTheGroupsDifferFromTheFirstStart() {
        cluster.stop(1);

        assertRefused(cluster.create(alone("n1", data))).withMessageContaining("was created with groups [0, 1]");
    }

    @Test
    void startupFailsIfTheMembersDifferFromTheFirstStart() {
        cluster.stop(1);
        Topology grown = TestTopology.of(
                "n1",
                data,
                List.of(cluster.peers().getFirst(), new Topology.Peer("n2", "127.0.0.1:1")),
                List.of(new Topology.Group(0, List.of("n1", "n2")), new Topology.Group(1, List.of("n1", "n2"))));

        assertRefused(cluster.create(grown)).withMessageContaining("created on the nodes [n1]");
    }

    @Test
    void startupFailsIfTheRaftVoteFileIsEmpty() throws IOException {
        cluster.stop(1);
        Files.write(groupDirectory(0).resolve("current").resolve("raft-meta"), new byte[0]);

        assertRefused(cluster.create(1, data)).withMessageContaining("vote of group 0 is lost");
    }

    @Test
    void failureToOpenALaterGroupIsNotReportedAsARemovalFromTheFirst() throws IOException {
        cluster.stop(1);
        Files.write(groupDirectory(1).resolve("current").resolve("raft-meta"), new byte[0]);
        LogCluster.Node node = cluster.create(1, data);

        assertRefused(node).withMessageContaining("vote of group 1 is lost");

        assertThat(node.fatalErrors()).isEmpty();
    }

    @Test
    void startupFailsIfTheDataDirectoryIsInUseAndTheOwnerKeepsRunning() {
        assertRefused(cluster.create(1, data)).withMessageContaining("in use by another process");

        assertThat(append(cluster.node(1), 0)).isInstanceOf(Recorder.Applied.class);
    }

    @Test
    void startupFailsIfTheRaftAddressIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Topology topology = TestTopology.of(
                    "n1",
                    directory.resolve("fresh"),
                    List.of(new Topology.Peer("n1", "127.0.0.1:" + taken.getLocalPort())),
                    List.of(new Topology.Group(0, List.of("n1"))));

            assertRefused(cluster.create(topology)).withMessageContaining("cannot listen on 127.0.0.1:");
        }
    }

    @Test
    void startupFailsOnANonLoopbackAddressWithoutTls() {
        Topology topology = TestTopology.of(
                "n1",
                directory.resolve("fresh"),
                List.of(new Topology.Peer("n1", "0.0.0.0:" + Ports.free())),
                List.of(new Topology.Group(0, List.of("n1"))));

        assertRefused(cluster.create(topology)).withMessageContaining("without TLS");
    }

    private static ThrowableAssertAlternative<StartupRefusedException> assertRefused(Node node) {
        return assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> node.raft().start());
    }

    /** Returns the topology of a standalone node with one group. */
    private static Topology alone(String self, Path data) {
        return TestTopology.of(
                self,
                data,
                List.of(new Topology.Peer(self, "127.0.0.1:0")),
                List.of(new Topology.Group(0, List.of(self))));
    }

    private Path groupDirectory(int group) {
        return data.resolve("raft").resolve(GroupIds.idOf(group).getUuid().toString());
    }
}
