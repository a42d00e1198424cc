package io.assent.protocol.coordinator;

/** The kind of timeout that the next {@link CoordinatorEvent.TimerFired} event signals. */
public enum Timer {
    /** The transaction's deadline. */
    DEADLINE,
    /** The end of the wait for members to acknowledge ABORT. The delivery of the message may continue afterwards. */
    ABORT_NOTICE,
    /** The end of the wait for all members to acknowledge PRE_COMMIT. Those that have are then sent COMMIT. */
    PRE_COMMIT_NOTICE,
    NONE
}
