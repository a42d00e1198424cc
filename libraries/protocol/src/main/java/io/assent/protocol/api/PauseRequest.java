package io.assent.protocol.api;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/pauses}. The body and all of its fields are optional.
 *
 * @param participants the IDs of the 1 to 128 participants that will be read; defaults to all participants
 * @param limit the duration, such as 1s or PT1S, after which commits resume even if the pause has not been ended, from
 *     100 ms to 5 s; defaults to 1 s
 */
public record PauseRequest(
        @Nullable List<@Nullable String> participants,
        @Nullable String limit) {

    /** The limit of a request that specifies none. */
    public static final Duration DEFAULT_LIMIT = Duration.ofSeconds(1);

    /** The shortest limit. */
    public static final Duration MIN_LIMIT = Duration.ofMillis(100);

    /** The longest limit. */
    public static final Duration MAX_LIMIT = Duration.ofSeconds(5);

    /** How long a request waits for its turn behind other pauses. */
    public static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** The maximum number of participants in one request. */
    public static final int MAX_PARTICIPANTS = 128;
}
