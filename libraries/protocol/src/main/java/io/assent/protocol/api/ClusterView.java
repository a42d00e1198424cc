package io.assent.protocol.api;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/cluster}: the state of the cluster as seen by the responding node.
 *
 * @param nodes the configured nodes
 * @param groups the Raft groups
 * @param handedOverVotes {@code accept} if votes handed over by clients are used, or {@code ignore} if PREPARE is
 *     always sent
 * @param version the cluster version, which is the lowest version of any group; null if unknown
 */
public record ClusterView(
        List<Node> nodes,
        List<Group> groups,
        String handedOverVotes,
        @Nullable Integer version) {

    /** Creates a view whose cluster version is derived from the groups. */
    public ClusterView(List<Node> nodes, List<Group> groups, String handedOverVotes) {
        this(nodes, groups, handedOverVotes, lowestVersion(groups));
    }

    private static @Nullable Integer lowestVersion(List<Group> groups) {
        List<Integer> known = groups.stream()
                .flatMap(group -> Stream.ofNullable(group.version()))
                .toList();
        return known.isEmpty() || known.size() < groups.size() ? null : Collections.min(known);
    }

    /**
     * A coordinator process.
     *
     * @param id the node id
     * @param url the base URL of the node's REST API
     * @param state UP, DOWN or UNKNOWN
     * @param version the Assent version that the node runs; null if unknown
     * @param supportedClusterVersion the highest cluster version that the node supports; null if unknown
     * @param persistedClusterVersion the cluster version that the node's data requires of a release; null if unknown
     */
    public record Node(
            String id,
            String url,
            String state,
            @Nullable String version,
            @Nullable Integer supportedClusterVersion,
            @Nullable Integer persistedClusterVersion) {

        /** Creates a node whose cluster versions are unknown. */
        public Node(String id, String url, String state, @Nullable String version) {
            this(id, url, state, version, null, null);
        }
    }

    /**
     * A Raft group.
     *
     * @param id the group number
     * @param incarnation the 16-character prefix shared by the group's transaction ids; null until it is known
     * @param leader the id of the leader node; null if no leader is known
     * @param term the highest Raft term observed
     * @param replicas the group's replicas
     * @param version the cluster version whose formats the group uses; null if unknown
     */
    public record Group(
            int id,
            @Nullable String incarnation,
            @Nullable String leader,
            long term,
            List<Replica> replicas,
            @Nullable Integer version) {

        /** Creates a group whose cluster version is unknown. */
        public Group(int id, @Nullable String incarnation, @Nullable String leader, long term, List<Replica> replicas) {
            this(id, incarnation, leader, term, replicas, null);
        }
    }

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
