package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.Replica;
import io.assent.coordinator.leader.Log.Role;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Derives the status of a group's replicas from Ratis. The leader knows the progress of all replicas, whereas a
 * follower knows only its own progress and the identity of the leader.
 */
final class Replicas {

    /** A follower that has not responded for longer than this is reported as {@code UNKNOWN}. */
    private static final long UNRESPONSIVE_MILLIS = 5_000;

    private Replicas() {}

    /** The status of a follower as seen by its leader. */
    record Follower(String replica, long millisSinceResponse, long matchIndex) {}

    static List<Replica> of(Topology.Group group, String self, RaftServer.@Nullable Division division) {
        return group.nodes().stream()
                .map(node ->
                        division == null ? new Replica(node, null, Role.UNKNOWN, null, null) : of(node, self, division))
                .toList();
    }

    private static Replica of(String node, String self, RaftServer.Division division) {
        String id = division.getRaftConf().getCurrentPeers().stream()
                .map(peer -> peer.getId().toString())
                .filter(member -> ReplicaId.nodeOf(member).equals(node))
                .findFirst()
                .orElse(null);
        long last = division.getRaftLog().getNextIndex() - 1;
        DivisionInfo info = division.getInfo();
        if (info.isLeader()) {
            if (self.equals(id)) {
                return new Replica(node, id, Role.LEADER, last, 0L);
            }
            for (Follower follower : followers(division)) {
                if (follower.replica().equals(id)) {
                    Role role = follower.millisSinceResponse() > UNRESPONSIVE_MILLIS ? Role.UNKNOWN : Role.FOLLOWER;
                    return new Replica(
                            node, id, role, follower.matchIndex(), Math.max(0, last - follower.matchIndex()));
                }
            }
        } else if (node.equals(ReplicaId.nodeOf(self))) {
            return new Replica(node, id, info.isCandidate() ? Role.CANDIDATE : Role.FOLLOWER, last, null);
        } else if (id != null && RaftPeerId.valueOf(id).equals(info.getLeaderId())) {
            return new Replica(node, id, Role.LEADER, null, 0L);
        }
        return new Replica(node, id, Role.UNKNOWN, null, null);
    }

    /** Returns the followers of this replica, or an empty list if it is not the leader. */
    static List<Follower> followers(RaftServer.Division division) {
        List<ServerRpcProto> rpcInfos;
        try {
            rpcInfos = division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        } catch (IllegalStateException e) {
            return List.of(); // The leader is stepping down: Ratis throws if the term has changed.
        }
        long[] matchIndexes = Optional.ofNullable(division.getInfo().getFollowerMatchIndices())
                .orElse(new long[0]);
        // Both lists follow the order of the leader's senders. Their sizes differ if that changed between the reads.
        return IntStream.range(0, Math.min(rpcInfos.size(), matchIndexes.length))
                .mapToObj(i -> new Follower(
                        rpcInfos.get(i).getId().getId().toStringUtf8(),
                        rpcInfos.get(i).getLastRpcElapsedTimeMs(),
                        matchIndexes[i]))
                .toList();
    }
}
