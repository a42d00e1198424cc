package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/actions}.
 *
 * @param reports the latest report of each participant that has troubled actions, ordered by participant id
 */
public record ActionsView(List<Report> reports) {

    /**
     * The troubled actions of one participant.
     *
     * @param participant the participant id
     * @param ageMillis the time since the coordinator received the report; add it to an action's age to get the current
     *     age
     * @param total the number of troubled actions, including those that are not listed
     * @param failed the number of troubled actions that have failed permanently
     * @param actions the oldest troubled actions, oldest first
     */
    public record Report(String participant, long ageMillis, long total, long failed, List<Action> actions) {}

    /**
     * One troubled action.
     *
     * @param transaction the transaction id
     * @param id the action id
     * @param handler the name of the handler
     * @param step {@code CONFIRM} if the work around the action has committed, otherwise {@code CANCEL}
     * @param attempts the number of times that the step has been started
     * @param failed whether the action has failed permanently
     * @param ageMillis the age of the action at the time of the report
     * @param lastError the reason why the action has not completed
     */
    public record Action(
            String transaction,
            String id,
            String handler,
            String step,
            long attempts,
            boolean failed,
            long ageMillis,
            @Nullable String lastError) {}
}
