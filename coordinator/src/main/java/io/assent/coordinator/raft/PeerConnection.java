package io.assent.coordinator.raft;

import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;

/** A short-lived connection to another node's Raft port, which shares nothing with the connections of Ratis. */
record PeerConnection(ManagedChannel channel) implements AutoCloseable {

    /** Creates a connection with an SSL context of its own, because a resumed session would skip the certificates. */
    static PeerConnection to(String address, PeerCredentials credentials) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(address)
                .proxyDetector(target -> null)
                .disableRetry();
        credentials
                .tlsConfig()
                .ifPresentOrElse(
                        tls -> builder.sslContext(GrpcUtil.buildSslContextForClient(tls)), builder::usePlaintext);
        return new PeerConnection(builder.build());
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
