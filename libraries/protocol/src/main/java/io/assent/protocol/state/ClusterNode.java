package io.assent.protocol.state;

import org.jspecify.annotations.Nullable;

/**
 * A node as the {@link Catalog} lists it.
 *
 * @param replica the id of the node's replicas, which changes when the node loses its data
 * @param url the base URL of the REST API, or null for a single node that was started without one
 * @param raft the host and port of the Raft server, or null for a single node that was started without one
 * @param zone the failure domain, or null if none is configured
 */
public record ClusterNode(
        String id,
        String replica,
        @Nullable String url,
        @Nullable String raft,
        @Nullable String zone,
        State state) {

    /** Separates the node id from the random suffix of a replica id. It cannot occur in a node id. */
    public static final char REPLICA_SEPARATOR = '~';

    /** Whether a node may host replicas.  */
    public enum State {
        ACTIVE,
        /** The node's replicas move to other nodes. It keeps forwarding requests. */
        DRAINING,
        /** An operator has declared the node dead. It leaves the catalog once its groups have removed it. */
        LOST
    }

    /** Returns the id of the node that hosts a replica. */
    public static String nodeOf(String replica) {
        int separator = replica.indexOf(REPLICA_SEPARATOR);
        return separator < 0 ? replica : replica.substring(0, separator);
    }

    public ClusterNode withState(State next) {
        return new ClusterNode(id, replica, url, raft, zone, next);
    }
}
