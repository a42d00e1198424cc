package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.KeyedCommits;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no commit is lost when a coordinator is killed while it takes a checkpoint or installs a snapshot.
 */
@FullTierTest
class SnapshotKillIT {

    private static final String GROUP = "raft/61737365-6e74-0000-0000-000000000000";
    private static final String STAGING = "snapshot.part";
    private static final int MAX_KILLS = 10;
    private static final List<String> FREQUENT_SNAPSHOTS = List.of(
            "--assent.raft.snapshot.threshold=40",
            "--assent.raft.segment.size=16KB",
            "--assent.raft.segment.preallocated=4KB");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private ServerGroup servers;

    private final KeyedCommits commits = new KeyedCommits();

    @BeforeEach
    void createGroup() {
        servers = new ServerGroup(directory);
    }

    @Test
    void noCommitIsLostWhenANodeIsKilledWhileTakingASnapshot() {
        Path data = directory.resolve("data");
        List<String> arguments = new ArrayList<>(FREQUENT_SNAPSHOTS);
        arguments.add("--assent.node.data-dir=" + data);
        Server node =
                servers.start("current", Ports.freeUrl(), TestJars.coordinator().program(), arguments);

        for (int i = 0; i < 3; i++) {
            commits.commit(node, 30);
            killDuring(node, node, data.resolve(GROUP).resolve(STAGING), "checkpoint.");
            commits.assertKnownTo(node);
        }
    }

    @Test
    void aKillDuringTheInstallationOfASnapshotLosesNothing() throws IOException {
        List<Server> nodes = startCluster();
        Server follower = nodes.getLast();
        Path group = directory.resolve(follower.name()).resolve(GROUP);
        commits.commit(nodes.getFirst(), 50);
        follower.kill();
        commits.commit(nodes.getFirst(), 200);

        follower.start();
        assertThat(commits.killWhenFileAppears(nodes.getFirst(), follower, group.resolve("tmp"), "snapshot-"))
                .isTrue();
        follower.start();

        commits.assertKnownTo(follower);
        assertThat(Files.readString(follower.log())).contains("Installed the leader's snapshot");
        follower.kill();
        follower.start();
        commits.assertKnownTo(follower);
    }

    /** Kills and restarts the victim until a kill has interrupted the work on the file. */
    private void killDuring(Server coordinator, Server victim, Path parent, String prefix) {
        boolean interrupted = false;
        for (int kills = 0; kills < MAX_KILLS && !interrupted; kills++) {
            interrupted = commits.killWhenFileAppears(coordinator, victim, parent, prefix);
            victim.start();
            commits.commit(coordinator, 1);
        }
        assertThat(interrupted).isTrue();
    }

    private List<Server> startCluster() {
        return servers.startCluster(
                List.of("n0", "n1", "n2"), TestJars.coordinator().program(), FREQUENT_SNAPSHOTS);
    }
}
