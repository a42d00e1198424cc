package io.assent.coordinator.raft;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
 */
public record Topology(
        String self,
        Path dataDir,
        List<Peer> peers,
        List<Group> groups,
        boolean joins,
        @Nullable Path backups) {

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

    /** Creates the topology of a node that neither joins nor restores. */
    public Topology(String self, Path dataDir, List<Peer> peers, List<Group> groups) {
        this(self, dataDir, peers, groups, false, null);
    }

    /** Returns the peer that represents this node. */
    Peer localPeer() {
        return peer(self).orElseThrow();
    }

    /** Returns the peer with the given node id, if there is one. */
    Optional<Peer> peer(String node) {
        return peers.stream().filter(peer -> peer.node().equals(node)).findFirst();
    }

    /** Returns the groups that this node hosts. */
    Stream<Group> hosted() {
        return groups.stream().filter(group -> group.nodes().contains(self));
    }
}
