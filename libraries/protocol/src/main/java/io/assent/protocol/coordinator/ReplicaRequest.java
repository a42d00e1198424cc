package io.assent.protocol.coordinator;

/**
 * A request from a {@link CoordinatorRole} to a replica of its group that bypasses the log. The caller retries it until
 * the replica responds or the role no longer lists it.
 */
public interface ReplicaRequest {

    /** Returns the id of the target replica. */
    String replica();

    /** A replica's response to a request. */
    interface Response {}
}
