package io.assent.protocol.saga;

import io.assent.protocol.state.Bytes;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The last path segment of a saga's URL, with which a client may join or end the saga.
 *
 * @param scope the number of the {@link Scope}, which is 0 for the top-level saga
 * @param secret the saga's secret, as 32 hexadecimal digits
 */
public record SagaHandle(SagaId id, int scope, String secret) {

    private static final Pattern SEGMENT = Pattern.compile("([0-9a-f]{44})-(0|[1-9][0-9]{0,8})-([0-9a-f]{32})");

    /** Also matches a handle that has been cut off, whose secret may be easy to complete. */
    private static final Pattern SECRET_PART = Pattern.compile("(?<=[0-9a-f]{44})-[0-9]{1,9}-[0-9a-f]{1,32}");

    /** Parses a path segment, or returns empty if it is not a handle. */
    public static Optional<SagaHandle> parse(String segment) {
        Matcher parts = SEGMENT.matcher(segment);
        return parts.matches() ? Optional.of(of(parts.toMatchResult())) : Optional.empty();
    }

    /** Returns the first handle in a saga's URL, however often the URL has been percent-encoded. */
    public static Optional<SagaHandle> findIn(String url) {
        return SEGMENT.matcher(url).results().findFirst().map(SagaHandle::of);
    }

    /** Replaces each handle in a text with the ID of its top-level saga. */
    public static String withoutSecrets(String text) {
        return SECRET_PART.matcher(text).replaceAll("");
    }

    private static SagaHandle of(MatchResult parts) {
        return new SagaHandle(
                new SagaId(Bytes.parse(parts.group(1))), Integer.parseInt(parts.group(2)), parts.group(3));
    }

    /** Returns whether this handle has the saga's secret and names one of its scopes. */
    public boolean opens(Saga saga) {
        return MessageDigest.isEqual(
                        secret.getBytes(StandardCharsets.US_ASCII),
                        saga.origin().secret().getBytes(StandardCharsets.US_ASCII))
                && saga.scopes().stream().anyMatch(candidate -> candidate.number() == scope);
    }

    /** Returns the path segment, which includes the secret. */
    public String segment() {
        return id + "-" + scope + "-" + secret;
    }

    /** Returns the ID and the scope, without the secret. */
    @Override
    public String toString() {
        return id + "-" + scope;
    }
}
