package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.Sha256;
import java.security.MessageDigest;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A secret in the form in which it is sent (RFC 6750). Compared in constant time; never shown. */
final class BearerToken {

    private static final int MIN_LENGTH = 32;

    /** What may stand behind "Bearer" (RFC 6750 section 2.1). */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private static final String SCHEME = "Bearer ";

    private final String text;

    /** Digests have one length, so that a comparison does not tell the length of the secret either. */
    private final byte[] digest;

    private BearerToken(String text) {
        this.text = text;
        this.digest = Sha256.of(text);
    }

    /**
     * The token of a setting.
     *
     * @param name what it is, to begin a sentence
     * @throws StartupRefusedException when it is too short or no bearer token
     */
    static BearerToken of(String text, String name) {
        if (text.length() < MIN_LENGTH || !TOKEN.matcher(text).matches()) {
            throw new StartupRefusedException(
                    name + " has " + text.length() + " characters, or some that a bearer token may not have.",
                    "Use at least " + MIN_LENGTH + " random letters, digits and -._~+/, for example the output of"
                            + " \"openssl rand -hex 32\".");
        }
        return new BearerToken(text);
    }

    /** What an Authorization header offers, or null when that is no bearer token. */
    static @Nullable String textOf(@Nullable String authorization) {
        return authorization != null && authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
                ? authorization.substring(SCHEME.length()).strip()
                : null;
    }

    boolean isOffered(byte[] offered) {
        return MessageDigest.isEqual(offered, digest);
    }

    boolean isSame(BearerToken other) {
        return isOffered(other.digest);
    }

    /** The value of an Authorization header. */
    String authorization() {
        return SCHEME + text;
    }

    @Override
    public String toString() {
        return "BearerToken[hidden]";
    }
}
