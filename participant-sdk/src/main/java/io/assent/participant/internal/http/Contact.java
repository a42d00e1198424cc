package io.assent.participant.internal.http;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The availability of the coordinators, as observed by this service's requests.
 *
 * @param lastWord the time of the last observation, successful or not, or null if there has been none
 * @param lastAnswer the last time that a coordinator could serve a request, or null if none ever could
 * @param trouble a description of why the last attempt failed at all coordinators, or null if it succeeded
 */
public record Contact(
        @Nullable Instant lastWord,
        @Nullable Instant lastAnswer,
        @Nullable String trouble) {

    /** The state before the first request. */
    static final Contact NONE = new Contact(null, null, null);

    static Contact answered() {
        Instant now = Instant.now();
        return new Contact(now, now, null);
    }

    /** Returns the state after a request that no coordinator could serve. */
    Contact silent(String why) {
        return new Contact(Instant.now(), lastAnswer, why);
    }
}
