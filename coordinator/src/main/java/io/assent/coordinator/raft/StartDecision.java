package io.assent.coordinator.raft;

import org.jspecify.annotations.Nullable;

/** How a node starts. It is a pure function of what the node finds in its data directory and its configuration. */
sealed interface StartDecision {

    /** Creates the groups of a new cluster. The data directory still refuses if the marker lists data that is missing. */
    record Found(String replica) implements StartDecision {}

    /** Continues with the data that the replica has. */
    record Resume(String replica) implements StartDecision {}

    /** Joins as a replica that has made no promises. The node's previous one must be removed from its groups first. */
    record Join(String replica) implements StartDecision {}

    /** Restores the groups from backups. */
    record Restore(String replica) implements StartDecision {}

    /** Refuses a restore over acceptor records, because the operator could mistake an empty cluster for its result. */
    record Refuse() implements StartDecision {}

    /** What the configuration asks of a node without data. A restore takes precedence. */
    enum Request {
        NONE,
        JOIN,
        RESTORE
    }

    /** The data in the directory. Either kind belongs to a replica that has made promises. */
    enum Data {
        NONE,
        ONLY_ACCEPTORS,
        LOGS
    }

    /**
     * Decides how a node starts.
     *
     * @param unusedReplica the ID that a new replica gets
     */
    static StartDecision of(
            String node, @Nullable NodeMarker marker, Data data, Request request, String unusedReplica) {
        if (marker != null && !marker.node().equals(node)) {
            return new Resume(node); // The data directory refuses, and names both nodes.
        }
        if (request == Request.RESTORE && data != Data.LOGS) {
            return data == Data.NONE ? new Restore(unusedReplica) : new Refuse();
        }
        if (marker != null && marker.joining()) {
            return new Join(marker.replica());
        }
        if (marker != null && marker.catalog() > 0 && marker.groups().isEmpty()) {
            return new Resume(marker.replica()); // A member that hosts no group has lost nothing.
        }
        if (request == Request.JOIN && data == Data.NONE) {
            return new Join(unusedReplica);
        }
        String replica = marker == null ? node : marker.replica();
        return data == Data.LOGS ? new Resume(replica) : new Found(replica);
    }
}
