package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/resumptions}.
 *
 * @param reports the latest report of each participant that has sagas to resume, ordered by participant id
 * @since 0.1.0
 */
public record ResumptionsView(List<Report> reports) {

    /**
     * The sagas that one participant is to resume.
     *
     * @param participant the participant id
     * @param ageMillis the time since the coordinator received the report; subtract it from a saga's
     *     {@code dueInMillis} to get the remaining time
     * @param truncated whether the participant has further sagas that are not listed
     * @param sagas the sagas, blocked ones first
     */
    public record Report(String participant, long ageMillis, boolean truncated, List<Saga> sagas) {}

    /**
     * One saga that waits to be resumed, or cannot be.
     *
     * @param id the id of the call's latest saga, which may have been cancelled or forgotten
     * @param name the name of the saga
     * @param blocked whether the saga needs an operator, because the service has given up or cannot read the call
     * @param dueInMillis the time from the report until the next attempt, or null if there will be none
     * @param lastError the reason why the saga has not finished
     */
    public record Saga(
            String id,
            String name,
            boolean blocked,
            @Nullable Long dueInMillis,
            @Nullable String lastError) {}
}
