package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/cluster/layout} and of the requests that change the cluster: where the replicas
 * and slots are, and where they are moving.
 *
 * @param epoch increases with every step of a change; 0 if the cluster has never changed
 * @param replicas the number of replicas that each group should have
 * @param settled whether every requested change is complete
 * @param replicaChangesLeft the additions and removals of replicas that are in progress or still to come
 * @param slotsToMove the slots that are moving or still have to move
 * @param waitingFor what the change in progress is waiting for; null if nothing, or if unknown
 * @param nodes the nodes, sorted by id
 * @param groups the groups, sorted by number
 * @param slotMove the slot move in progress; null if there is none
 */
public record LayoutView(
        long epoch,
        int replicas,
        boolean settled,
        int replicaChangesLeft,
        int slotsToMove,
        @Nullable String waitingFor,
        List<Node> nodes,
        List<Group> groups,
        @Nullable SlotMove slotMove) {

    /**
     * A node of the cluster.
     *
     * @param id the node id
     * @param url the base URL of the REST API; null for a single node without a configured address
     * @param zone the configured zone; null if there is none
     * @param state ACTIVE, DRAINING, DRAINED or REMOVING
     * @param groups the groups of which the node has a replica
     */
    public record Node(
            String id, @Nullable String url, @Nullable String zone, String state, List<Integer> groups) {}

    /**
     * The placement of a group.
     *
     * @param id the group number
     * @param nodes the nodes that have a replica, including one that is joining or leaving
     * @param target the nodes that will have a replica when the change is complete
     * @param joining the node whose replica is being added; null if there is none
     * @param leaving the node whose replica is being removed; null if there is none
     * @param slots the number of hash slots that the group owns, of 16,384
     */
    public record Group(
            int id,
            List<String> nodes,
            List<String> target,
            @Nullable String joining,
            @Nullable String leaving,
            int slots) {}

    /**
     * A range of slots that is moving to another group.
     *
     * @param from the first slot
     * @param to the last slot, inclusive
     * @param source the group that gives up the slots
     * @param target the group that receives them
     */
    public record SlotMove(int from, int to, int source, int target) {}
}
