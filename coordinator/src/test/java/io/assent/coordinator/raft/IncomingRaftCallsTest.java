package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
class IncomingRaftCallsTest {

    @TempDir
    private Path directory;

    @Test
    void aNodeStartsAlthoughASnapshotArrivesWhileItsGroupOpens() {
        try (LogCluster cluster = new LogCluster(directory, 2, 1, Map.of());
                ScriptedPeer leader = new ScriptedPeer("n2", 1, cluster.peers().getFirst())) {
            Node node = cluster.create(1, cluster.dataDir(1));
            CompletableFuture<Node> started;
            Throwable rejection;
            // The start waits for this monitor after it has opened the state machine, and before it opens the log.
            synchronized (node.log(0).logObserver()) {
                started = CompletableFuture.supplyAsync(() -> cluster.start(1, node));
                eventually().until(() -> node.log(0).machine().getLifeCycleState() == LifeCycle.State.RUNNING);
                rejection = catchThrowable(() -> ScriptedReplica.await(
                        leader.beginSnapshot(TermIndex.valueOf(1, 100), ScriptedPeer.members(1, 0))));
            }

            assertThat(started).succeedsWithin(LogCluster.MAX_WAIT);
            assertThat(rejection).hasRootCauseMessage("UNAVAILABLE: Group 0 is not open on this node");
        }
    }
}
