package io.assent.coordinator.security;

/** A role that can be granted to a client. {@link AccessRules} defines the permissions of each role. */
public enum Role {
    /** Begins, commits and aborts transactions. */
    INITIATOR,
    /**
     * Enlists, votes, reports waits and actions, and looks up outcomes, for its own participant IDs only. It also aborts
     * a transaction whose work it has rolled back, because the initiator may never receive its NO vote.
     */
    PARTICIPANT,
    /** Has the permissions of a viewer, and also aborts transactions, resolves branches, takes backups and transfers leadership. */
    OPERATOR,
    /** Has read-only access to transactions, participants, cluster state and metrics. */
    VIEWER,
    /** Pauses commits for a consistent read, which can halve the time in which they flow. */
    PAUSER,
    /** Another coordinator of the cluster. */
    NODE
}
