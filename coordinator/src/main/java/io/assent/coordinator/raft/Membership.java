package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Log.Members;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership and changes the membership of the groups that this node leads.
 *
 * <p>Each change adds or removes exactly one replica. Ratis logs a joint configuration first, but that does not make
 * larger changes safe: a new leader replaces a joint configuration with its new half, even if it is uncommitted. With
 * one replica at a time, any majority of the old members overlaps any majority of the new ones.
 *
 * <p>A node that has lost its data rejoins as a new replica. The lost replica is removed before the new one is added.
 * Both use the same address, so in any other order the leader would contact the new replica under the lost one's id.
 */
final class Membership {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /** How long a replica must be unreachable to count as lost, rather than slow or restarting. */
    private static final long LOST_AFTER_MILLIS = 5_000;

    /** How long a call waits for a change. Sufficient when the new replica has little to catch up on. */
    private static final long CHANGE_WAIT_MILLIS = 1_000;

    /** How long Ratis may take to start the sender of a new replica. */
    private static final long SENDER_START_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int SPARE_THREADS = 4;

    private static final String CHANGE_IN_PROGRESS = "a membership change is in progress";

    private final Supplier<Topology> topology;
    private final RaftNodeProperties properties;

    /**
     * Submits requests to Ratis, whose asynchronous methods block until they get the group's lock. Has threads for one
     * transfer and one membership change per possible group, plus spares, and rejects further requests.
     */
    private final Executor submitters;

    /** The membership requests that Ratis has not answered, by group. It may still be copying data to a new replica. */
    private final Map<Integer, PendingChange> changing = new ConcurrentHashMap<>();

    private record PendingChange(Set<String> replicas, long startedAtNanos) {}

    Membership(Supplier<Topology> topology, RaftNodeProperties properties) {
        this.topology = topology;
        this.properties = properties;
        this.submitters = new ThreadPoolExecutor(
                0,
                2 * Catalog.MAX_GROUPS + SPARE_THREADS,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().name("assent-log-admin-", 0).daemon().factory());
    }

    /**
     * Returns whether a replica is a member of its group and cannot lose its membership by a change of leader. Ratis
     * switches to a configuration when it appends it, and another leader may still discard that entry.
     */
    static boolean isAdmitted(RaftServer.Division division, StoredMembership stored) {
        RaftConfiguration configuration = division.getRaftConf();
        String self = division.getId().toString();
        if (!replicaIds(configuration.getCurrentPeers()).contains(self)) {
            return false;
        }
        if (self.equals(ClusterNode.nodeOf(self)) || isCommitted(division, configuration)) {
            return true; // A node's first replica is an initial member.
        }
        try {
            // After a restart, the commit index is unknown until a leader is elected.
            LogEntryProto applied = stored.read();
            return applied != null
                    && StoredMembership.wasApplied(applied)
                    && StoredMembership.replicasOf(applied).contains(self);
        } catch (IOException e) {
            LOG.warn("Failed to read {}", stored.file(), e);
            return false; // The node then asks the leader.
        }
    }

    private static boolean isCommitted(RaftServer.Division division, RaftConfiguration configuration) {
        return configuration.getLogEntryIndex() <= division.getRaftLog().getLastCommittedIndex();
    }

    /**
     * Transfers leadership to an eligible replica if this node leads the group. Does not block, and never completes
     * exceptionally.
     */
    CompletableFuture<?> transferLeadership(GroupLog log, Predicate<String> to) {
        RaftServer.Division division = log.division();
        String next = division == null || !division.getInfo().isLeader()
                ? null
                : findSuccessor(log, division, to).orElse(null);
        if (division == null || next == null) {
            return CompletableFuture.completedFuture(null);
        }
        int group = log.group().number();
        long timeout = Math.max(1, properties.transferTimeout().toMillis());
        var request = new TransferLeadershipRequest(
                ClientId.randomId(), division.getId(), log.id(), 0, RaftPeerId.valueOf(next), timeout);
        return RatisCall.failureOf(submitters, () -> division.getRaftServer().transferLeadershipAsync(request))
                .thenAccept(failure -> failure.ifPresentOrElse(
                        cause -> LOG.warn(
                                "Failed to transfer leadership: group={} node={} error={}",
                                group,
                                next,
                                cause.toString()),
                        () -> LOG.info("Transferred leadership: group={} node={}", group, next)));
    }

    /** Makes this node step down if it leads the group, which causes an election. Never completes exceptionally. */
    CompletableFuture<?> stepDown(GroupLog log) {
        RaftServer.Division division = log.division();
        if (division == null) {
            return CompletableFuture.completedFuture(null);
        }
        long timeout = Math.max(1, properties.transferTimeout().toMillis());
        var request = new TransferLeadershipRequest(ClientId.randomId(), division.getId(), log.id(), 0, null, timeout);
        return RatisCall.failureOf(submitters, () -> division.getRaftServer().transferLeadershipAsync(request))
                .thenAccept(failure -> failure.ifPresent(cause -> LOG.warn(
                        "Failed to step down: group={} error={}", log.group().number(), cause.toString())));
    }

