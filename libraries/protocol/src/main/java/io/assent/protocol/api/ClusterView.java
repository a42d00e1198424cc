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
     * @param failover whether the group could elect a successor to its leader; null unless the leader has reported it
     * @param commits whether the leader commits, which is false before its first commit and when work has waited for
     *     three seconds without one; null unless the leader has reported it
     */
    public record Group(
            int id,
            @Nullable String incarnation,
            @Nullable String leader,
            long term,
            List<Replica> replicas,
            @Nullable Integer version,
            @Nullable Failover failover,
            @Nullable Boolean commits) {

        /** Creates a group about which its leader has reported nothing. */
        public Group(
                int id,
                @Nullable String incarnation,
                @Nullable String leader,
                long term,
                List<Replica> replicas,
                @Nullable Integer version) {
            this(id, incarnation, leader, term, replicas, version, null, null);
        }

        /** Creates a group whose cluster version is unknown. */
        public Group(int id, @Nullable String incarnation, @Nullable String leader, long term, List<Replica> replicas) {
            this(id, incarnation, leader, term, replicas, null);
        }

        /**
         * Returns a copy with the given assessment.
         *
         * @since 0.1.0
         */
        public Group withFailover(@Nullable Failover assessment) {
            return new Group(id, incarnation, leader, term, replicas, version, assessment, commits);
        }
    }

    /**
     * A leader's assessment of whether the other replicas could elect a successor.
     *
     * @since 0.1.0
     * @param state POSSIBLE, BLOCKED by failed connections, TOO_FEW_REPLICAS if those that respond to the leader are no
     *     majority without it, or UNKNOWN
     * @param failedConnections the connections between running replicas that keep failing, even if a failover does not
     *     need them
     */
    public record Failover(String state, List<FailedConnection> failedConnections) {

        /** The other replicas can open the connections that an election needs. */
        public static final String POSSIBLE = "POSSIBLE";

        /** Enough replicas are running, but failed connections could prevent an election. */
        public static final String BLOCKED = "BLOCKED";

        /** The replicas that respond to the leader are no majority without it. */
        public static final String TOO_FEW_REPLICAS = "TOO_FEW_REPLICAS";

        /** A result is missing or unconfirmed. */
        public static final String UNKNOWN = "UNKNOWN";
    }

    /**
     * A direction in which one node cannot open new Raft connections to another.
     *
     * @since 0.1.0
     * @param from the id of the connecting node
     * @param to the id of the other node
     * @param cause UNRESOLVED, UNREACHABLE, TIMEOUT, TLS or REJECTED
     * @param detail a description of the latest failure
     */
    public record FailedConnection(String from, String to, String cause, String detail) {}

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
