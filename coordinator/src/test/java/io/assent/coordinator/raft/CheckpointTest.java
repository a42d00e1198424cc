package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.MAX_WAIT;
import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.node.FileDamage;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.coordinator.store.StoredFile;
import io.assent.protocol.Outcome;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.TransactionStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Tests snapshots on running nodes: installation, backups and damage. */
@SystemTest
class CheckpointTest {

    private static final Map<String, String> SMALL = Map.of(
            "segment.size", "16KB",
            "segment.preallocated", "4KB",
            "snapshot.threshold", "20",
            "store.buffer-size", "16KB");

    @TempDir
    private Path directory;

    private final List<TransactionId> committed = new ArrayList<>();

    /** Commits keyed transactions, one log entry for every three. */
    private void commit(LogCluster cluster, int entries) {
        int wanted = committed.size() + 3 * entries;
        for (int sequence = committed.size() * 10; committed.size() < wanted; sequence += 3) {
            long term = cluster.node(cluster.awaitLeader(0)).log(0).leadership().term();
            List<TransactionId> ids = IntStream.range(sequence, sequence + 3)
                    .mapToObj(n -> Records.id(0, term, n))
                    .toList();
            LogRecord[] records = ids.stream()
                    .flatMap(id -> Stream.of(
                            new LogRecord.Enrolled(id, null, 1, 2, "key-" + id, "digest"),
                            Records.decided(id),
                            new LogRecord.Acknowledged(id, List.of("bank-a", "bank-b"))))
                    .toArray(LogRecord[]::new);
            // After an election, the records of the earlier term have no effect.
            if (cluster.commit(0, records).term() == term) {
                committed.addAll(ids);
            }
        }
    }

    private void assertIntact(Node node) {
        GroupState state = node.log(0).state();
        assertThat(committed).isNotEmpty().allSatisfy(id -> {
            assertThat(state.read(id))
                    .isEqualTo(new TransactionStatus.Finished(Outcome.COMMITTED, MemberVote.of(Records.members())));
            assertThat(state.findByKey("key-" + id)).isEqualTo(new GroupState.KeyedBegin(id, "digest"));
        });
    }

    private static Snapshot awaitSnapshot(Node node) {
        return await().atMost(MAX_WAIT)
                .until(() -> (Snapshot) node.log(0).machine().getLatestSnapshot(), snapshot -> snapshot != null);
    }

    private static void awaitPurge(Node node, long index) {
        await().atMost(MAX_WAIT).until(() -> node.log(0).division().getRaftLog().getStartIndex() > index);
    }

    private static Node restart(LogCluster cluster) {
        cluster.kill(1);
        Node node = cluster.start(1);
        cluster.awaitLeader(0);
        return node;
    }

    private static LogCluster start(Path path, int nodes) {
        LogCluster cluster = new LogCluster(path, nodes, 1, SMALL).startAll();
        cluster.commit(0, Records.founded(), new LogRecord.Version(ClusterVersion.MINIMUM));
        return cluster;
    }

    @Test
    void theLogIsNotPurgedWhileSnapshotsFail() throws IOException {
        try (LogCluster cluster = start(directory, 1)) {
            Path snapshots = groupDirectory(cluster.dataDir(1)).resolve("sm");
            Files.delete(snapshots);
            Files.createFile(snapshots);
            commit(cluster, 60);
            Node node = cluster.node(1);
            assertThatIOException().isThrownBy(() -> node.raft().take(0, 0));

            assertThat(node.log(0).division().getRaftLog().getStartIndex()).isZero();
            assertIntact(node);
            assertThat(gauge(node, "assent.snapshot.failing")).isOne();
            Files.delete(snapshots);
            eventually().until(() -> node.log(0).snapshotFailure().isEmpty());
            assertIntact(restart(cluster));
        }
    }

    @Test
    void stalledCheckpointIsReportedWhileTheBufferStillHasRoom() {
        try (LogCluster cluster = start(directory, 1)) {
            GroupLog log = cluster.node(1).log(0);
            synchronized (log.machine().getStateMachineStorage()) {
                while (!log.isStoreBacklogged()) {
                    commit(cluster, 1);
                }
                commit(cluster, 1);
            }
            eventually().until(() -> !log.isStoreBacklogged());
            assertIntact(cluster.node(1));
        }
    }

    private static double gauge(Node node, String name) {
        return node.meters().get(name).gauge().value();
    }

