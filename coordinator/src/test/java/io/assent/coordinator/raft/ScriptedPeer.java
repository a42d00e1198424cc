package io.assent.coordinator.raft;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;

/**
 * Sends Raft requests for group 0 to a real node, in the name of another. Each request has a call of its own, as if the
 * connection had broken after the previous one.
 */
final class ScriptedPeer implements AutoCloseable {

    /** The settings with which the receiver never starts an election. */
    static final Map<String, String> NO_ELECTION = Map.of("election.timeout-min", "10m", "election.timeout-max", "11m");

    private static final AtomicLong CALL_IDS = new AtomicLong();

    private final String name;
    private final long term;
    private final Topology.Peer receiver;
    private final PeerCredentials credentials = new PeerCredentials(null, List::of);
    private final PeerConnection connection;

    ScriptedPeer(String name, long term, Topology.Peer receiver) {
        this.name = name;
        this.term = term;
        this.receiver = receiver;
        this.connection = PeerConnection.to(receiver.address(), credentials);
    }

    /** Returns empty batches with the indexes from first to last. */
    static LogEntryProto[] entries(long term, long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> {
                    byte[] batch = new LogEntry(new LogEntry.Origin("n2", 0), index, term, List.of()).toByteArray();
                    return LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                    .setClientId(ClientId.randomId().toByteString())
                                    .setLogData(ByteString.copyFrom(batch)))
                            .build();
                })
                .toArray(LogEntryProto[]::new);
    }

    /** Returns an entry that makes the given nodes the members. */
    static LogEntryProto members(long term, long index, Topology.Peer... nodes) {
        List<RaftPeerProto> replicas = Stream.of(nodes)
                .map(node -> RaftPeerProto.newBuilder()
                        .setId(ByteString.copyFromUtf8(node.node()))
                        .setAddress(node.address())
                        .setStartupRole(RaftPeerRole.FOLLOWER)
                        .build())
                .toList();
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(replicas))
                .build();
    }

    /** Sends entries, or a heartbeat if there are none. The previous entry may be null. */
    CompletableFuture<AppendEntriesReplyProto> append(TermIndex previous, long commitIndex, LogEntryProto... entries) {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setLeaderCommit(commitIndex)
                .addAllEntries(List.of(entries));
        if (previous != null) {
            request.setPreviousLog(previous.toProto());
        }
        return send(RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), request.build());
    }

    /** Asks for a vote, and completes with whether it is granted. */
    CompletableFuture<Boolean> requestVote(TermIndex lastEntry) {
        var request = RequestVoteRequestProto.newBuilder()
                .setServerRequest(header())
                .setCandidateTerm(term)
                .setCandidateLastEntry(lastEntry.toProto());
        return send(RaftServerProtocolServiceGrpc.getRequestVoteMethod(), request.build())
                .thenApply(reply -> reply.getServerReply().getSuccess());
    }

    /** Offers the leadership, and completes with whether the receiver starts an election. */
    CompletableFuture<Boolean> transferLeadership(TermIndex lastEntry) {
        var request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderLastEntry(lastEntry.toProto());
        return send(RaftServerProtocolServiceGrpc.getStartLeaderElectionMethod(), request.build())
                .thenApply(reply -> reply.getServerReply().getSuccess());
    }

    /** Sends the first chunk of a snapshot, without data. */
    CompletableFuture<InstallSnapshotReplyProto> beginSnapshot(TermIndex snapshot, LogEntryProto members) {
        var request = InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(members)
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setTermIndex(snapshot.toProto()));
        return send(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(), request.build());
    }

    private RaftRpcRequestProto header() {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeerId.valueOf(name).toByteString())
                .setReplyId(RaftPeerId.valueOf(receiver.node()).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GroupIds.idOf(0)))
                .setCallId(CALL_IDS.incrementAndGet())
                .build();
    }

    private <Q, R> CompletableFuture<R> send(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<R> reply = new CompletableFuture<>();
        Metadata headers = new Metadata();
        headers.put(PeerCredentials.HEADER, credentials.ownTokens().toHeader());
        ClientCall<Q, R> call = connection.channel().newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R message) {
                        reply.complete(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        reply.completeExceptionally(status.asRuntimeException());
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(request);
        // A stream stays open, because Ratis ends it as soon as the sender does.
        if (method.getType() == MethodDescriptor.MethodType.UNARY) {
            call.halfClose();
        }
        return reply;
    }

    @Override
    public void close() {
        connection.close();
    }
}