    /** Returns the eligible, responsive follower with the most complete log. Avoids one that is going to leave. */
    private Optional<String> findSuccessor(GroupLog log, RaftServer.Division division, Predicate<String> to) {
        long maxSilenceMillis = 2 * properties.election().timeoutMax().toMillis();
        List<String> staying = topology.get().placement(log.group()).target();
        return ReplicaStatusReader.followers(division).stream()
                .filter(follower -> follower.millisSinceResponse() <= maxSilenceMillis && to.test(follower.replica()))
                .max(Comparator.comparing((ReplicaStatusReader.Follower follower) ->
                                staying.contains(ClusterNode.nodeOf(follower.replica())))
                        .thenComparingLong(ReplicaStatusReader.Follower::matchIndex))
                .map(ReplicaStatusReader.Follower::replica);
    }

    private boolean isStable(GroupLog log, RaftServer.Division division, RaftConfiguration configuration) {
        return !changing.containsKey(log.group().number())
                && configuration.equals(division.getRaftConf())
                && configuration.getPreviousPeers().isEmpty()
                && isCommitted(division, configuration);
    }

    /** Implements {@link ReplicaSets#voters}. */
    Optional<ReplicaChange.Voters> voters(GroupLog log) {
        RaftServer.Division division = log.division();
        if (division == null || !log.leadership().ready()) {
            return Optional.empty();
        }
        RaftConfiguration configuration = division.getRaftConf();
        SortedSet<String> members = replicaIds(configuration.getCurrentPeers());
        SortedSet<String> behind = new TreeSet<>(members);
        behind.remove(log.replica());
        ReplicaStatusReader.followers(division).stream()
                .filter(follower -> follower.matchIndex() >= configuration.getLogEntryIndex())
                .forEach(follower -> behind.remove(follower.replica()));
        return Optional.of(new ReplicaChange.Voters(
                ClusterNode.nodeOf(log.replica()),
                members.stream().map(ClusterNode::nodeOf).toList(),
                isStable(log, division, configuration),
                behind.stream().map(ClusterNode::nodeOf).toList()));
    }

    /**
     * Implements {@link ReplicaSets#needsNewTerm}. If the sender of a new replica fails while that replica catches up,
     * Ratis does not replace the sender for the rest of the term. An idle leader then makes the replica a voter, and a
     * busy one never completes the change.
     */
    boolean needsNewTerm(GroupLog log) {
        RaftServer.Division division = log.division();
        if (division == null) {
            return false;
        }
        RaftConfiguration configuration = division.getRaftConf();
        int senders = ReplicaStatusReader.followers(division).size();
        return isStable(log, division, configuration)
                ? senders > 0 && senders < configuration.getCurrentPeers().size() - 1
                : isChangeStalled(log);
    }

    /** Returns whether a running change has lost the sender of a replica. Ratis refuses leadership transfers then. */
    boolean isChangeStalled(GroupLog log) {
        RaftServer.Division division = log.division();
        PendingChange change = changing.get(log.group().number());
        return division != null
                && change != null
                && System.nanoTime() - change.startedAtNanos() > SENDER_START_NANOS
                && ReplicaStatusReader.followers(division).size()
                        < change.replicas().size() - 1;
    }

    /** Implements {@link ReplicaSets#reconfigure}. */
    void reconfigure(GroupLog log, ClusterNode node, boolean adds) {
        RaftServer.Division division = log.division();
        if (division == null) {
            return;
        }
        RaftConfiguration configuration = division.getRaftConf();
        List<RaftPeer> members = List.copyOf(configuration.getCurrentPeers());
        List<RaftPeer> others = members.stream()
                .filter(peer -> !ClusterNode.nodeOf(peer.getId().toString()).equals(node.id()))
                .map(this::atCurrentAddress)
                .toList();
        if (isStable(log, division, configuration) && adds == (others.size() == members.size())) {
            List<RaftPeer> added = adds ? topology.get().listedReplicas(node.id()::equals) : List.of();
            var _ = changeMembers(
                    division.getRaftServer(),
                    log,
                    members,
                    Stream.concat(others.stream(), added.stream()).toList());
        }
    }

    /** Replaces the placeholder address that a node stored while it ran alone. */
    private RaftPeer atCurrentAddress(RaftPeer member) {
        String replica = member.getId().toString();
        return topology.get()
                .peer(ClusterNode.nodeOf(replica))
                .map(peer -> peer.replica(replica))
                .orElse(member);
    }

