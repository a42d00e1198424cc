package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.MAX_WAIT;
import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Tests that a node that has lost its data rejoins as a new replica (Q1). The lost replica is removed before the new
 * replica is added.
 */
@Tag("Q1")
@SystemTest
class MembershipTest {

    @TempDir
    private Path directory;

    private LogCluster cluster;
    private int leader;
    private int victim;

    @BeforeEach
    void start() {
        cluster = new LogCluster(directory, 3, 2, Map.of("snapshot.threshold", "20")).startAll();
        for (int group = 0; group < 2; group++) {
            cluster.commit(group, Records.founded());
            cluster.commit(group, Records.decided(Records.id(group, 1, 1)));
        }
        leader = cluster.awaitLeader(0);
        victim = leader % 3 + 1;
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aWipedNodeRejoinsAsANewReplicaAndCountsTowardsTheMajority() throws IOException {
        wipe(victim);
        Node back = rejoin(victim);

        assertThat(back.log(0).replica()).startsWith("n" + victim + "~");
        // With another original member stopped, a majority needs the new replica.
        cluster.stop(thirdNode(leader, victim));
        for (int group = 0; group < 2; group++) {
            long index = cluster.commit(group, Records.decided(Records.id(group, 1, 2)))
                    .index();
            cluster.awaitSameState(group, index);
        }
        assertThat(back.log(0).status().replicas())
                .hasSize(3)
                .allSatisfy(replica -> assertThat(replica.id())
                        .isEqualTo(
                                replica.node().equals("n" + victim)
                                        ? back.log(0).replica()
                                        : replica.node()));
    }

    @Test
    void theNewReplicaCatchesUpFromASnapshot() throws IOException {
        wipe(victim);
        for (int i = 0; i < 100; i++) {
            cluster.commit(0, Records.decided(Records.id(0, 1, 10 + i)));
        }
        for (Node node : cluster.running()) {
            eventually().until(() -> node.log(0).machine().getLatestSnapshot() != null);
        }
        Node back = rejoin(victim);

        cluster.awaitSameState(0, cluster.commit(0).index());
        assertThat(back.log(0).division().getRaftLog().getStartIndex()).isPositive();
    }

    @Test
    void aRejoinedNodeKeepsItsReplicaIdAcrossRestartsUntilWipedAgain() throws IOException {
        wipe(victim);
        String second = rejoin(victim).log(0).replica();

        for (int n = 1; n <= 3; n++) {
            cluster.stop(n);
        }
        cluster.startAll();
        assertThat(cluster.node(victim).log(0).replica()).isEqualTo(second);
        assertThat(cluster.node(victim).raft().enters()).isFalse();
        cluster.awaitSameState(0, cluster.commit(0).index());

        wipe(victim);
        assertThat(rejoin(victim).log(0).replica()).isNotEqualTo(second);
        cluster.awaitSameState(1, cluster.commit(1).index());
    }

    @Test
    void refusesToRemoveTheLeaderOrAResponsiveFollower() {
        leader = cluster.pinLeader(0);
        victim = leader % 3 + 1;

        Log.Members response = requestChange(0, victim, null);

        assertThat(response.obstacle()).contains("n" + victim + " has responded within");
        assertThat(response.replicas()).containsExactly("n1", "n2", "n3");
        assertThat(requestChange(0, leader, null).obstacle()).contains("leads the group");
    }

    @Test
    void refusesToAddANodesNewReplicaBeforeItsOldReplicaIsRemoved() {
        cluster.pinLeader(0);

        assertThat(requestChange(0, victim, ReplicaId.generate("n" + victim)).obstacle())
                .contains("n" + victim + ", which must be removed first");
    }

    @Test
    void aRemovedReplicaStopsAndCannotRejoin() throws IOException {
        Path saved = directory.resolve("saved");
        cluster.stop(victim);
        FileSystemUtils.copyRecursively(cluster.dataDir(victim), saved);
        FileSystemUtils.deleteRecursively(cluster.dataDir(victim));
        removeReplica(victim);

        Node old = cluster.create(victim, saved);
        old.raft().start();

        await().atMost(MAX_WAIT).until(() -> !old.fatalErrors().isEmpty());
        assertThat(old.fatalErrors().getFirst()).contains("the other nodes have removed replica n" + victim);
        old.raft().closeAbruptly();
        cluster.pinLeader(0);
        assertThat(requestChange(0, victim, "n" + victim).obstacle()).contains("cannot rejoin");
    }

    @Test
    void aJoiningNodeKeepsItsReplicaIdIfRestartedBeforeAdmission() throws IOException {
        wipe(victim);
        removeReplica(victim);
        Node first = createJoiningNode(victim);
        first.raft().start();
        String replica = first.log(0).replica();
        first.raft().closeAbruptly();

        Node again = cluster.start(victim);

        assertThat(again.log(0).replica()).isEqualTo(replica);
        assertThat(again.raft().outside()).hasSize(2);
        addReplica(victim, again);
        cluster.awaitSameState(0, cluster.commit(0).index());
    }

    @Test
    void aNodeWithExistingDataDoesNotJoinAsANewReplica() throws IOException {
        cluster.stop(victim);
        assertThat(createJoiningNode(victim).raft().enters()).isFalse();

        // A directory that has lost one of its groups is neither complete nor empty.
        try (Stream<Path> groups = Files.list(cluster.dataDir(victim).resolve("raft"))) {
            FileSystemUtils.deleteRecursively(groups.findFirst().orElseThrow());
        }
        Node half = createJoiningNode(victim);
        assertThat(half.raft().enters()).isFalse();
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> half.raft().start())
                .withMessageContaining("previously had data of group")
                .satisfies(e -> assertThat(e.action()).contains("assent.cluster.join"));
    }

    private void wipe(int n) throws IOException {
        cluster.kill(n);
        FileSystemUtils.deleteRecursively(cluster.dataDir(n));
        // A refused start leaves this lock file behind.
        Path acceptors = Files.createDirectories(cluster.dataDir(n).resolve("acceptors"));
        Files.createFile(acceptors.resolve("lock"));
    }

    private Node createJoiningNode(int n) {
        return cluster.create(
                TestTopology.of("n" + n, cluster.dataDir(n), cluster.peers(), cluster.groups(), true, null));
    }

    private Node rejoin(int n) {
        removeReplica(n);
        Node node = createJoiningNode(n);
        assertThat(node.raft().enters()).isTrue();
        cluster.start(n, node);
        addReplica(n, node);
        return node;
    }

    private void removeReplica(int n) {
        for (int group = 0; group < 2; group++) {
            settle(group, n, null);
        }
    }

    private void addReplica(int n, Node node) {
        for (Log log : List.copyOf(node.raft().outside())) {
            settle(log.state().group(), n, log.replica());
            await().atMost(MAX_WAIT).until(() -> log.status().caughtUp());
        }
        await().atMost(MAX_WAIT).until(() -> node.raft().outside().isEmpty());
    }

    private void settle(int group, int n, @Nullable String replica) {
        await().pollDelay(Duration.ZERO)
                .atMost(MAX_WAIT)
                .until(() -> requestChange(group, n, replica).obstacle() == null);
    }

    private Log.Members requestChange(int group, int n, @Nullable String replica) {
        return cluster.node(cluster.awaitLeader(group))
                .log(group)
                .settle("n" + n, replica)
                .toCompletableFuture()
                .join();
    }

    private static int thirdNode(int one, int two) {
        return 6 - one - two;
    }
}
