package io.assent.coordinator.raft;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.SlotTable;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates the topology of a cluster that has never been changed. */
final class TestTopology {

    private TestTopology() {}

    /** Returns the topology of a node that neither joins nor restores. */
    static Topology of(String self, Path dataDir, List<Topology.Peer> peers, List<Topology.Group> groups) {
        return of(self, dataDir, peers, groups, false, null);
    }

    static Topology of(
            String self,
            Path dataDir,
            List<Topology.Peer> peers,
            List<Topology.Group> groups,
            boolean joins,
            @Nullable Path backups) {
        List<ClusterNode> nodes = peers.stream()
                .map(peer ->
                        new ClusterNode(peer.node(), peer.node(), null, peer.address(), null, ClusterNode.State.ACTIVE))
                .toList();
        List<GroupPlacement> placements =
                groups.stream().map(group -> GroupPlacement.on(group.nodes())).toList();
        Catalog catalog =
                new Catalog(0, 0, nodes.size(), nodes, placements, SlotTable.even(Math.max(1, groups.size())), null);
        String address = catalog.node(self).map(ClusterNode::raft).orElse(null);
        return Topology.of(catalog, self, address, dataDir, joins, backups);
    }
}