    /** Implements {@link io.assent.coordinator.leader.Log#settle}. */
    CompletableFuture<Members> reconcile(GroupLog log, String node, @Nullable String replica) {
        RaftServer.Division division = log.division();
        if (division == null || !division.getInfo().isLeader()) {
            return CompletableFuture.completedFuture(new Members(new TreeSet<>(), "this node does not lead the group"));
        }
        RaftServer server = division.getRaftServer();
        RaftConfiguration configuration = division.getRaftConf();
        List<RaftPeer> members = List.copyOf(configuration.getCurrentPeers());
        if (!isStable(log, division, configuration)) {
            return CompletableFuture.completedFuture(toMembers(members, CHANGE_IN_PROGRESS));
        }
        Optional<RaftPeer> existing = members.stream()
                .filter(peer -> ClusterNode.nodeOf(peer.getId().toString()).equals(node))
                .findFirst();
        String obstacle;
        if (existing.isEmpty()) {
            return replica == null ? completed(members) : addReplica(server, log, members, node, replica);
        } else if (existing.get().getId().toString().equals(replica)) {
            return completed(members);
        } else if (replica != null) {
            obstacle = "node " + node + " has the replica " + existing.get().getId() + ", which must be removed first";
        } else {
            obstacle = removalBlocker(division, existing.get().getId());
        }
        if (obstacle != null) {
            return CompletableFuture.completedFuture(toMembers(members, obstacle));
        }
        List<RaftPeer> remaining = new ArrayList<>(members);
        remaining.remove(existing.get());
        return changeMembers(server, log, members, remaining);
    }

    private CompletableFuture<Members> addReplica(
            RaftServer server, GroupLog log, List<RaftPeer> members, String node, String replica) {
        Optional<Topology.Peer> peer =
                topology.get().peer(node).filter(known -> log.group().nodes().contains(node));
        if (peer.isEmpty()) {
            return CompletableFuture.completedFuture(toMembers(members, "the group is not assigned to node " + node));
        }
        if (!ReplicaId.isGeneratedFor(node, replica)) {
            return CompletableFuture.completedFuture(toMembers(
                    members,
                    replica
                            + " was removed from the group and cannot rejoin; the node must join as a new"
                            + " replica with an empty data directory"));
        }
        List<RaftPeer> extended = new ArrayList<>(members);
        extended.add(peer.get().replica(replica));
        return changeMembers(server, log, members, extended);
    }

    /** Returns the reason why a replica cannot be considered lost, or null if it has been unreachable long enough. */
    private static @Nullable String removalBlocker(RaftServer.Division division, RaftPeerId replica) {
        if (division.getId().equals(replica)) {
            return replica + " leads the group";
        }
        return ReplicaStatusReader.followers(division).stream()
                        .anyMatch(follower -> follower.replica().equals(replica.toString())
                                && follower.millisSinceResponse() >= LOST_AFTER_MILLIS)
                ? null
                : replica + " has responded within the last " + LOST_AFTER_MILLIS / 1_000 + " s";
    }

    private CompletableFuture<Members> changeMembers(
            RaftServer server, GroupLog log, List<RaftPeer> from, List<RaftPeer> to) {
        int group = log.group().number();
        if (changing.putIfAbsent(group, new PendingChange(replicaIds(to), System.nanoTime())) != null) {
            return CompletableFuture.completedFuture(toMembers(from, CHANGE_IN_PROGRESS));
        }
        LOG.info("Changing membership: group={} from={} to={}", group, replicaIds(from), replicaIds(to));
        var change = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(from)
                .setServersInNewConf(to)
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        var request = new SetConfigurationRequest(ClientId.randomId(), server.getId(), log.id(), 0, change);
        return RatisCall.failureOf(submitters, () -> server.setConfigurationAsync(request))
                .whenComplete((failure, unexpected) -> changing.remove(group))
                .thenApply(failure -> toChangeResult(group, from, to, failure))
                .copy() // The result is logged even if it arrives after the timeout.
                .completeOnTimeout(toMembers(from, CHANGE_IN_PROGRESS), CHANGE_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static Members toChangeResult(
            int group, List<RaftPeer> from, List<RaftPeer> to, Optional<Throwable> failure) {
        if (failure.isEmpty()) {
            LOG.info("Membership changed: group={} replicas={}", group, replicaIds(to));
            return toMembers(to, null);
        }
        if (failure.get() instanceof ReconfigurationInProgressException) {
            return toMembers(from, CHANGE_IN_PROGRESS);
        }
        String cause = failure.get().toString();
        LOG.warn("Failed to change membership: group={} to={} error={}", group, replicaIds(to), cause);
        return toMembers(from, "the membership change failed: " + cause);
    }

    private static CompletableFuture<Members> completed(List<RaftPeer> members) {
        return CompletableFuture.completedFuture(toMembers(members, null));
    }

    private static Members toMembers(List<RaftPeer> members, @Nullable String obstacle) {
        return new Members(replicaIds(members), obstacle);
    }

    private static SortedSet<String> replicaIds(Collection<RaftPeer> members) {
        return members.stream().map(peer -> peer.getId().toString()).collect(Collectors.toCollection(TreeSet::new));
    }
}
