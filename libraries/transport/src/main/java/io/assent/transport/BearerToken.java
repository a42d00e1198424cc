package io.assent.transport;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A secret that is sent as a bearer token (RFC 6750). It is compared in constant time and never printed. */
public final class BearerToken {

    private static final int MIN_LENGTH = 32;

    /** The syntax of RFC 6750, section 2.1. */
    private static final Pattern SYNTAX = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private static final String SCHEME = "Bearer ";
    private static final String HMAC = "HmacSHA256";

    private final String text;

    /** Comparing digests of a fixed length does not reveal the length of the secret. */
    private final byte[] digest;

    private BearerToken(String text) {
        this.text = text;
        try {
            this.digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java platform supports SHA-256", e);
        }
    }

    /** Returns a token with this text, without validating it. */
    public static BearerToken of(String text) {
        return new BearerToken(text);
    }

    /** Returns whether the text is long enough for a secret and valid in an Authorization header. */
    static boolean isValid(String text) {
        return text.length() >= MIN_LENGTH && SYNTAX.matcher(text).matches();
    }

    /** Returns the token of a configured secret, or throws {@link SecurityPropertyException} if it is not valid. */
    static BearerToken validated(String text, String property) {
        if (!isValid(text)) {
            throw new SecurityPropertyException(
                    "A secret in " + property + " has " + text.length() + " characters. That is too few, or one of them"
                            + " is not valid in a bearer token.",
                    "Use at least " + MIN_LENGTH + " random letters, digits and -._~+/, for example the output of"
                            + " \"openssl rand -hex 32\".");
        }
        return new BearerToken(text);
    }

    /** Returns the token in an Authorization header, or {@code null} if the header is absent or has another scheme. */
    public static @Nullable BearerToken fromHeader(@Nullable String authorization) {
        return authorization != null && authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
                ? new BearerToken(authorization.substring(SCHEME.length()).strip())
                : null;
    }

    public boolean matches(BearerToken other) {
        return MessageDigest.isEqual(other.digest, digest);
    }

    /** Returns the secret itself. */
    public String text() {
        return text;
    }

    /** Returns the value of an Authorization header that contains this token. */
    public String authorization() {
        return SCHEME + text;
    }

    /** Returns a token that proves knowledge of this secret for one purpose only: its HMAC, in URL-safe Base64. */
    public BearerToken derive(String purpose) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(text.getBytes(StandardCharsets.UTF_8), HMAC));
            byte[] code = mac.doFinal(purpose.getBytes(StandardCharsets.UTF_8));
            return new BearerToken(Base64.getUrlEncoder().withoutPadding().encodeToString(code));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Every Java platform supports " + HMAC, e);
        }
    }

    @Override
    public String toString() {
        return "BearerToken[hidden]";
    }
}
