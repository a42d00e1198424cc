package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Ports;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that followers recognize a crashed leader by a refused connection. */
class LeaderCrashDetectorTest {

    @Test
    @SystemTest
    void followersStartAnElectionWithoutTheirTimeoutWhenTheLeaderHasCrashed(@TempDir Path directory) {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of())) {
            cluster.start(2, Map.of("election.timeout-max", "1h"));
            cluster.start(3, Map.of("election.timeout-max", "1h"));
            cluster.start(1);
            int leader = cluster.pinLeader(0);
            cluster.awaitSameState(0, cluster.commit(0, Records.founded()).index());

            long term = cluster.kill(leader).log(0).leadership().term();

            await().atMost(LogCluster.MAX_WAIT)
                    .untilAsserted(() -> assertThat(cluster.running())
                            .allSatisfy(node ->
                                    assertThat(node.log(0).leadership().term()).isGreaterThan(term)));
        }
    }

    @Test
    void anUnresponsiveProcessThatStillListensIsNotConsideredCrashed() throws IOException {
        try (ServerSocket paused = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Topology.Peer leader = new Topology.Peer("n1", "127.0.0.1:" + paused.getLocalPort());

            // The later attempts find the queue of pending connections full.
            for (int attempt = 0; attempt < 3; attempt++) {
                assertThat(LeaderCrashDetector.refusesConnections(leader)).isFalse();
            }
        }
    }

    @Test
    void aClosedPortIsDetectedAsRefusingConnections() {
        assertThat(LeaderCrashDetector.refusesConnections(new Topology.Peer("n1", "127.0.0.1:" + Ports.free())))
                .isTrue();
    }
}
