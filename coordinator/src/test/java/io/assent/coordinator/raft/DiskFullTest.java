package io.assent.coordinator.raft;

import static io.assent.coordinator.SmallDisks.fill;
import static io.assent.coordinator.raft.LogCluster.MAX_WAIT;
import static io.assent.coordinator.raft.LogCluster.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.SmallDisks;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes that run out of disk space. Each of the three nodes has its own file system of 64 MB. */
@SystemTest
class DiskFullTest {

    private static final int MB = 1024 * 1024;
    private static final Map<String, String> TIGHT = Map.of(
            "space.low", "24MB",
            "space.ballast", "8MB",
            "space.check-interval", "50ms");

    @TempDir
    private Path directory;

    private final SmallDisks disks = new SmallDisks();
    private LogCluster cluster;

    @BeforeEach
    void mount() throws Exception {
        disks.mountThree(directory, 64);
        cluster = new LogCluster(directory, 3, 1, TIGHT).startAll();
        cluster.commit(0, Records.founded());
    }

    @AfterEach
    void unmount() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        disks.unmount();
    }

    @Test
    void aLeaderLowOnDiskSpaceStopsAcceptingTransactionsButStillLogsExpiry() throws IOException {
        int tight = cluster.pinLeader(0);
        Node node = cluster.node(tight);
        assertThat(cluster.dataDir(tight).resolve("ballast")).hasSize(8L * MB);
        Path filler = fill(cluster.dataDir(tight), 14L * MB);

        await().atMost(MAX_WAIT).until(() -> !node.log(0).status().accepting());
        LogRecord forget = new LogRecord.Forgotten(new Horizon(1, 1), new BirthMark(1, new Horizon(1, 1)));
        assertThat(append(node, 0, forget)).isInstanceOf(Recorder.Applied.class);
        assertThat(node.fatalErrors()).isEmpty();

        Files.delete(filler);
        await().atMost(MAX_WAIT).until(() -> node.log(0).status().accepting());
    }

    @Test
    void aNodeOnAFullDiskStopsWithItsRaftVoteIntactAndRestartsOnceSpaceIsFreed() throws IOException {
        int full = cluster.awaitLeader(0);
        Node node = cluster.node(full);
        fill(cluster.dataDir(full), 0);

        await().atMost(MAX_WAIT).until(() -> !node.fatalErrors().isEmpty());
        assertThat(cluster.dataDir(full).resolve("ballast")).doesNotExist();
        assertThat(append(node, 0)).isInstanceOf(Recorder.Rejected.class);
        // Simulates the shutdown. The new term rewrites the vote file, which needs the space that the ballast freed.
        node.raft().handOver();
        await().atMost(MAX_WAIT).until(() -> vote(full).contains("term=" + term(full)));
        cluster.kill(full);
        cluster.commit(0, Records.decided(Records.id(0, 1, 1)));

        Node refused = cluster.create(full, cluster.dataDir(full));
        // The node must refuse to start on a full disk, and start once space has been freed.
        fill(cluster.dataDir(full), 0);
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> refused.raft().start())
                .withMessageContaining("is full");
        removeFillers(cluster.dataDir(full));
        cluster.start(full);
        cluster.awaitSameState(0, cluster.commit(0).index());
    }

    @Test
    void voteSurvivesIfAnotherProgramTakesTheSpaceOfTheBallast() throws IOException {
        int full = cluster.pinLeader(0);
        Node node = cluster.node(full);
        fill(cluster.dataDir(full), 0);
        await().atMost(MAX_WAIT).until(() -> !node.fatalErrors().isEmpty());
        fill(cluster.dataDir(full), 0);
        assertThatIOException().as("small files take the last blocks").isThrownBy(() -> {
            for (int i = 0; i < 10_000; i++) {
                Files.write(
                        cluster.dataDir(full).resolve("filler-small-" + i),
                        new byte[100],
                        StandardOpenOption.CREATE,
                        StandardOpenOption.SYNC);
            }
        });
        String before = vote(full);

        assertThatIOException()
                .isThrownBy(() -> node.log(0)
                        .division()
                        .getRaftLog()
                        .persistMetadata(RaftStorageMetadata.valueOf(term(full) + 1, null)));

        assertThat(vote(full)).isEqualTo(before);
        cluster.kill(full);
        removeFillers(cluster.dataDir(full));
        cluster.start(full);
        cluster.awaitSameState(0, cluster.commit(0).index());
    }

    private long term(int n) {
        return cluster.node(n).log(0).division().getInfo().getCurrentTerm();
    }

    private String vote(int n) throws IOException {
        return Files.readString(cluster.dataDir(n)
                .resolve("raft")
                .resolve(GroupIds.idOf(0).getUuid().toString())
                .resolve("current")
                .resolve("raft-meta"));
    }

    private static void removeFillers(Path at) throws IOException {
        try (var files = Files.list(at)) {
            for (Path file : files.filter(f -> f.getFileName().toString().startsWith("filler"))
                    .toList()) {
                Files.delete(file);
            }
        }
    }
}
