package io.assent.coordinator.raft;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.GroupPlacement;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Describes which nodes replicate which groups, and how this node stores and initializes its data. The peers and groups
 * are the same on every node.
 *
 * @param self the id of this node
 * @param dataDir the directory for the logs and snapshots; created if missing
 * @param peers all nodes, including this one
 * @param groups all groups of the cluster
 * @param joins whether this node, if it has no data, joins its groups as a new replica instead of creating them
 * @param backups the directory from which this node restores the groups if it has no data, or null
 * @param catalog the catalog from which the peers and groups are derived, or null if they are given directly
 */
public record Topology(
        String self,
        Path dataDir,
        List<Peer> peers,
        List<Group> groups,
        boolean joins,
        @Nullable Path backups,
        @Nullable Catalog catalog) {

    /** The log address of a standalone node, which no peer needs to reach: any free loopback port. */
    private static final String UNREACHABLE = "127.0.0.1:0";

    /**
     * A node of the cluster.
     *
     * @param node the node id
     * @param address the host and port at which other nodes reach its Raft server; a single node may use port 0 to
     *     select any free port
     */
    public record Peer(String node, String address) {

        /** Returns the Ratis peer for a replica on this node. */
        RaftPeer replica(String id) {
            return RaftPeer.newBuilder().setId(id).setAddress(address).build();
        }

        String host() {
            return address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
        }

        int port() {
            return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        }
    }

    /**
     * A group and the nodes that replicate it.
     *
     * @param number the group number, from 0 to 65,535
     * @param nodes the ids of the nodes that host the group
     */
    public record Group(int number, List<String> nodes) {
        public Group {
            nodes = List.copyOf(nodes);
        }
    }

    public Topology {
        peers = List.copyOf(peers);
        groups = List.copyOf(groups);
    }

    /** Creates a topology without a catalog. */
    public Topology(
            String self, Path dataDir, List<Peer> peers, List<Group> groups, boolean joins, @Nullable Path backups) {
        this(self, dataDir, peers, groups, joins, backups, null);
    }

    /** Creates the topology of a node that neither joins nor restores. */
    public Topology(String self, Path dataDir, List<Peer> peers, List<Group> groups) {
        this(self, dataDir, peers, groups, false, null);
    }

    /**
     * Derives a topology from a catalog.
     *
     * @param address the configured Raft address of this node, or null if it has none
     */
    public static Topology of(
            Catalog catalog,
            String self,
            @Nullable String address,
            Path dataDir,
            boolean joins,
            @Nullable Path backups) {
        Peer local = new Peer(self, Objects.requireNonNullElse(address, UNREACHABLE));
        return new Topology(self, dataDir, List.of(local), List.of(), joins, backups).following(catalog);
    }

    /** Returns this topology with the peers and groups of a catalog. This node keeps its address. */
    Topology following(Catalog next) {
        Stream<Peer> others = next.nodes().stream()
                .filter(node -> !node.id().equals(self))
                .map(node -> new Peer(node.id(), Objects.requireNonNullElse(node.raft(), UNREACHABLE)));
        List<Group> placed = IntStream.range(0, next.groups().size())
                .mapToObj(number -> new Group(number, next.groups().get(number).hosts()))
                .toList();
        return new Topology(
                self, dataDir, Stream.concat(Stream.of(localPeer()), others).toList(), placed, joins, backups, next);
    }

    /** Returns the epoch of the catalog, which is 0 unless the cluster has been changed. */
    long epoch() {
        return catalog == null ? 0 : catalog.epoch();
    }

    /** Returns a group's entry in the catalog. */
    GroupPlacement placement(Group group) {
        return catalog == null
                ? GroupPlacement.on(group.nodes())
                : catalog.groups().get(group.number());
    }

    /** Returns whether this node's replica of a group is neither being created, added nor removed. */
    boolean isEstablished(Group group) {
        return placement(group).nodes().contains(self) && !placement(group).founding();
    }

    /** Returns the replicas of the catalog's nodes that have an address. */
    List<RaftPeer> listedReplicas(Predicate<String> nodes) {
        return catalog == null
                ? List.of()
                : catalog.nodes().stream()
                        .filter(node -> nodes.test(node.id()) && node.raft() != null)
                        .map(node -> new Peer(node.id(), String.valueOf(node.raft())).replica(node.replica()))
                        .toList();
    }

    /** Returns the group with the given number. */
    Group group(int number) {
        return groups.stream()
                .filter(group -> group.number() == number)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the peer that represents this node. */
    Peer localPeer() {
        return peer(self).orElseThrow();
    }

    /** Returns the peer with the given node id, if there is one. */
    Optional<Peer> peer(String node) {
        return peers.stream().filter(peer -> peer.node().equals(node)).findFirst();
    }

    /** Returns the number of replicas that this node hosts, or its even share of all replicas if that is more. */
    long expectedReplicas() {
        long all = groups.stream().mapToLong(group -> group.nodes().size()).sum();
        return Math.max(hosted().count(), Math.ceilDiv(all, peers.size()));
    }

    /** Returns the groups that this node hosts. */
    Stream<Group> hosted() {
        return groups.stream().filter(group -> group.nodes().contains(self));
    }
}
