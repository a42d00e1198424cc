package io.assent.coordinator.raft;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.ProtoUtils;

/**
 * Finds out which nodes of this cluster run a release that sends no credentials on the Raft port.
 *
 * <p>Such a release also serves the administration API of Ratis, which later ones reject. Asking at a node's configured
 * address needs no stored state, so the exemption ends with the upgrade of that node and returns with its rollback.
 */
final class EarlierReleaseProbe {

    private static final long TIMEOUT_SECONDS = 3;
    private static final long VALIDITY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Probe(boolean earlier, long at) {}

    private final Supplier<Topology> topology;
    private final PeerCredentials credentials;

    /** The latest result for each node that has been a peer. */
    private final Map<String, Probe> probes = new ConcurrentHashMap<>();

    EarlierReleaseProbe(Supplier<Topology> topology, PeerCredentials credentials) {
        this.topology = topology;
        this.credentials = credentials;
    }

    /** Returns whether the node is a peer that runs an earlier release. May block until the timeout. */
    boolean includes(String node) {
        return topology.get()
                .peer(node)
                .filter(peer -> probes.compute(
                                node,
                                (key, last) -> last != null && System.nanoTime() - last.at() < VALIDITY_NANOS
                                        ? last
                                        : new Probe(servesAdministration(peer), System.nanoTime()))
                        .earlier())
                .isPresent();
    }

    private boolean servesAdministration(Topology.Peer peer) {
        try (PeerConnection connection = PeerConnection.to(peer.address(), credentials)) {
            RaftRpcRequestProto.Builder header = RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ClientId.randomId().toByteString())
                    .setReplyId(RaftPeerId.valueOf(peer.node()).toByteString())
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GroupIds.idOf(0)));
            // A deadline of the call that is being checked must not end the probe, whose result other calls share.
            Context.ROOT.run(() -> AdminProtocolServiceGrpc.newBlockingStub(connection.channel())
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .groupList(GroupListRequestProto.newBuilder()
                            .setRpcRequest(header)
                            .build()));
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }
}
