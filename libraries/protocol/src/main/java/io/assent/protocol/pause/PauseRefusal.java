package io.assent.protocol.pause;

import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;

/** The reason why a leader has not confirmed a pause. */
public sealed interface PauseRefusal {

    /**
     * An earlier commit has not finished within the pause's limit (C2, C8).
     *
     * @param awaited the participants that it waits for, or none if they are not known yet
     * @param millis how long it has been committing
     * @param unknown the participants that the reader has named and the leader has not seen, so that it awaited all
     */
    record Unfinished(TransactionId transaction, List<String> awaited, long millis, List<String> unknown)
            implements PauseRefusal {

        /** Returns a clause and further sentences without the last stop. They suggest a longer limit only if it can help. */
        public String describe(Duration maxLimit) {
            String cause = "transaction " + transaction + " has been committing for " + millis + " ms, and waits for "
                    + (awaited.isEmpty() ? "its recovery" : String.join(" and ", awaited)) + ". ";
            String scope = unknown.isEmpty()
                    ? ""
                    : "The pause had to include all participants, because no recent transaction has the ID "
                            + String.join(" or ", unknown) + ". ";
            String remedy = millis < maxLimit.toMillis()
                    ? "Retry with a longer limit. If that fails too, run"
                    : "A longer limit cannot help. If the next pause fails too, make sure that the service is running, and run";
            return cause + scope + remedy + " \"assent transactions show " + transaction + "\"";
        }
    }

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
