package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.Members;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership and changes the membership of the groups that this node leads, one replica at a time (Ongaro
 * 2014, section 4.1).
 *
 * <p>A node that has lost its data rejoins as a new replica. The lost replica is removed before the new one is added.
 * Both use the same address, so in any other order the leader would contact the new replica under the lost one's id.
 */
final class Membership {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /** How long a replica must be unreachable to count as lost, rather than slow or restarting. */
    private static final long LOST_AFTER_MILLIS = 5_000;

    /** How long a call waits for a change. Sufficient when the new replica has little to catch up on. */
    private static final long PATIENCE_MILLIS = 1_000;

    private static final String UNDER_WAY = "a membership change is in progress";

    private final Topology topology;
    private final LogProperties properties;

    Membership(Topology topology, LogProperties properties) {
        this.topology = topology;
        this.properties = properties;
    }

    /** Transfers leadership to an eligible replica if this node leads the group. Never completes exceptionally. */
    CompletableFuture<?> transfer(GroupLog log, Predicate<String> to) {
        RaftServer.Division division = log.division();
        String next = division == null || !division.getInfo().isLeader()
                ? null
                : successor(division, to).orElse(null);
        if (division == null || next == null) {
            return CompletableFuture.completedFuture(null);
        }
        int group = log.group().number();
        long timeout = Math.max(1, properties.transferTimeout().toMillis());
        var request = new TransferLeadershipRequest(
                ClientId.randomId(), division.getId(), log.id(), 0, RaftPeerId.valueOf(next), timeout);
        return EngineCall.failureOf(() -> division.getRaftServer().transferLeadershipAsync(request))
                .thenAccept(failure -> failure.ifPresentOrElse(
                        cause -> LOG.warn(
                                "Failed to transfer leadership: group={} node={} error={}",
                                group,
                                next,
                                cause.toString()),
                        () -> LOG.info("Transferred leadership: group={} node={}", group, next)));
    }

    /** Returns the eligible, responsive follower with the most complete log. */
    private Optional<String> successor(RaftServer.Division division, Predicate<String> to) {
        long silent = 2 * properties.election().timeoutMax().toMillis();
        return Replicas.followers(division).stream()
                .filter(follower -> follower.silentMillis() <= silent && to.test(follower.replica()))
                .max(Comparator.comparingLong(Replicas.Follower::matchIndex))
                .map(Replicas.Follower::replica);
    }

    /** Implements {@link io.assent.coordinator.leader.Log#settle}. */
    CompletableFuture<Members> settle(GroupLog log, String node, @Nullable String replica) {
        RaftServer.Division division = log.division();
        if (division == null || !division.getInfo().isLeader()) {
            return CompletableFuture.completedFuture(new Members(new TreeSet<>(), "this node does not lead the group"));
        }
        RaftServer server = division.getRaftServer();
        List<RaftPeer> members = List.copyOf(division.getRaftConf().getCurrentPeers());
        Optional<RaftPeer> present = members.stream()
                .filter(peer -> ReplicaId.nodeOf(peer.getId().toString()).equals(node))
                .findFirst();
        String obstacle;
        if (present.isEmpty()) {
            return replica == null ? settled(members) : admit(server, log, members, node, replica);
        } else if (present.get().getId().toString().equals(replica)) {
            return settled(members);
        } else if (replica != null) {
            obstacle = "node " + node + " has the replica " + present.get().getId() + ", which must be removed first";
        } else {
            obstacle = whyNotLost(division, present.get().getId());
        }
        if (obstacle != null) {
            return CompletableFuture.completedFuture(standing(members, obstacle));
        }
        List<RaftPeer> left = new ArrayList<>(members);
        left.remove(present.get());
        return change(server, log, members, left);
    }

    private CompletableFuture<Members> admit(
            RaftServer server, GroupLog log, List<RaftPeer> members, String node, String replica) {
        Optional<Topology.Peer> peer =
                topology.peer(node).filter(known -> log.group().nodes().contains(node));
        if (peer.isEmpty()) {
            return CompletableFuture.completedFuture(standing(members, "the group is not assigned to node " + node));
        }
        if (!ReplicaId.isAnotherOf(node, replica)) {
            return CompletableFuture.completedFuture(
                    standing(
                            members,
                            replica
                                    + " was removed from the group and cannot rejoin; the node must join as a new replica with an empty data directory"));
        }
        List<RaftPeer> grown = new ArrayList<>(members);
        grown.add(peer.get().replica(replica));
        return change(server, log, members, grown);
    }

    /** Returns the reason why a replica cannot be considered lost, or null if it has been unreachable long enough. */
    private static @Nullable String whyNotLost(RaftServer.Division division, RaftPeerId replica) {
        if (division.getId().equals(replica)) {
            return replica + " leads the group";
        }
        return Replicas.followers(division).stream()
                        .anyMatch(follower -> follower.replica().equals(replica.toString())
                                && follower.silentMillis() >= LOST_AFTER_MILLIS)
                ? null
                : replica + " has responded within the last " + LOST_AFTER_MILLIS / 1_000 + " s";
    }

    private CompletableFuture<Members> change(RaftServer server, GroupLog log, List<RaftPeer> from, List<RaftPeer> to) {
        int group = log.group().number();
        LOG.info("Changing membership: group={} from={} to={}", group, names(from), names(to));
        var change = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(from)
                .setServersInNewConf(to)
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        var request = new SetConfigurationRequest(ClientId.randomId(), server.getId(), log.id(), 0, change);
        return EngineCall.failureOf(() -> server.setConfigurationAsync(request))
                .thenApply(failure -> changed(group, from, to, failure))
                .completeOnTimeout(standing(from, UNDER_WAY), PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static Members changed(int group, List<RaftPeer> from, List<RaftPeer> to, Optional<Throwable> failure) {
        if (failure.isEmpty()) {
            LOG.info("Membership changed: group={} replicas={}", group, names(to));
            return standing(to, null);
        }
        if (failure.get() instanceof ReconfigurationInProgressException) {
            return standing(from, UNDER_WAY);
        }
        String cause = failure.get().toString();
        LOG.warn("Failed to change membership: group={} to={} error={}", group, names(to), cause);
        return standing(from, "the membership change failed: " + cause);
    }

    private static CompletableFuture<Members> settled(List<RaftPeer> members) {
        return CompletableFuture.completedFuture(standing(members, null));
    }

    private static Members standing(List<RaftPeer> members, @Nullable String obstacle) {
        return new Members(names(members), obstacle);
    }

    private static SortedSet<String> names(List<RaftPeer> members) {
        return members.stream().map(peer -> peer.getId().toString()).collect(Collectors.toCollection(TreeSet::new));
    }
}
