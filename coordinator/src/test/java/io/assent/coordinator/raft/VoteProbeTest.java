package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.PeerProbes.Result;
import io.assent.protocol.SystemTest;
import io.assent.transport.BearerToken;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the probe from one follower to the other, in a cluster of three nodes with a secret. */
@SystemTest
class VoteProbeTest {

    @AutoClose
    private LogCluster cluster;

    private int target;
    private VoteProbe probe;

    @BeforeEach
    void startCluster(@TempDir Path directory) {
        cluster =
                new LogCluster(directory, 3, 1, Map.of()).withSecrets("secret").startAll();
        int source = cluster.pinLeader(0) % 3 + 1;
        target = source % 3 + 1;
        probe = new VoteProbes(cluster.node(source).raft()).probes().get("n" + target);
    }

    /** Repeats a probe while a stalled node makes it time out. */
    static Result resultOf(VoteProbe probe) {
        return eventually()
                .until(() -> probe.run().filter(result -> !"TIMEOUT".equals(result.cause())), Optional::isPresent)
                .orElseThrow();
    }

    @Test
    void succeedsWithoutChangingThePeerAndFailsOnceThePeerHasStopped() {
        Log.Leadership before = cluster.node(target).log(0).leadership();

        assertThat(resultOf(probe)).isEqualTo(Result.SUCCESS);
        assertThat(cluster.node(target).log(0).leadership()).isEqualTo(before);
        assertThat(cluster.node(target)
                        .meters()
                        .counter("assent.raft.rejections")
                        .count())
                .isZero();

        cluster.kill(target);
        assertThat(resultOf(probe).cause()).isEqualTo("UNREACHABLE");
    }

    @Test
    void isRejectedWithAnotherSecret() {
        PeerCredentials other = new PeerCredentials(null, () -> List.of(BearerToken.of("other")));

        Result result = resultOf(new VoteProbe(other, probe.log(), probe.division(), probe.voter()));

        assertThat(result.cause()).isEqualTo("REJECTED");
        assertThat(result.detail()).contains("does not hold this cluster's secret");
    }

    @Test
    void usesTheAddressThatRatisHasKeptForThePeer() {
        RaftPeer moved =
                RaftPeer.newBuilder(probe.voter()).setAddress("127.0.0.1:0").build();

        assertThat(resultOf(new VoteProbe(probe.credentials(), probe.log(), probe.division(), moved)))
                .isEqualTo(Result.SUCCESS);
    }
}
