package io.assent.participant.internal.http;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The token of a PREPARE that revokes the {@linkplain PathHeader proof} of one call at one instance.
 *
 * @param seconds the longest time between the call and a vote that the caller accepts
 */
public record RevocationToken(String instance, long call, long seconds) {

    private static final String PREFIX = "revoke:";
    private static final Pattern FORMAT = Pattern.compile(PREFIX + "([0-9a-z]{1,16}):(\\d{1,15}):(\\d{1,9})");

    /** Parses a token, and returns null for that of a branch. */
    public static @Nullable RevocationToken parse(@Nullable String token) {
        if (token == null || !token.startsWith(PREFIX)) {
            return null;
        }
        Matcher parts = FORMAT.matcher(token);
        return parts.matches()
                ? new RevocationToken(parts.group(1), Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)))
                : null;
    }

    /** Returns the text of the token. */
    public String format() {
        return PREFIX + instance + ":" + call + ":" + seconds;
    }
}
