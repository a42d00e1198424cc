package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.ScriptedPeer.entries;
import static io.assent.coordinator.raft.ScriptedReplica.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the start of a snapshot to a real follower, which has the uncommitted entries 0 to 9 of term 2. */
@SystemTest
class SnapshotReceiverTest {

    private ScriptedReplica follower;
    private ScriptedPeer leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        follower = new ScriptedReplica(directory);
        leader = follower.peer("n2", 2);
        await(leader.append(null, -1, follower.members(2, 0, 3)));
        await(leader.append(TermIndex.valueOf(2, 0), -1, entries(2, 1, 9)));
    }

    @AfterEach
    void stop() {
        follower.close();
    }

    @Test
    void logThatContainsTheSnapshotIsCommittedInstead() {
        var reply = await(leader.beginSnapshot(TermIndex.valueOf(2, 5), follower.members(2, 0, 3)));

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
        assertThat(follower.log().commitIndex()).isEqualTo(5);
        assertThat(follower.raftLog().getNextIndex()).isEqualTo(10);
    }

    @Test
    void logThatConflictsWithTheSnapshotIsCutBeforeIt() {
        var reply = await(follower.peer("n3", 3).beginSnapshot(TermIndex.valueOf(3, 5), follower.members(3, 3, 3)));

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
        assertThat(follower.raftLog().getNextIndex()).isEqualTo(5);
        assertThat(follower.raftLog().getFlushIndex()).isEqualTo(4);
    }

    @Test
    void chunkWaitsForAWrite() {
        CompletableFuture<InstallSnapshotReplyProto> reply;
        synchronized (follower.disk()) {
            var _ = leader.append(TermIndex.valueOf(2, 9), -1, entries(2, 10, 10));
            follower.awaitAppended(10);
            reply = leader.beginSnapshot(TermIndex.valueOf(2, 100), follower.members(2, 0, 3));
            follower.awaitArrival(reply, 1);

            assertThat(reply).isNotDone();
        }
        assertThat(await(reply).getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
    }

    @Test
    void chunkOfADeposedLeaderChangesNeitherTheMembersNorTheLog() {
        var reply = await(follower.peer("n3", 1).beginSnapshot(TermIndex.valueOf(1, 5), follower.members(1, 0, 2)));

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(follower.memberCount()).isEqualTo(3);
        assertThat(follower.raftLog().getNextIndex()).isEqualTo(10);
    }

    @Test
    void lateChunkDoesNotUndoAChangeOfMembers() {
        await(leader.append(TermIndex.valueOf(2, 9), 9, follower.members(2, 10, 2)));

        await(leader.beginSnapshot(TermIndex.valueOf(2, 5), follower.members(2, 0, 3)));

        assertThat(follower.memberCount()).isEqualTo(2);
    }
}
