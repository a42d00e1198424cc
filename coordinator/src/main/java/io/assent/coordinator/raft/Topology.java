package io.assent.coordinator.raft;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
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
 * This node's storage settings together with the {@link Catalog}, from which its peers and groups are derived.
 *
 * @param localPeer this node at its configured address, even if the catalog lists another address or omits the node
 * @param dataDir the directory for the logs and snapshots; created if missing
 * @param joins whether this node, if it has no data, joins its groups as a new replica instead of creating them
 * @param backups the directory from which this node restores the groups if it has no data, or null
 */
public record Topology(
        Peer localPeer,
        Path dataDir,
        boolean joins,
        @Nullable Path backups,
        Catalog catalog) {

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
        return new Topology(local, dataDir, joins, backups, catalog);
    }

    /** Returns this topology with another catalog. This node keeps its address. */
    Topology following(Catalog next) {
        return new Topology(localPeer, dataDir, joins, backups, next);
    }

    /** Returns the id of this node. */
    String self() {
        return localPeer.node();
    }

    /** Returns all nodes, starting with this one. */
    List<Peer> peers() {
        Stream<Peer> others = catalog.nodes().stream()
                .filter(node -> !node.id().equals(self()))
                .map(Topology::peerOf);
        return Stream.concat(Stream.of(localPeer), others).toList();
    }

    private static Peer peerOf(ClusterNode node) {
        return new Peer(node.id(), Objects.requireNonNullElse(node.raft(), UNREACHABLE));
    }

    /** Returns all groups of the cluster. */
    List<Group> groups() {
        return IntStream.range(0, catalog.groups().size()).mapToObj(this::group).toList();
    }

    /** Returns the epoch of the catalog, which is 0 unless the cluster has been changed. */
    long epoch() {
        return catalog.epoch();
    }

    /** Returns a group's entry in the catalog. */
    GroupPlacement placement(Group group) {
        return catalog.groups().get(group.number());
    }

    /** Returns whether this node's replica of a group is neither being created, added nor removed. */
    boolean isEstablished(Group group) {
        return placement(group).nodes().contains(self()) && !placement(group).founding();
    }

    /** Returns the replicas of the catalog's nodes that have an address. */
    List<RaftPeer> listedReplicas(Predicate<String> nodes) {
        return catalog.nodes().stream()
                .filter(node -> nodes.test(node.id()) && node.raft() != null)
                .map(node -> peerOf(node).replica(node.replica()))
                .toList();
    }

    /** Returns the group with the given number. */
    Group group(int number) {
        return new Group(number, catalog.groups().get(number).hosts());
    }

    /** Returns the peer with the given node id, if there is one. */
    Optional<Peer> peer(String node) {
        return node.equals(self()) ? Optional.of(localPeer) : catalog.node(node).map(Topology::peerOf);
    }

    /** Returns the number of replicas that this node hosts, or its even share of all replicas if that is more. */
    long expectedReplicas() {
        long all = groups().stream().mapToLong(group -> group.nodes().size()).sum();
        return Math.max(hosted().count(), Math.ceilDiv(all, peers().size()));
    }

    /** Returns the groups that this node hosts. */
    Stream<Group> hosted() {
        return groups().stream().filter(group -> group.nodes().contains(self()));
    }
}
