package io.assent.protocol.simulation;

/** A simulated coordinator's response to an enlist, commit or abort request. */
enum Response {
    DONE,
    COMMITTED,
    ABORTED,
    REFUSED,
    EXPIRED,
    /** The client should retry, possibly on another node. */
    RETRY
}
