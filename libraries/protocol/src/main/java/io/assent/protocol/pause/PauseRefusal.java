package io.assent.protocol.pause;

import io.assent.protocol.TransactionId;

/** The reason why a leader has not confirmed a pause. */
public sealed interface PauseRefusal {

    /** An earlier commit has not finished within the pause's limit (C2, C8). */
    record Unfinished(TransactionId transaction) implements PauseRefusal {}

    /** The reasons that concern no single transaction. */
    enum Plain implements PauseRefusal {
        /** The queue is full, or other pauses have taken the whole wait time (C7). */
        NO_TURN,
        /** The floor has not passed the earlier terms within the wait time (C3). */
        UNSETTLED,
        /** The leader is giving up its term (C4). */
        STEPPING_DOWN
    }
}
