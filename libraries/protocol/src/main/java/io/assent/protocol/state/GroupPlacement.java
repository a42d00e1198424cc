package io.assent.protocol.state;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of one group in the {@link Catalog}. The group reaches its target by one {@link Change} at a time (E1).
 *
 * @param nodes the nodes that host the group, except for the one that is being added or removed
 * @param target the nodes that should host the group
 * @param change the change in progress, or null
 * @param founding whether the group is being created, and must not begin transactions yet
 */
public record GroupPlacement(
        List<String> nodes, List<String> target, @Nullable Change change, boolean founding) {

    /**
     * The addition or removal of one replica.
     *
     * @param epoch the epoch of the catalog that ordered the change
     */
    public record Change(long epoch, String node, boolean adds) {}

    public GroupPlacement {
        nodes = nodes.stream().sorted().toList();
        target = target.stream().sorted().toList();
    }

    /** Returns the placement of a group that is on its target nodes. */
    public static GroupPlacement on(List<String> nodes) {
        return new GroupPlacement(nodes, nodes, null, false);
    }

    /** Returns the nodes that have a replica, including the one that is being added or removed. */
    public List<String> hosts() {
        return change == null
                ? nodes
                : Stream.concat(nodes.stream(), Stream.of(change.node()))
                        .sorted()
                        .toList();
    }

    /** Returns the nodes that host the group once the change in progress is complete. */
    public List<String> nodesAfterChange() {
        return change != null && change.adds() ? hosts() : nodes;
    }

    /** Returns whether the replica on the given node is being added or removed. */
    public boolean isChanging(String node) {
        return change != null && change.node().equals(node);
    }

    /** Returns whether nothing remains to be done for this group. */
    public boolean isSettled() {
        return change == null && !founding && nodes.equals(target);
    }

    /** Starts a change, or replaces the one in progress, which must concern the same node. */
    public GroupPlacement withChange(Change next) {
        return new GroupPlacement(
                nodes.stream().filter(node -> !node.equals(next.node())).toList(), target, next, founding);
    }

    public GroupPlacement withTarget(List<String> next) {
        return new GroupPlacement(nodes, next, change, founding);
    }
}
