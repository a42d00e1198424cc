package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.coordinator.raft.LogCluster.Node;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SystemTest
class IncomingRaftCallsTest {

    @TempDir
    private Path directory;

    @Test
    void aNodeStartsAlthoughASnapshotArrivesWhileItsGroupOpens() {
        try (LogCluster cluster = new LogCluster(directory, 2, 1, Map.of())) {
            Node node = cluster.create(1, cluster.dataDir(1));
            CompletableFuture<Node> started;
            Throwable rejection;
            // The start waits for this monitor after it has opened the state machine, and before it opens the log.
            synchronized (node.log(0).logObserver()) {
                started = CompletableFuture.supplyAsync(() -> cluster.start(1, node));
                eventually().until(() -> node.log(0).machine().getLifeCycleState() == LifeCycle.State.RUNNING);
                rejection =
                        catchThrowable(() -> sendSnapshotChunk(cluster.peers().getFirst()));
            }

            assertThat(started).succeedsWithin(LogCluster.MAX_WAIT);
            assertThat(rejection).hasMessage("UNAVAILABLE: Group 0 is not open on this node");
        }
    }

    @Test
    void followerReplacesTheFirstEntryOfAnUnsuccessfulLeader() throws Exception {
        Map<String, String> noElection = Map.of("election.timeout-min", "10m", "election.timeout-max", "11m");
        try (LogCluster cluster = new LogCluster(directory, 3, 1, noElection)) {
            RaftServer.Division follower = cluster.start(1).log(0).division();
            Topology.Peer peer = cluster.peers().getFirst();
            RaftConfiguration members = follower.getRaftConf();
            LogEntryProto abandoned = LogProtoUtils.toLogEntryProto(members, 3L, 0);
            LogEntryProto first = LogProtoUtils.toLogEntryProto(members, 2L, 0);
            LogEntryProto second = LogProtoUtils.toLogEntryProto(members, 4L, 1);

            assertThat(appendFromStart(peer, "n2", 3, -1, abandoned)).isEqualTo(AppendResult.SUCCESS);
            assertThat(appendFromStart(peer, "n3", 4, 1)).isEqualTo(AppendResult.SUCCESS);
            assertThat(appendFromStart(peer, "n3", 4, 1, first, second)).isEqualTo(AppendResult.SUCCESS);

            assertThat(follower.getRaftLog().getTermIndex(0)).isEqualTo(TermIndex.valueOf(2, 0));
            eventually().until(() -> follower.getRaftLog().getLastCommittedIndex() == 1);
        }
    }

    /** Sends an append request that names no previous entry. Without entries, it is a heartbeat. */
    private static AppendResult appendFromStart(
            Topology.Peer receiver, String leader, long term, long commitIndex, LogEntryProto... entries)
            throws Exception {
        AppendEntriesRequestProto request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(leader, receiver))
                .setLeaderTerm(term)
                .setLeaderCommit(commitIndex)
                .addAllEntries(List.of(entries))
                .build();
        // The stream stays open until the response, because Ratis ends it as soon as the leader does.
        try (PeerConnection connection = connect(receiver)) {
            var stream = ClientCalls.blockingBidiStreamingCall(
                    connection.channel(), RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), CallOptions.DEFAULT);
            stream.write(request);
            return stream.read(LogCluster.MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                    .getResult();
        }
    }

    /** Sends the first chunk of a snapshot in the name of n2. */
    private static void sendSnapshotChunk(Topology.Peer receiver) {
        InstallSnapshotRequestProto chunk = InstallSnapshotRequestProto.newBuilder()
                .setLeaderTerm(1)
                .setServerRequest(header("n2", receiver))
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setTermIndex(TermIndex.valueOf(1, 100).toProto()))
                .build();
        try (PeerConnection connection = connect(receiver)) {
            ClientCalls.blockingUnaryCall(
                    connection.channel(),
                    RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(),
                    CallOptions.DEFAULT,
                    chunk);
        }
    }

    private static RaftRpcRequestProto header(String sender, Topology.Peer receiver) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeerId.valueOf(sender).toByteString())
                .setReplyId(RaftPeerId.valueOf(receiver.node()).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GroupIds.idOf(0)))
                .build();
    }

    private static PeerConnection connect(Topology.Peer receiver) {
        Metadata headers = new Metadata();
        headers.put(
                PeerCredentials.HEADER,
                new PeerCredentials(null, List::of).ownTokens().toHeader());
        ManagedChannel channel = NettyChannelBuilder.forTarget(receiver.address())
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        return new PeerConnection(channel);
    }
}
