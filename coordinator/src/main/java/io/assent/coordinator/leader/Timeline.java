package io.assent.coordinator.leader;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of a transaction, in the order in which its leader observed them.
 *
 * @param complete whether a single leader has handled the transaction since it began and recorded every event
 */
public record Timeline(List<Event> events, boolean complete) {

    /** The empty, incomplete timeline, used when no events are known. */
    public static final Timeline NONE = new Timeline(List.of(), false);

    public Timeline {
        events = List.copyOf(events);
    }

    /** The type of an event. The constant names are part of the API. */
    public enum Type {
        /** The transaction began. */
        BEGUN,
        /** A branch joined the transaction. */
        ENLISTED,
        /** The initiator requested a commit. */
        COMMIT_ASKED,
        /** The leader requested a vote from a branch, or a one-phase commit from the only branch. */
        PREPARE_SENT,
        /** A branch voted. */
        VOTED,
        /** The decision to commit became final. */
        DECIDED,
        /** A branch persisted the decision to commit (THREE_PHASE). */
        PRE_COMMITTED,
        /** A branch acknowledged the outcome. */
        ACKNOWLEDGED,
        /** The decision to abort became final. */
        ABORTED,
        /** A new leader adopted the transaction. */
        ADOPTED,
        /** One or more consecutive attempts to deliver a message to a branch failed. */
        RETRIED,
        /** A participant reported a heuristic outcome for its branch. */
        HEURISTIC,
        /** An operator resolved a branch. */
        RESOLVED
    }

    /**
     * One event in a timeline.
     *
     * @param at the time in epoch milliseconds
     * @param branch the participant concerned, or null
     * @param detail a protocol value or free text with further information, or null
     */
    public record Event(
            long at,
            Type type,
            @Nullable String branch,
            @Nullable String detail) {}
}
