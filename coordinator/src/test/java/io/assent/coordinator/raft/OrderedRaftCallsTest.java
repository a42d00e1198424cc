package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static io.assent.coordinator.raft.ScriptedPeer.entries;
import static io.assent.coordinator.raft.ScriptedReplica.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Tests that a real follower keeps Raft's rules when requests overlap with its syncs. Its leader n2 has term 1, and has
 * sent it the entry with index 0.
 */
@SystemTest
class OrderedRaftCallsTest {

    private ScriptedReplica follower;
    private ScriptedPeer leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        follower = new ScriptedReplica(directory);
        leader = follower.peer("n2", 1);
        await(leader.append(null, -1, follower.members(1, 0, 3)));
    }

    @AfterEach
    void stop() {
        follower.close();
    }

    private static TermIndex entry(long index) {
        return TermIndex.valueOf(1, index);
    }

    /** Sends entry 1, whose sync cannot finish while the caller holds the disk. */
    private CompletableFuture<AppendEntriesReplyProto> beginSync() {
        var reply = leader.append(entry(0), -1, entries(1, 1, 1));
        follower.awaitAppended(1);
        return reply;
    }

    @Test
    void deniesItsVoteToACandidateThatLacksAnEntryWaitingBehindASync() {
        CompletableFuture<AppendEntriesReplyProto> waiting;
        CompletableFuture<Boolean> vote;
        synchronized (follower.disk()) {
            var _ = beginSync();
            waiting = leader.append(entry(1), -1, entries(1, 2, 2));
            follower.awaitArrival(waiting, 1);
            vote = follower.peer("n3", 2).requestVote(entry(1));
            follower.awaitArrival(vote, 2);
        }

        assertThat(await(waiting).getMatchIndex()).isEqualTo(2);
        assertThat(await(vote)).isFalse();
    }

    @Test
    void storesAllEntriesOfALongerVersionOfAWaitingRequest() {
        CompletableFuture<AppendEntriesReplyProto> longer;
        synchronized (follower.disk()) {
            var _ = beginSync();
            follower.awaitArrival(leader.append(entry(1), -1, entries(1, 2, 2)), 1);
            longer = leader.append(entry(1), -1, entries(1, 2, 4));
            follower.awaitArrival(longer, 2);
        }

        assertThat(await(longer).getMatchIndex()).isEqualTo(4);
        assertThat(follower.raftLog().getFlushIndex()).isEqualTo(4);
    }

    @Test
    void acknowledgesARepeatedEntryOnlyAfterItsSync() {
        CompletableFuture<AppendEntriesReplyProto> repeated;
        synchronized (follower.disk()) {
            var _ = beginSync();
            repeated = leader.append(entry(0), -1, entries(1, 1, 1));
            follower.awaitArrival(repeated, 1);

            assertThat(repeated).isNotDone();
        }
        assertThat(await(repeated).getMatchIndex()).isEqualTo(1);
    }

    @Test
    void acceptsTheLeadershipOnlyAfterItsSync() {
        CompletableFuture<Boolean> accepted;
        synchronized (follower.disk()) {
            var _ = beginSync();
            accepted = leader.transferLeadership(entry(1));
            follower.awaitArrival(accepted, 1);

            assertThat(accepted).isNotDone();
        }
        assertThat(await(accepted)).isTrue();
    }

    @Test
    void heartbeatAcknowledgesItsPreviousEntryOnlyIfTheLogHasIt() {
        await(leader.append(entry(0), -1, entries(1, 1, 3)));
        follower.awaitAppended(3);

        assertThat(await(leader.append(entry(2), -1)).getMatchIndex()).isEqualTo(2);
        AppendEntriesReplyProto mismatch = await(follower.peer("n3", 2).append(TermIndex.valueOf(2, 3), -1));
        assertThat(mismatch.getResult()).isEqualTo(AppendResult.INCONSISTENCY);
        assertThat(mismatch.getMatchIndex()).isEqualTo(-1);
    }

    @Test
    void heartbeatPassesASyncButNeitherAcknowledgesNorCommits() {
        synchronized (follower.disk()) {
            var _ = beginSync();

            AppendEntriesReplyProto reply = await(leader.append(entry(1), 1));

            assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
            assertThat(reply.getMatchIndex()).isEqualTo(-1);
            assertThat(follower.log().commitIndex()).isEqualTo(-1);
        }
    }

    @Test
    void lateRequestDoesNotUndoAChangeOfMembers() {
        await(leader.append(entry(0), -1, entries(1, 1, 1)[0], follower.members(1, 2, 2)));

        AppendEntriesReplyProto late = await(leader.append(entry(0), -1, entries(1, 1, 1)));

        assertThat(late.getMatchIndex()).isEqualTo(1);
        assertThat(follower.memberCount()).isEqualTo(2);
    }

    @Test
    void replacesTheFirstEntryOfAnUnsuccessfulLeader() {
        ScriptedPeer successor = follower.peer("n3", 4);
        LogEntryProto first = follower.members(2, 0, 3);

        assertThat(await(successor.append(null, 1)).getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(await(successor.append(null, 1, first, follower.members(4, 1, 3)))
                        .getResult())
                .isEqualTo(AppendResult.SUCCESS);

        assertThat(follower.raftLog().getTermIndex(0)).isEqualTo(TermIndex.valueOf(2, 0));
        eventually().until(() -> follower.log().commitIndex() == 1);
    }

    @Test
    void declinesTheLeadershipUntilItHasAppliedItsBacklog() {
        synchronized (ReflectionTestUtils.getField(follower.log().machine(), "applyLock")) {
            await(leader.append(entry(0), 1_100, entries(1, 1, 1_100)));

            assertThat(await(leader.transferLeadership(entry(1_100)))).isFalse();
        }
        eventually().until(() -> follower.log().appliedIndex() == 1_100);
        assertThat(await(leader.transferLeadership(entry(1_100)))).isTrue();
    }

    @Test
    void refusesRequestsBeyondTheLimitAndForgetsThoseOfABrokenConnection() {
        ScriptedPeer reconnected = follower.peer("n2", 1);
        synchronized (follower.disk()) {
            var _ = beginSync();
            follower.awaitArrival(leader.append(entry(1), -1, entries(1, 2, 2)), 1);
            IntStream.rangeClosed(2, RequestGate.MAX_REQUESTS)
                    .forEach(waiting ->
                            follower.awaitArrival(reconnected.append(entry(1), -1, entries(1, 2, 2)), waiting));

            assertThatThrownBy(() -> await(reconnected.append(entry(1), -1, entries(1, 2, 2))))
                    .hasRootCauseMessage("UNAVAILABLE: The replica is waiting for its disk");
            reconnected.close();
            eventually().until(() -> follower.log().gate().size() == 1);
        }
    }
}
