package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops the commits of a real leader in ways that Ratis does not notice. */
@SystemTest
class StallGuardTest {

    @TempDir
    private Path directory;

    private static void append(Log log) {
        log.append(LogCluster.nextBatch(), log.leadership().term(), List.of());
    }

    @Test
    void anotherReplicaLeadsWhileTheLeadersDiskIsStalled() {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of()).startAll()) {
            cluster.commit(0);
            GroupLog stalled = cluster.node(cluster.awaitLeader(0)).log(0);

            synchronized (stalled.logObserver()) {
                append(stalled);

                eventually()
                        .until(() -> cluster.running().stream()
                                .anyMatch(node -> node.log(0) != stalled
                                        && node.log(0).leadership().ready()));
            }
        }
    }

    /** Ratis rejects all writes during a transfer, and this one would last for an hour. */
    @Test
    void groupCommitsAgainAlthoughATransferNeverEnds() throws Exception {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of()).startAll()) {
            long term = cluster.commit(0).term();
            int leader = cluster.awaitLeader(0);
            int lost = leader % 3 + 1;
            cluster.kill(lost);
            cluster.commit(0);
            GroupLog log = cluster.node(leader).log(0);
            RaftServer.Division division = log.division();
            var _ = division.getRaftServer()
                    .transferLeadershipAsync(new TransferLeadershipRequest(
                            ClientId.randomId(),
                            division.getId(),
                            log.id(),
                            0,
                            RaftPeerId.valueOf("n" + lost),
                            3_600_000));

            eventually().until(() -> cluster.commit(0).term() > term);
        }
    }

    @Test
    void onlyReplicaReportsThatItCannotCommitWhileItsDiskIsStalled() {
        try (LogCluster cluster = new LogCluster(directory, 1, 1, Map.of()).startAll()) {
            Node node = cluster.node(cluster.pinLeader(0));
            GroupLog log = node.log(0);
            eventually().until(log::canCommit);

            synchronized (log.logObserver()) {
                append(log);

                eventually().until(() -> !log.canCommit());
                assertThat(log.leadership().ready()).isTrue();
                assertThat(node.meters().get("assent.log.stalled").gauge().value())
                        .isOne();
            }
            eventually().until(log::canCommit);
        }
    }

    @Test
    void followerReportsNoCommitsUntilItsLeadersFirstEntryHasCommitted() {
        try (ScriptedReplica follower = new ScriptedReplica(directory)) {
            ScriptedPeer leader = follower.peer("n2", 1);
            ScriptedReplica.await(leader.append(null, -1, follower.members(1, 0, 3)));

            assertThat(follower.log().leadership().leader()).isEqualTo("n2");
            assertThat(follower.log().canCommit()).isFalse();

            ScriptedReplica.await(leader.append(null, 0, follower.members(1, 0, 3)));
            eventually().until(follower.log()::canCommit);
        }
    }
}
