package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.LogRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a restore persists at least the minimum version, so that no release without its formats opens the data. */
@SystemTest
class RestoredVersionTest {

    @TempDir
    private Path directory;

    @Test
    void restorePersistsTheMinimumVersionBeforeTheGroupsStart() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            assertThat(restoredVersionAfter(cluster, Records.founded())).isEqualTo(ClusterVersion.MINIMUM);
            assertThat(restoredVersionAfter(cluster, new LogRecord.Version(1))).isEqualTo(ClusterVersion.MINIMUM);
        }
    }

    private int restoredVersionAfter(LogCluster cluster, LogRecord record) throws IOException {
        long index = cluster.commit(0, record).index();
        Path backups = Files.createDirectory(directory.resolve("backups-" + index));
        try (InputStream backup = cluster.node(1).raft().take(0, index).content()) {
            Files.copy(backup, backups.resolve(BackupFile.nameOf(0)));
        }
        Path dataDir = directory.resolve("restored-" + index);
        Topology topology = TestTopology.of("n1", dataDir, cluster.peers(), cluster.groups(), false, backups);
        DataDirectory.open(topology, LocalReplica.of(topology, null), null).close();

        MarkerVersion marker = new MarkerVersion(dataDir, null);
        marker.open();
        return marker.get();
    }
}
