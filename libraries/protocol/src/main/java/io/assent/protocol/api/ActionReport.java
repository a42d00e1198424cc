package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/actions}. It replaces the previous report of the same participant. An action is
 * troubled if its confirm or cancel step has failed at least once, or if it has no handler.
 *
 * @param participant required; the participant id
 * @param total the number of troubled actions, including those that are not listed; the default and minimum is the
 *     number listed, and 0 clears the previous report
 * @param failed the number of troubled actions that have failed permanently; the default and minimum is the number
 *     listed as failed
 * @param actions the oldest troubled actions, at most 100
 */
public record ActionReport(
        @Nullable String participant,
        @Nullable Long total,
        @Nullable Long failed,
        @Nullable List<@Nullable Entry> actions) {

    /** The maximum number of actions that a report lists. */
    public static final int MAX_ACTIONS = 100;

    /** The call that completes an action. */
    public enum Step {
        /** Makes the reservation final. */
        CONFIRM,
        /** Releases the reservation. */
        CANCEL
    }

    /**
     * One troubled action.
     *
     * @param transaction required; the transaction id
     * @param id required; the action id, at most 64 characters
     * @param handler required; the name of the handler, at most 200 characters
     * @param step required; {@code CONFIRM} if the work around the action has committed, otherwise {@code CANCEL}
     * @param attempts the number of times that the step has been started; defaults to 0
     * @param failed whether the action has failed permanently; defaults to false
     * @param ageMillis the age of the action at the time of the report; defaults to 0
     * @param lastError the reason why the action has not completed, at most 500 characters
     */
    public record Entry(
            @Nullable String transaction,
            @Nullable String id,
            @Nullable String handler,
            @Nullable String step,
            @Nullable Long attempts,
            @Nullable Boolean failed,
            @Nullable Long ageMillis,
            @Nullable String lastError) {}
}
