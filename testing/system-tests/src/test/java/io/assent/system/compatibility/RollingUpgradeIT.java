package io.assent.system.compatibility;

import io.assent.launcher.Jvm;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.state.ClusterVersion;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an upgrade of three nodes from the last release under load loses no outcome, whichever side leads. */
@FullTierTest
class RollingUpgradeIT {

    private static final String INSTALLED = "Installed the leader's snapshot";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private UpgradeCluster cluster;

    @AutoClose
    private KeyedLoad load;

    private final List<String> current = TestJars.coordinator().program();
    private List<String> released;

    @BeforeEach
    void createCluster() throws IOException {
        released = Jvm.jar(Release.LAST.coordinatorJar());
        cluster = new UpgradeCluster(directory, 3);
    }

    private void startUnderLoad(int version) throws IOException {
        cluster.startAll(released);
        load = new KeyedLoad(cluster.nodes());
        load.start();
        load.awaitCommits();
        cluster.awaitVersion(0, version);
    }

    @Test
    void keepsOutcomesThroughUpgradeAndRollback() throws IOException {
        startUnderLoad(ClusterVersion.MINIMUM);

        replaceAll(released, current);
        cluster.nodes().verifyFailover();
        replaceAll(current, released);
    }

    @Test
    void raisesAClusterWhoseOperatorHasNeverRaisedItsVersion() throws IOException {
        // The release takes a node whose data has no marker for an upgraded one, and then keeps version 0.
        Path marker = cluster.dataOf(0).resolve("node");
        Server alone = cluster.launch(0, released);
        alone.awaitReady(Timeouts.CONDITION, () -> !alone.isStarting());
        alone.close();
        Files.delete(marker);
        startUnderLoad(ClusterVersion.ORIGINAL);

        replaceAll(released, current);

        cluster.awaitVersion(0, ClusterVersion.MINIMUM);
        cluster.nodes().verifyFailover();
    }

    /** The first node to be replaced installs a snapshot of the other program, and then leads two of its nodes. */
    private void replaceAll(List<String> previous, List<String> program) {
        cluster.lead(2);
        stopUntilSnapshotIsNeeded(0);
        cluster.start(0, program);
        cluster.awaitLog(0, INSTALLED);
        load.awaitCommits();

        cluster.lead(0);
        stopUntilSnapshotIsNeeded(1);
        cluster.start(1, previous);
        cluster.awaitLog(1, INSTALLED);
        cluster.lead(1);
        load.awaitCommits();
        load.verify();

        cluster.start(1, program);
        cluster.start(2, program);
        load.awaitCommits();
        load.verify();
    }

    /**
     * Stops a follower until both other nodes have purged an entry that it lacks, because either may lead when it
     * returns. The load pauses for the stop, so that the very first such purge ends the wait. A leader postpones further
     * purges while it tries to send a snapshot.
     */
    private void stopUntilSnapshotIsNeeded(int follower) {
        load.stop();
        cluster.process(follower).close();
        load.runNext();
        Map<Integer, Long> segments = Stream.of(0, 1, 2)
                .filter(node -> node != follower)
                .collect(Collectors.toMap(node -> node, cluster::newestSegment));
        load.start();
        segments.forEach(cluster::awaitPurge);
    }
}
