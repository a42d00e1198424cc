package io.assent.protocol.cluster;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupPlacement.Change;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.Objects;

/**
 * Decides what the leader of a group does next to add or remove a replica (E3 to E5). The decision depends only on
 * replicated state, so any leader can continue a change.
 */
public final class ReplicaChange {

    private ReplicaChange() {}

    /**
     * The Raft configuration of a group, as its leader sees it.
     *
     * @param leader the leader's node
     * @param nodes the nodes of the voters in the latest configuration, committed or not
     * @param stable whether that configuration is committed, and no request to change it is running
     * @param behind the nodes of the voters that are not known to have stored that configuration
     */
    public record Voters(String leader, List<String> nodes, boolean stable, List<String> behind) {}

    /** What the leader must do. */
    public sealed interface Action {}

    /** Append a record. */
    public record Append(LogRecord.Placed record) implements Action {}

    /** Transfer leadership to one of the given nodes. */
    public record HandOver(List<String> nodes) implements Action {}

    /** Add the replica of a node to the voters, or remove it. */
    public record Reconfigure(String node, boolean adds) implements Action {}

    /** Do nothing yet. The reason continues a sentence whose subject is the group. */
    public record Wait(String reason) implements Action {}

    /** Report the change as complete. */
    public record Done() implements Action {}

    /**
     * Returns the next action for the change that a {@linkplain Survey#confirms confirmed} catalog orders for a group.
     *
     * @param state the leader's applied state
     */
    public static Action next(Catalog catalog, GroupState state, Voters voters) {
        GroupPlacement group = catalog.groups().get(state.group());
        Change change = Objects.requireNonNull(group.change(), "The catalog orders no change");
        List<String> lost = catalog.nodesIn(ClusterNode.State.LOST);
        List<String> live = group.nodesAfterChange().stream()
                .filter(node -> !lost.contains(node))
                .toList();
        LogRecord.Placed placed = state.cluster().placed();
        if (placed == null || placed.epoch() < change.epoch()) {
            return new Append(new LogRecord.Placed(change.epoch(), live));
        }
        if (placed.epoch() > change.epoch()) {
            return new Wait("has started a later change");
        }
        if (!voters.stable()) {
            return new Wait(change.adds() ? "is copying its data to node " + change.node() : "is changing its voters");
        }
        boolean isVoter = voters.nodes().contains(change.node());
        if (change.adds() && !isVoter) {
            return new Reconfigure(change.node(), true);
        }
        if (!live.contains(voters.leader())) {
            return new HandOver(live);
        }
        if (!state.areAcceptorsInPlace()) {
            return new Wait("is completing the Paxos Commit transactions of its previous acceptors");
        }
        if (!change.adds() && isVoter) {
            return new Reconfigure(change.node(), false);
        }
        List<String> behind = voters.behind().stream().filter(live::contains).toList();
        return behind.isEmpty() ? new Done() : new Wait("is waiting for the nodes " + behind + " to catch up");
    }
}