    @Test
    void restartedSurvivorReplaysItsLogWithoutALeader() {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of()).startAll()) {
            cluster.commit(0, Records.founded());
            commit(cluster, 10);
            long index = cluster.commit(0).index();
            cluster.awaitSameState(0, cluster.commit(0).index());
            List.of(1, 2, 3).forEach(cluster::kill);

            Node survivor = cluster.start(1);

            assertThat(survivor.log(0).commitIndex()).isGreaterThanOrEqualTo(index);
            eventually().until(() -> survivor.log(0).appliedIndex() >= index);
            assertIntact(survivor);
        }
    }

    /** Stops a follower until the others have purged the entries that it needs, and returns its number. */
    private int leaveBehind(LogCluster cluster) {
        commit(cluster, 25);
        int away = cluster.awaitLeader(0) % 3 + 1;
        cluster.stop(away);
        long left = cluster.commit(0).index();
        commit(cluster, 100);
        cluster.running().forEach(node -> awaitPurge(node, left + 1));
        return away;
    }

    @Test
    void followerIsNotCaughtUpUntilItHasInstalledTheSnapshot() throws IOException {
        try (LogCluster cluster = start(directory, 3)) {
            int away = leaveBehind(cluster);
            Path obstacle = groupDirectory(cluster.dataDir(away)).resolve("tmp");
            FileSystemUtils.deleteRecursively(obstacle);
            Files.createFile(obstacle);

            Node follower = cluster.start(away);

            eventually().until(() -> gauge(follower, "assent.log.lag") > 50);
            eventually()
                    .during(Duration.ofSeconds(1))
                    .until(() -> !follower.log(0).status().caughtUp());
            Files.delete(obstacle);
            eventually().until(() -> follower.log(0).status().caughtUp());
        }
    }

    @ParameterizedTest(name = "deleted: {0}")
    @ValueSource(booleans = {false, true})
    void leaderThatCannotSendAnIntactSnapshotStopsSoThatAnotherNodeSendsOne(boolean deleted) throws IOException {
        try (LogCluster cluster = start(directory, 3)) {
            int away = leaveBehind(cluster);
            int leader = cluster.pinLeader(0);
            Node sender = cluster.node(leader);
            sender.raft().take(0, 0).content().close();
            Snapshot snapshot = awaitSnapshot(sender);
            String table = snapshot.files().stream()
                    .map(StoredFile::name)
                    .filter(name -> name.endsWith(".sst"))
                    .findFirst()
                    .orElseThrow();
            Path file = snapshot.path().resolve(table);
            byte[] content = Files.readAllBytes(file);
            Files.delete(file); // Ends the hard link to the working store, so that only the transfer reads the damage.
            if (!deleted) {
                Files.write(file, flipped(content));
            }

            cluster.start(away);

            eventually().until(() -> !sender.fatalErrors().isEmpty());
            assertThat(cluster.kill(leader).fatalErrors().getFirst()).contains(table);
            cluster.awaitSameState(0, cluster.commit(0).index());
            assertIntact(cluster.node(away));
        }
    }

    @Test
    void aFollowerInstallsASnapshotEvenIfTheDataDirectoryIsRelative() {
        Path relative = Path.of("").toAbsolutePath().relativize(directory);
        try (LogCluster cluster = start(relative, 3)) {
            int away = leaveBehind(cluster);

            cluster.start(away);
            commit(cluster, 25);
            cluster.awaitSameState(0, cluster.commit(0).index());
            assertIntact(cluster.node(away));

            assertThat(cluster.kill(away).fatalErrors()).isEmpty();
            cluster.start(away);
            cluster.awaitSameState(0, cluster.commit(0).index());
            assertIntact(cluster.node(away));
        }
    }

    @Test
    void aBackupRestoresUnlessItIsDamaged() throws IOException {
        try (LogCluster cluster = start(directory, 1)) {
            commit(cluster, 30);
            Backups.Backup backup =
                    cluster.node(1).raft().take(0, cluster.commit(0).index());
            List<TransactionId> included = List.copyOf(committed);
            commit(cluster, 70); // Replaces the snapshot before it is read.
            committed.retainAll(included);
            byte[] content;
            try (InputStream in = backup.content()) {
                content = in.readAllBytes();
            }
            assertThat(content).hasSize((int) backup.length());
            cluster.kill(1);
            Path file = Files.createDirectory(directory.resolve("backups")).resolve(BackupFile.nameOf(0));
            Topology empty = TestTopology.of(
                    "n1", directory.resolve("new"), cluster.peers(), cluster.groups(), false, file.getParent());

            for (byte[] damaged : List.of(
                    Arrays.copyOf(content, content.length - 1),
                    Arrays.copyOf(content, content.length + 1),
                    flipped(content))) {
                Files.write(file, damaged);
                assertThatExceptionOfType(StartupRefusedException.class)
                        .isThrownBy(() -> cluster.create(empty).raft().start())
                        .withMessageContaining(file + " cannot be used");
            }
            Files.write(file, content);
            Path manifest = Files.writeString(
                    file.resolveSibling("backup.json"), "{\"groups\":[{\"file\":{\"term\":1,\"index\":999}}]}");
            assertThatExceptionOfType(StartupRefusedException.class)
                    .isThrownBy(() -> cluster.create(empty).raft().start())
                    .withMessageContaining("not the file that backup.json lists");
            Files.delete(manifest);
            Node restored = cluster.start(1, cluster.create(empty));

            assertIntact(restored);
            assertThat(restored.log(0).state().version()).isEqualTo(ClusterVersion.MINIMUM);
        }
    }

    @Test
    void startupFailsWithARemedyIfAnyFileOfTheLatestSnapshotIsDamaged() throws IOException {
        try (LogCluster cluster = start(directory, 1)) {
            commit(cluster, 50);
            cluster.node(1).raft().take(0, cluster.commit(0).index()).content().close();
            Snapshot snapshot = awaitSnapshot(cluster.kill(1));
            List<Path> files = snapshot.files().stream()
                    .filter(file -> file.size() > 0)
                    .map(file -> snapshot.path().resolve(file.name()))
                    .toList();

            for (Path file : files) {
                byte[] content = Files.readAllBytes(file);
                Files.write(file, Arrays.copyOf(content, content.length / 2));
                assertRefused(cluster, file);
                Files.write(file, flipped(content));
                assertRefused(cluster, file);
                Files.delete(file);
                assertRefused(cluster, file);
                Files.write(file, content);
            }

            // The working database and the record of the latest index are rebuilt.
            FileSystemUtils.deleteRecursively(cluster.dataDir(1).resolve("store"));
            Files.writeString(groupDirectory(cluster.dataDir(1)).resolve("snapshot-index"), "damaged");
            assertIntact(cluster.start(1));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, .sst, true", "1, CURRENT, false", "3, CURRENT, true"})
    void damageInABackupStopsTheNodeUnlessAnOnlyReplicaCanRewriteTheFile(int nodes, String suffix, boolean stops)
            throws IOException {
        try (LogCluster cluster = start(directory, nodes)) {
            commit(cluster, 3);
            int leader = cluster.awaitLeader(0);
            Node node = cluster.node(leader);
            try (InputStream backup = node.raft().take(0, 0).content()) {
                Snapshot snapshot = awaitSnapshot(node);
                String name = snapshot.files().stream()
                        .map(StoredFile::name)
                        .filter(each -> each.endsWith(suffix))
                        .findFirst()
                        .orElseThrow();
                FileDamage.FIRST_BYTE_FLIPPED.applyTo(snapshot.path().resolve(name));

                assertThatIOException().isThrownBy(backup::readAllBytes);
            }

            assertThat(node.log(0).status().accepting()).isEqualTo(!stops);
            assertThat(node.log(0).snapshotFailure().isPresent()).isEqualTo(!stops);
            assertThat(cluster.kill(leader).fatalErrors()).hasSize(stops ? 1 : 0);
        }
    }

    private static void assertRefused(LogCluster cluster, Path file) {
        Node node = cluster.create(1, cluster.dataDir(1));
        assertThatExceptionOfType(StartupRefusedException.class)
                .as(file.toString())
                .isThrownBy(() -> node.raft().start())
                .withMessageContaining("The latest snapshot in")
                .satisfies(e -> assertThat(e.action()).contains("restore a backup", "assent.cluster.join"));
    }

    private static byte[] flipped(byte[] content) {
        byte[] copy = content.clone();
        copy[copy.length / 3] ^= 1;
        return copy;
    }

    private static Path groupDirectory(Path dataDir) {
        return DataDirectory.groupsDirectoryOf(dataDir)
                .resolve(GroupIds.idOf(0).getUuid().toString());
    }
}
