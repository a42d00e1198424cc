package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Jvm;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.state.ClusterVersion;
import io.assent.system.FailoverDrill;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Tests that an upgrade under load loses no outcome. Each test upgrades the coordinators of a release, rolls back,
 * upgrades again and raises the cluster version.
 */
@FullTierTest
class RollingUpgradeIT {

    private static final String INSTALLED_BY_CURRENT = "Installed the leader's snapshot";
    private static final String INSTALLED_BY_RELEASE = "continues from the leader's snapshot";
    private static final String NOT_RAISED = "The cluster version is lower than this release supports";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private UpgradeCluster cluster;

    @AutoClose
    private KeyedLoad load;

    private final List<String> current = TestJars.coordinator().program();
    private List<String> released;

    private void startCluster(Release release, int size) throws IOException {
        released = Jvm.jar(release.coordinatorJar());
        cluster = new UpgradeCluster(directory, size);
        cluster.startAll(released);
        load = new KeyedLoad(cluster.nodes());
        load.start();
        load.awaitCommits();
    }

    @Test
    void singleNodeCanBeRolledBackUntilTheVersionIsRaised() throws IOException {
        startCluster(new Release("92eda31"), 1);

        cluster.start(0, current);
        cluster.awaitLog(0, NOT_RAISED);
        cluster.awaitSnapshot(0);
        cluster.start(0, released);
        load.stop();
        load.verify();

        cluster.start(0, current);
        assertThat(cluster.raiseVersion(0).getStatusCode()).isEqualTo(HttpStatus.ACCEPTED);
        cluster.awaitVersion(0, ClusterVersion.LATEST);
        load.verify();
        assertReleaseRejectsTheData(0);
    }

    @ParameterizedTest
    @MethodSource("io.assent.system.compatibility.Release#early")
    void threeNodesKeepEveryOutcomeThroughUpgradeAndRollbackUnderLoad(Release release) throws IOException {
        startCluster(release, 3);
        int last = cluster.leader(0);
        int first = (last + 1) % 3;
        int second = (last + 2) % 3;

        stopUntilSnapshotIsNeeded(first);
        cluster.start(first, current);
        cluster.awaitLog(first, INSTALLED_BY_CURRENT);
        assertRejected(cluster.raiseVersion(first), "node n" + last + " supports only version 0");
        cluster.start(second, current);
        cluster.start(last, current);
        cluster.awaitLog(last, NOT_RAISED);

        rollBack(second, release, last);
        cluster.start(second, current);
        raiseWithACrash(first, last);
        replaceLostNode(second, last);

        load.awaitCommits();
        load.stop();
        // A new replica cannot recover PAXOS_COMMIT outcomes of earlier terms, so an original one goes first.
        load.verify();
        cluster.lead(second);
        load.verify();
        FailoverDrill.run(cluster.nodes().members());
        System.out.println("Upgraded from " + release + " with " + load);
    }

    @ParameterizedTest
    @MethodSource("io.assent.system.compatibility.Release#later")
    void keepsOutcomesThroughUpgradeAndRollbackAtTheClusterVersionOfTheRelease(Release release) throws IOException {
        startCluster(release, 3);
        cluster.awaitVersion(
                0, cluster.status(0).at("/nodes/0/supportedClusterVersion").asInt());

        replaceAll(node -> cluster.start(node, current));
        cluster.nodes().verifyFailover();
        replaceAll(node -> cluster.rollBack(node, release));
    }

    /** The first node to be replaced installs a snapshot that the other program wrote. */
    private void replaceAll(ThrowingConsumer<Integer> replace) {
        cluster.lead(2);
        stopUntilSnapshotIsNeeded(0);
        replace.accept(0);
        cluster.awaitLog(0, INSTALLED_BY_CURRENT);
        replace.accept(1);
        replace.accept(2);
        load.awaitCommits();
        load.verify();
    }

    /** Has the release open data that this build wrote, receive its snapshot, and then serve every key and outcome. */
    private void rollBack(int node, Release release, int upgraded) throws IOException {
        cluster.lead(upgraded);
        cluster.awaitSnapshot(node);
        stopUntilSnapshotIsNeeded(node);
        assertRejected(cluster.raiseVersion(upgraded), "node n" + node + " did not respond");
        cluster.rollBack(node, release);
        cluster.awaitLog(node, INSTALLED_BY_RELEASE);
        cluster.lead(node);
        load.awaitCommits();
        load.verify();
        assertThat(cluster.status(upgraded).path("version").asInt(-1)).isZero();
    }

    private void raiseWithACrash(int node, int witness) {
        assertThat(cluster.raiseVersion(node).getStatusCode()).isEqualTo(HttpStatus.ACCEPTED);
        cluster.process(node).kill();
        cluster.start(node, current);
        cluster.awaitVersion(witness, ClusterVersion.LATEST);
        assertThat(cluster.raiseVersion(witness).getStatusCode()).isEqualTo(HttpStatus.ACCEPTED);
        cluster.awaitSnapshot(cluster.leader(witness));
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

    /** The release can neither open the node's data nor join without it. This build then completes the join. */
    private void replaceLostNode(int node, int witness) throws IOException {
        assertReleaseRejectsTheData(node);
        FileSystemUtils.deleteRecursively(cluster.dataOf(node));
        String join = "--assent.cluster.join=" + cluster.process(witness).url();

        cluster.launch(node, released, join);
        cluster.awaitLog(node, "the cluster has version " + ClusterVersion.LATEST);
        cluster.process(node).kill();

        cluster.start(node, current, join);
        cluster.awaitLog(node, INSTALLED_BY_CURRENT);
        assertThat(cluster.dataOf(node).resolve("node")).content().contains("version=" + ClusterVersion.LATEST);
    }

    private void assertReleaseRejectsTheData(int node) {
        Server refusing = cluster.launch(node, released);
        assertThat(refusing.awaitExit(Timeouts.CONDITION)).isTrue();
        assertThat(cluster.log(node)).contains("APPLICATION FAILED TO START", "format 3");
    }

    private static void assertRejected(ResponseEntity<String> response, String obstacle) {
        assertThat(response.getStatusCode()).as(response.getBody()).isEqualTo(HttpStatus.CONFLICT);
        assertThat(response.getBody()).contains(obstacle);
    }
}
