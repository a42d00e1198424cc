package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/sagas/{id}} and of an operator's actions on a saga. Times are ISO 8601 instants.
 *
 * @param saga the fields that a search also returns
 * @param nested the nested sagas, in the order of their start
 * @param steps the participants of the saga and of its nested sagas, in the order of joining
 * @param intervention the last time that an operator ended or released the saga, or null
 */
public record SagaView(
        Summary saga,
        List<Nested> nested,
        List<Step> steps,
        @Nullable Intervention intervention) {

    /**
     * A top-level saga.
     *
     * @param name the {@code ClientID} of the start request, possibly empty
     * @param state ACTIVE, CLOSING, CLOSED, FAILED_TO_CLOSE, CANCELLING, CANCELLED or FAILED_TO_CANCEL
     * @param phase ACTIVE, ENDING (a callback is due), FAILED (an operator must act) or FINISHED
     * @param attention FAILED, HELD (after a restore) or STUCK (callbacks have been due for too long), or null
     * @param since the time at which the saga entered its phase
     * @param deadline the time at which the saga is cancelled, or null if it has ended
     * @param endedBy CLIENT, TIMEOUT or OPERATOR, or null while the saga is active
     * @param stepCount the number of participants, including those of nested sagas
     * @param key the Key of the start request, such as an order number, or null
     * @param cancelCause EXCEPTION, ERROR_RESPONSE, HIDDEN_STEP, REQUESTED, TIMEOUT or OPERATOR, or null unless the
     *     saga is cancelled
     * @param cancelReason the words with which the application or the operator has cancelled the saga, or null
     */
    public record Summary(
            String id,
            String name,
            String state,
            String phase,
            @Nullable String attention,
            String createdAt,
            String since,
            @Nullable String deadline,
            @Nullable String decidedAt,
            @Nullable String endedBy,
            int stepCount,
            @Nullable String key,
            @Nullable String cancelCause,
            @Nullable String cancelReason) {}

    /**
     * A nested saga.
     *
     * @param parent the number of the enclosing saga, which is 0 for the top-level one
     * @param endedBy CLIENT, TIMEOUT or PARENT, or null while the saga is active
     */
    public record Nested(
            int number,
            int parent,
            String name,
            String state,
            String createdAt,
            @Nullable String deadline,
            @Nullable String endedBy) {}

    /**
     * A participant.
     *
     * @param number identifies the step in a request to retry or settle it
     * @param nested the number of the nested saga that the participant has joined, or 0 for the top-level one
     * @param url the participant's compensate link, or else its after link, without the query
     * @param state ACTIVE, COMPLETING, COMPLETED, FAILED_TO_COMPLETE, COMPENSATING, COMPENSATED or
     *     FAILED_TO_COMPENSATE
     * @param callback the request that is due (COMPLETE, COMPENSATE, FORGET or AFTER), or null; a step that is
     *     COMPENSATING has none while it waits for a later step
     * @param attempts the number of callbacks; unsuccessful ones of an earlier leader may be missing
     * @param lastError the result of the last unsuccessful callback, or null
     * @param nextAttemptAt the earliest time of the next attempt, or null if none is scheduled
     * @param actions what an operator can do now: RETRY, SETTLE, both or neither
     * @param settlement the operator's settlement, or null
     * @param rowId the step_id of the step's row in assent_saga_step, or null unless the step belongs to Assent's SDK
     */
    public record Step(
            int number,
            int nested,
            String url,
            String state,
            String joinedAt,
            @Nullable String callback,
            int attempts,
            @Nullable String lastError,
            @Nullable String nextAttemptAt,
            List<String> actions,
            @Nullable Intervention settlement,
            @Nullable String rowId) {}

    /** Who intervened, why and when. */
    public record Intervention(String by, String reason, String at) {}
}
