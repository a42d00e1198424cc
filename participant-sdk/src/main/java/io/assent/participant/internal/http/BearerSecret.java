package io.assent.participant.internal.http;

import io.assent.protocol.api.Sha256;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/** The secret that coordinators show to a participant, or its absence; compared in constant time, never shown. */
public final class BearerSecret {

    private static final String SCHEME = "Bearer ";

    /** Digests have one length, so that a comparison does not tell the length of the secret either. */
    private final byte @Nullable [] digest;

    /** The secret, or null when everybody who reaches the endpoint may send messages. */
    public BearerSecret(@Nullable String secret) {
        this.digest = secret == null ? null : Sha256.of(secret);
    }

    /** Whether a request with this Authorization header, null when it has none, may pass. */
    boolean admits(@Nullable String authorization) {
        if (digest == null) {
            return true;
        }
        if (authorization == null || !authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return false;
        }
        return MessageDigest.isEqual(
                digest, Sha256.of(authorization.substring(SCHEME.length()).strip()));
    }

    @Override
    public String toString() {
        return digest == null ? "BearerSecret[none]" : "BearerSecret[hidden]";
    }
}
