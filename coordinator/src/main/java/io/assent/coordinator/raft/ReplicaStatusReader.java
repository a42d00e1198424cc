package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.Replica;
import io.assent.coordinator.leader.Log.Role;
import io.assent.protocol.state.ClusterNode;
import java.util.List;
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
final class ReplicaStatusReader {

    /** A follower that has not responded for longer than this is reported as {@code UNKNOWN}. */
    private static final long UNRESPONSIVE_MILLIS = 5_000;

    private static final int READ_ATTEMPTS = 3;

    private ReplicaStatusReader() {}

    /** The status of a follower as seen by its leader. */
    record Follower(String replica, long millisSinceResponse, long matchIndex) {}

    static List<Replica> of(Topology.Group group, String self, RaftServer.@Nullable Division division) {
        // The log of a closed replica cannot be read.
        return group.nodes().stream()
                .map(node -> division == null || !division.getInfo().isAlive()
                        ? new Replica(node, null, Role.UNKNOWN, null, null)
                        : of(node, self, division))
                .toList();
    }

    private static Replica of(String node, String self, RaftServer.Division division) {
        String id = division.getRaftConf().getCurrentPeers().stream()
                .map(peer -> peer.getId().toString())
                .filter(member -> ClusterNode.nodeOf(member).equals(node))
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
        } else if (node.equals(ClusterNode.nodeOf(self))) {
            return new Replica(node, id, info.isCandidate() ? Role.CANDIDATE : Role.FOLLOWER, last, null);
        } else if (id != null && RaftPeerId.valueOf(id).equals(info.getLeaderId())) {
            return new Replica(node, id, Role.LEADER, null, 0L);
        }
        return new Replica(node, id, Role.UNKNOWN, null, null);
    }

    /**
     * Returns the followers of this replica, or an empty list if it is not the leader or they keep changing.
     *
     * <p>Ratis reports match indexes without ids, in the order of the leader's senders. A sender that is restarted
     * moves to the end, so the ids are read before and after the indexes, and must agree.
     */
    static List<Follower> followers(RaftServer.Division division) {
        DivisionInfo info = division.getInfo();
        for (int attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
            List<String> ids = idsOf(senders(info));
            long[] matchIndexes = info.getFollowerMatchIndices();
            List<ServerRpcProto> senders = senders(info);
            if (matchIndexes != null && matchIndexes.length == ids.size() && ids.equals(idsOf(senders))) {
                return IntStream.range(0, ids.size())
                        .mapToObj(i ->
                                new Follower(ids.get(i), senders.get(i).getLastRpcElapsedTimeMs(), matchIndexes[i]))
                        .toList();
            }
        }
        return List.of();
    }

    private static List<ServerRpcProto> senders(DivisionInfo info) {
        try {
            return info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        } catch (IllegalStateException e) {
            return List.of(); // The leader is stepping down: Ratis throws if the term has changed.
        }
    }

    private static List<String> idsOf(List<ServerRpcProto> senders) {
        return senders.stream()
                .map(sender -> sender.getId().getId().toStringUtf8())
                .toList();
    }
}
