package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reproduces the faults in {@code docs/internals/ratis.md} with Ratis alone. Each test asserts the
 * wrong behavior, so it fails when a release of Ratis has corrected it.
 *
 * <p>The server is a follower with the default settings, except that it starts no election. Its log has the uncommitted
 * entries 0 to 3 of term 1.
 */
@SystemTest
class RatisFaultsTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(90);
    private static final TermIndex SNAPSHOT = TermIndex.valueOf(2, 2);

    private final List<RaftPeer> peers = Stream.of("n1", "n2", "n3")
            .map(id -> RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:0").build())
            .toList();
    private final RaftGroup group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
    private final SlowDisk disk = new SlowDisk();
    private RaftServer server;
    private RaftServer.Division follower;
    private RaftLog log;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        RaftProperties settings = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(settings, List.of(directory.toFile()));
        GrpcConfigKeys.Server.setHost(settings, "127.0.0.1");
        RaftServerConfigKeys.Rpc.setTimeoutMin(settings, TimeDuration.ONE_MINUTE.multiply(10));
        RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.ONE_MINUTE.multiply(11));
        server = RaftServer.newBuilder()
                .setServerId(peers.getFirst().getId())
                .setGroup(group)
                .setStateMachine(disk)
                .setProperties(settings)
                .build();
        server.start();
        follower = server.getDivision(group.getGroupId());
        log = follower.getRaftLog();
        append(1, null, -1, entries(1, 0, 3)).join();
    }

    @AfterEach
    void stop() throws IOException {
        disk.resume();
        server.close();
    }

    @Test
    void followerAcknowledgesAnEntryAfterVotingForACandidateThatLacksIt() throws IOException {
        stallInTheSyncOfEntry4();
        var queued = append(1, TermIndex.valueOf(1, 4), -1, entries(1, 5, 5));

        var vote = server.requestVote(RequestVoteRequestProto.newBuilder()
                .setServerRequest(header(2))
                .setCandidateTerm(2)
                .setCandidateLastEntry(TermIndex.valueOf(1, 4).toProto())
                .build());
        disk.resume();

        assertThat(vote.getServerReply().getSuccess()).isTrue();
        assertThat(queued.join().getMatchIndex()).isEqualTo(5);
    }

    @Test
    void followerAcknowledgesALongerResendThatItHasDropped() throws IOException {
        stallInTheSyncOfEntry4();
        var _ = append(1, TermIndex.valueOf(1, 4), -1, entries(1, 5, 5));

        var longer = append(1, TermIndex.valueOf(1, 4), -1, entries(1, 5, 9));
        disk.resume();

        assertThat(longer.join().getMatchIndex()).isEqualTo(9);
        assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 5));
    }

    @Test
    void heartbeatCommitsEntriesThatAQueuedRequestWillReplace() throws IOException {
        stallInTheSyncOfEntry4();
        var _ = append(2, TermIndex.valueOf(1, 0), -1, entries(2, 1, 2));

        append(2, TermIndex.valueOf(2, 2), 2).join();

        assertThat(log.getTermIndex(log.getLastCommittedIndex())).isEqualTo(TermIndex.valueOf(1, 2));
    }

    @Test
    void heartbeatWithoutAPreviousEntryCommitsTheFirstOne() throws IOException {
        append(2, null, 7).join();

        assertThat(log.getLastCommittedIndex()).isZero();
    }

    @Test
    void heartbeatAcknowledgesNothing() throws IOException {
        var reply = append(1, TermIndex.valueOf(1, 3), -1).join();

        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(reply.getMatchIndex()).isEqualTo(RaftLog.INVALID_LOG_INDEX);
    }

    @Test
    void oneFailedAppendFailsAllLaterOnes() throws IOException {
        assertThatThrownBy(append(1, TermIndex.valueOf(1, 3), -1, entries(0, 4, 4))::join)
                .hasMessageContaining("Entry term less than");

        assertThatThrownBy(append(1, TermIndex.valueOf(1, 3), -1, entries(1, 4, 4))::join)
                .hasMessageContaining("Entry term less than");
    }

    @Test
    void lateRequestUndoesAChangeOfMembersThatStaysInTheLog() throws IOException {
        append(1, TermIndex.valueOf(1, 3), -1, twoMembers(4)).join();

        append(1, TermIndex.valueOf(1, 2), -1, entries(1, 3, 3)).join();

        assertThat(log.get(4).hasConfigurationEntry()).isTrue();
        assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(3);
    }

    @Test
    void rejectedSnapshotChunkChangesTheMembers() throws IOException {
        append(2, TermIndex.valueOf(1, 3), -1).join();

        var reply = installSnapshot(1, TermIndex.valueOf(1, 2));

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);
    }

    @Test
    void installedSnapshotLeavesAConflictingLog() throws IOException {
        var reply = installSnapshot(2, SNAPSHOT);

        assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
        assertThat(log.getTermIndex(log.getLastCommittedIndex())).isEqualTo(TermIndex.valueOf(1, 2));
    }

    @Test
    void failedWriteReplacesAFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("raft-meta"), "term=1");

        assertThatThrownBy(() -> {
                    try (var _ = new AtomicFileOutputStream(file.toFile())) {
                        throw new IOException("No space left on device");
                    }
                })
                .isInstanceOf(IOException.class);

        assertThat(file).isEmptyFile();
    }

    private void stallInTheSyncOfEntry4() throws IOException {
        disk.stall();
        var _ = append(1, TermIndex.valueOf(1, 3), -1, entries(1, 4, 4));
        await().atMost(MAX_WAIT).until(() -> log.getNextIndex() == 5);
    }

    /** Sends entries, or a heartbeat if there are none. The previous entry may be null. */
    private CompletableFuture<AppendEntriesReplyProto> append(
            long term, TermIndex previous, long commitIndex, LogEntryProto... entries) throws IOException {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(term))
                .setLeaderTerm(term)
                .setLeaderCommit(commitIndex)
                .addAllEntries(List.of(entries));
        return server.appendEntriesAsync(
                (previous == null ? request : request.setPreviousLog(previous.toProto())).build());
    }

    /** Sends a whole snapshot without files, from a leader whose group has two members. */
    private InstallSnapshotReplyProto installSnapshot(long term, TermIndex snapshot) throws IOException {
        return server.installSnapshot(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header(term))
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(twoMembers(1))
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setTermIndex(snapshot.toProto())
                        .setDone(true))
                .build());
    }

    /** The sender is n2 in term 1, and n3 in term 2. */
    private RaftRpcRequestProto header(long term) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeerId.valueOf("n" + (term + 1)).toByteString())
                .setReplyId(server.getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group.getGroupId()))
                .build();
    }

    private static LogEntryProto[] entries(long term, long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ClientId.randomId().toByteString()))
                        .build())
                .toArray(LogEntryProto[]::new);
    }

    private LogEntryProto twoMembers(long index) {
        return LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(ProtoUtils.toRaftPeerProtos(peers.subList(0, 2))))
                .build();
    }

    /** A state machine that can hold back the log's syncs, because the log waits for its flush. */
    private static final class SlowDisk extends BaseStateMachine {

        private final CompletableFuture<Void> resumed = new CompletableFuture<>();
        private volatile boolean stalled;
        private volatile boolean installed;

        void stall() {
            stalled = true;
        }

        void resume() {
            resumed.complete(null);
        }

        @Override
        public CompletableFuture<Void> flush(long index) {
            return stalled ? resumed : CompletableFuture.completedFuture(null);
        }

        @Override
        public LifeCycle.State getLifeCycleState() {
            return LifeCycle.State.PAUSED; // As Ratis expects when it loads a snapshot.
        }

        @Override
        public void reinitialize() {
            setLastAppliedTermIndex(SNAPSHOT);
        }

        @Override
        public SnapshotInfo getLatestSnapshot() {
            return installed ? new FileListSnapshotInfo(List.of(), SNAPSHOT) : null;
        }

        @Override
        public void pause() {
            installed = true;
        }
    }
}
