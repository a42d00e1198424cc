package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/cluster}: the state of the cluster as seen by the responding node.
 *
 * @param nodes the configured nodes
 * @param groups the Raft groups
 * @param handedOverVotes {@code accept} if votes handed over by clients are used, or {@code ignore} if PREPARE is
 *     always sent
 */
public record ClusterView(List<Node> nodes, List<Group> groups, String handedOverVotes) {

    /**
     * A coordinator process.
     *
     * @param id the node id
     * @param url the base URL of the node's REST API
     * @param state UP, DOWN or UNKNOWN
     * @param version the Assent version that the node runs; null if unknown
     */
    public record Node(
            String id, String url, String state, @Nullable String version) {}

    /**
     * A Raft group.
     *
     * @param id the group number
     * @param incarnation the 16-character prefix shared by the group's transaction ids; null until it is known
     * @param leader the id of the leader node; null if no leader is known
     * @param term the highest Raft term observed
     * @param replicas the group's replicas
     */
    public record Group(
            int id, @Nullable String incarnation, @Nullable String leader, long term, List<Replica> replicas) {}

    /**
     * A replica of a Raft group.
     *
     * @param node the id of the node that hosts the replica
     * @param role LEADER, FOLLOWER, CANDIDATE or UNKNOWN
     * @param lastIndex the highest log index that the replica is known to have; null if unknown
     * @param lag the number of entries by which the replica trails the leader; null if unknown
     */
    public record Replica(
            String node,
            String role,
            @Nullable Long lastIndex,
            @Nullable Long lag) {}
}
