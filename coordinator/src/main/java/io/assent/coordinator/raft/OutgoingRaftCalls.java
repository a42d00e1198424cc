package io.assent.coordinator.raft;

import io.assent.coordinator.store.DamagedFileException;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * Adds this node's credentials and identity to its Raft requests, verifies the snapshot files that it sends, and ends the
 * streams that Ratis abandons.
 */
final class OutgoingRaftCalls implements ClientInterceptor {

    /** A sender has one stream for entries and one for heartbeats. */
    private static final int STREAMS_PER_SENDER = 2;

    /** The latest streams of the sender that runs on this thread. */
    private static final ThreadLocal<Deque<Call<?, ?>>> STREAMS = ThreadLocal.withInitial(ArrayDeque::new);

    private final PeerCredentials credentials;
    private final Map<Integer, GroupLog> groups;

    OutgoingRaftCalls(PeerCredentials credentials, Map<Integer, GroupLog> groups) {
        this.credentials = credentials;
        this.groups = groups;
    }

    /** Ratis has no hook for the channels to its peers, so this wraps its private factory of clients. */
    void install(RaftServer server) {
        RatisInternals.interceptClients(server, this);
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        Call<Q, R> call = new Call<>(next.newCall(method, options));
        if (method.equals(RaftServerProtocolServiceGrpc.getAppendEntriesMethod())) {
            // If one stream fails, the sender opens two new ones, but leaves the other open.
            Deque<Call<?, ?>> streams = STREAMS.get();
            if (streams.size() == STREAMS_PER_SENDER) {
                streams.remove().abandon();
            }
            streams.add(call);
        }
        return call;
    }

    /**
     * Moves the data of a request into a copy. Ratis keeps each request until its timeout, even after the response, so
     * eight seconds of a fast transfer would fill the heap. It does not read the data again.
     */
    static InstallSnapshotRequestProto takeChunks(InstallSnapshotRequestProto request) {
        InstallSnapshotRequestProto.Builder copy = request.toBuilder();
        List<FileChunkProto> chunks = request.getSnapshotChunk().getFileChunksList();
        for (int i = 0; i < chunks.size(); i++) {
            copy.getSnapshotChunkBuilder()
                    .setFileChunks(i, chunks.get(i).toBuilder().build());
            RatisInternals.clearData(chunks.get(i));
        }
        return copy.build();
    }

    private final class Call<Q, R> extends SimpleForwardingClientCall<Q, R> {

        private final MessageDigest digest = MD5FileUtil.newMD5();
        private volatile @Nullable GroupLog group;
        private volatile boolean abandoned;

        Call(ClientCall<Q, R> call) {
            super(call);
        }

        @Override
        public void start(ClientCall.Listener<R> listener, Metadata headers) {
            headers.put(PeerCredentials.HEADER, credentials.ownTokens().toHeader());
            super.start(new Replies(listener), headers);
        }

        void abandon() {
            abandoned = true;
            cancel("The sender has replaced this stream", null);
        }

        @Override
        @SuppressWarnings("unchecked")
        public void sendMessage(Q request) {
            Message owned =
                    request instanceof InstallSnapshotRequestProto install ? takeChunks(install) : (Message) request;
            RaftMessage message = new RaftMessage(owned);
            GroupLog log = groups.get(message.group());
            group = log;
            if (log != null && owned instanceof InstallSnapshotRequestProto install) {
                install.getSnapshotChunk().getFileChunksList().forEach(chunk -> verify(chunk, log));
            }
            super.sendMessage((Q) (log == null ? owned : message.withIncarnation(log.incarnation())));
        }

        /** The receiver would reject a damaged file, and Ratis would send it again forever. */
        private void verify(FileChunkProto chunk, GroupLog log) {
            digest.update(chunk.getData().asReadOnlyByteBuffer());
            if (chunk.getDone()
                    && !Arrays.equals(digest.digest(), chunk.getFileDigest().toByteArray())) {
                log.machine()
                        .onSnapshotDamaged(
                                new DamagedFileException(chunk.getFilename(), "does not match its checksum"));
            }
        }

        private final class Replies extends SimpleForwardingClientCallListener<R> {

            Replies(ClientCall.Listener<R> ratis) {
                super(ratis);
            }

            @Override
            public void onMessage(R reply) {
                GroupLog log = group;
                if (log != null
                        && reply instanceof InstallSnapshotReplyProto chunk
                        && chunk.getResult() == InstallSnapshotResult.SUCCESS) {
                    log.stallGuard().onChunkStored();
                }
                super.onMessage(reply);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                // Ratis would deserialize this Java object without a filter. Other trailers describe the exception too.
                trailers.discardAll(GrpcUtil.EXCEPTION_OBJECT_KEY);
                // The end of an old stream would make the sender replace its current ones.
                if (!abandoned) {
                    super.onClose(status, trailers);
                }
            }
        }
    }
}
