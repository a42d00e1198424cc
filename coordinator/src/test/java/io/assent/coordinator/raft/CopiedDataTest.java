package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Tests that a node stops when it can tell that a data directory has been replaced by a copy. */
@SystemTest
class CopiedDataTest {

    @TempDir
    private Path directory;

    private static void assertStops(LogCluster cluster, int node, String reason) {
        eventually().until(() -> !cluster.node(node).fatalErrors().isEmpty());
        assertThat(cluster.kill(node).fatalErrors().getFirst()).contains(reason);
    }

    @Test
    void nodeStopsIfItsFilesAreReplacedWhileItRuns() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            cluster.commit(0, Records.founded());
            cluster.node(1).log(0).syncCommitRecord();
            Path logs = cluster.dataDir(1).resolve("raft");

            FileSystemUtils.copyRecursively(Files.move(logs, directory.resolve("original")), logs);

            assertStops(cluster, 1, "replaced while the node was running");
        }
    }

    @Test
    void nodeStopsIfALeaderFromAnOldCopyLacksItsCommittedEntries() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of()).startAll()) {
            cluster.awaitSameState(0, cluster.commit(0, Records.founded()).index());
            List.of(2, 3).forEach(cluster::kill);
            Path copy = directory.resolve("copy");
            FileSystemUtils.copyRecursively(cluster.dataDir(3), copy);
            cluster.start(3);
            IntStream.range(0, 50).forEach(entry -> cluster.commit(0));
            cluster.awaitSameState(0, cluster.commit(0).index());
            cluster.kill(3);
            long lostTerm = cluster.kill(1).log(0).leadership().term();
            cluster.start(2);
            cluster.start(3, copy);
            // The new history must reach a higher term, or the old one could still win.
            while (cluster.commit(0).term() <= lostTerm) {
                cluster.node(cluster.awaitLeader(0)).raft().handOver();
            }

            cluster.start(1);

            assertStops(cluster, 1, "lacks entries that this node knows to be committed");
        }
    }
}
