package io.assent.participant.internal.http;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What the requests of this service have told about its coordinators so far.
 *
 * @param lastWord when it was last seen whether one of them can do what it is asked; null before the first time
 * @param lastAnswer when one of them last could; null when none ever has
 * @param trouble why none of them could the last time, for people; null when one could
 */
public record Contact(
        @Nullable Instant lastWord,
        @Nullable Instant lastAnswer,
        @Nullable String trouble) {

    /** Nobody has been asked yet. */
    static final Contact NONE = new Contact(null, null, null);

    static Contact answered() {
        Instant now = Instant.now();
        return new Contact(now, now, null);
    }

    /** None of them could do it this time. */
    Contact silent(String why) {
        return new Contact(Instant.now(), lastAnswer, why);
    }
}
