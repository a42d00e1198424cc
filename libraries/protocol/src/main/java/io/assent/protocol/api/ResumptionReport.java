package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/resumptions}. It lists the sagas that a service is to resume by itself and that
 * no instance is running, and replaces the previous report of the same participant.
 *
 * @param participant required; the participant id
 * @param sagas at most 100 sagas; an empty list or none clears the previous report
 * @param truncated whether the service has further sagas that are not listed; defaults to false
 * @since 0.1.0
 */
public record ResumptionReport(
        @Nullable String participant,
        @Nullable List<@Nullable Entry> sagas,
        @Nullable Boolean truncated) {

    /** The maximum number of sagas that a report lists. */
    public static final int MAX_SAGAS = 100;

    /**
     * One saga that waits to be resumed, or cannot be.
     *
     * @param id required; the id of the call's latest saga, which may have been cancelled or forgotten
     * @param name required; the name of the saga, at most 128 characters
     * @param blocked whether the saga needs an operator, because the service has given up or cannot read the call;
     *     defaults to false
     * @param dueInMillis the time from the report until the next attempt; absent if there will be none
     * @param lastError the reason why the saga has not finished, at most 500 characters
     */
    public record Entry(
            @Nullable String id,
            @Nullable String name,
            @Nullable Boolean blocked,
            @Nullable Long dueInMillis,
            @Nullable String lastError) {}
}
