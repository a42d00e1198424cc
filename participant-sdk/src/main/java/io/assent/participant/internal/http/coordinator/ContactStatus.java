package io.assent.participant.internal.http.coordinator;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The availability of the coordinators, as observed by this service's requests.
 *
 * @param lastAttempt the time of the last observation, successful or not, or null if there has been none
 * @param lastSuccess the last time that a coordinator could serve a request, or null if none ever could
 * @param lastError a description of why the last attempt failed at all coordinators, or null if it succeeded
 */
public record ContactStatus(
        @Nullable Instant lastAttempt,
        @Nullable Instant lastSuccess,
        @Nullable String lastError) {

    /** The state before the first request. */
    static final ContactStatus NONE = new ContactStatus(null, null, null);
}
