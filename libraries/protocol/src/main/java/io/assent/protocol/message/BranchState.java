package io.assent.protocol.message;

/** The state of a branch, as reported by its participant in reply to INQUIRE. */
public enum BranchState {
    NOT_VOTED,
    PREPARED,
    PRE_COMMITTED,
    COMMITTED,
    ABORTED,
    /** The participant cannot currently determine the state of the branch. */
    UNKNOWN
}
