package io.assent.protocol.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster and the placement of its groups and slots. Group 0 replicates it, and every node keeps a copy.
 *
 * <p>A cluster has no stored catalog until its first change. Until then, each node derives one with epoch 0 from its
 * configuration.
 *
 * @param cluster a random number that identifies the cluster, or 0 if the epoch is 0
 * @param epoch increases by one with each change
 * @param replicas the number of replicas that each group should have
 * @param nodes the nodes, sorted by id
 * @param groups the placement of each group, by group number
 * @param slots the owners of the slots; those of a move in progress are still listed for its source
 * @param move the slot move in progress, or null
 */
public record Catalog(
        long cluster,
        long epoch,
        int replicas,
        List<ClusterNode> nodes,
        List<GroupPlacement> groups,
        SlotTable slots,
        @Nullable SlotMove move) {

    public static final int MAX_GROUPS = 1_024;
    public static final int MAX_NODES = 1_000;

    /**
     * The transfer of slots and their idempotency keys from one group to another.
     *
     * @param epoch the epoch of the catalog that ordered the move
     */
    public record SlotMove(long epoch, SlotRange slots, int source, int target) {}

    public Catalog {
        nodes = nodes.stream().sorted(Comparator.comparing(ClusterNode::id)).toList();
        groups = List.copyOf(groups);
    }

    /** Returns whether the log has stored this catalog, so that it overrides the configuration of the nodes. */
    public boolean isStored() {
        return epoch > 0;
    }

    public Optional<ClusterNode> node(String id) {
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst();
    }

    /** Returns the ids of the nodes in the given state. */
    public List<String> nodesIn(ClusterNode.State state) {
        return nodes.stream()
                .filter(node -> node.state() == state)
                .map(ClusterNode::id)
                .toList();
    }

    /** Returns the groups of which a node has a replica, including those that it is joining or leaving. */
    public List<Integer> groupsOn(String node) {
        return IntStream.range(0, groups.size())
                .filter(group -> groups.get(group).nodes().contains(node)
                        || groups.get(group).isChanging(node))
                .boxed()
                .toList();
    }

    /** Returns this catalog with the id of a cluster, which it needs before it is first stored. */
    public Catalog ofCluster(long id) {
        return new Catalog(id, epoch, replicas, nodes, groups, slots, move);
    }

    public Catalog withNextEpoch() {
        return new Catalog(cluster, epoch + 1, replicas, nodes, groups, slots, move);
    }

    public Catalog withReplicas(int count) {
        return new Catalog(cluster, epoch, count, nodes, groups, slots, move);
    }

    /** Adds a node, or replaces the one with the same id. */
    public Catalog withNode(ClusterNode node) {
        List<ClusterNode> next = new ArrayList<>(withoutNode(node.id()).nodes);
        next.add(node);
        return new Catalog(cluster, epoch, replicas, next, groups, slots, move);
    }

    public Catalog withoutNode(String id) {
        List<ClusterNode> next =
                nodes.stream().filter(node -> !node.id().equals(id)).toList();
        return new Catalog(cluster, epoch, replicas, next, groups, slots, move);
    }

    public Catalog withGroups(List<GroupPlacement> next) {
        return new Catalog(cluster, epoch, replicas, nodes, next, slots, move);
    }

    public Catalog withSlots(SlotTable table, @Nullable SlotMove inProgress) {
        return new Catalog(cluster, epoch, replicas, nodes, groups, table, inProgress);
    }
}
