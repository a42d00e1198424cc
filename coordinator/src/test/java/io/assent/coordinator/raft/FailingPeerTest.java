package io.assent.coordinator.raft;

import static io.assent.coordinator.raft.LogCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two real nodes beside a third address, at which each stream of entries fails with its first request. */
@SystemTest
class FailingPeerTest {

    private static final AtomicBoolean DESERIALIZED = new AtomicBoolean();

    private final AtomicInteger openStreams = new AtomicInteger();
    private final AtomicInteger failedStreams = new AtomicInteger();

    @TempDir
    private Path directory;

    @Test
    void leaderEndsItsUnusedStreamsAndDeserializesNoException() throws IOException {
        try (LogCluster cluster = new LogCluster(directory, 3, 1, Map.of())) {
            Topology.Peer third = cluster.peers().getLast();
            Server peer = NettyServerBuilder.forAddress(new InetSocketAddress(third.host(), third.port()))
                    .addService(new FailingService())
                    .build()
                    .start();
            try {
                cluster.start(1);
                cluster.start(2);

                eventually().until(() -> failedStreams.get() >= 12);

                eventually().until(() -> openStreams.get() <= 2);
                assertThat(DESERIALIZED).isFalse();
            } finally {
                peer.shutdownNow();
            }
        }
    }

    private final class FailingService extends RaftServerProtocolServiceImplBase {

        @Override
        public StreamObserver<AppendEntriesRequestProto> appendEntries(
                StreamObserver<AppendEntriesReplyProto> replies) {
            openStreams.incrementAndGet();
            AtomicBoolean open = new AtomicBoolean(true);
            return new StreamObserver<>() {
                @Override
                public void onNext(AppendEntriesRequestProto request) {
                    if (end()) {
                        failedStreams.incrementAndGet();
                        replies.onError(GrpcUtil.wrapException(new TracedException()));
                    }
                }

                @Override
                public void onError(Throwable cause) {
                    end();
                }

                @Override
                public void onCompleted() {
                    end();
                }

                private boolean end() {
                    return open.getAndSet(false) && openStreams.decrementAndGet() >= 0;
                }
            };
        }
    }

    private static final class TracedException extends IOException {

        private static final long serialVersionUID = 1L;

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            DESERIALIZED.set(true);
        }
    }
}
