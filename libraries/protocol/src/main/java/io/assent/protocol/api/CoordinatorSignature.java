package io.assent.protocol.api;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A signature that authenticates a coordinator's requests to one participant.
 *
 * <p>The signed text of the bound form is {@code assent-endpoint <participant> <endpoint> <until>}, so only that
 * endpoint can use it. The unbound form, {@code assent-coordinator <participant> <until>}, is valid at any endpoint of
 * the participant and exists for participants that know no other.
 *
 * @param keyId the ID of the signing key, 16 hexadecimal digits
 * @param until the last second of validity, since the epoch
 * @param value the signature in URL-safe Base64, without padding
 */
public record CoordinatorSignature(String keyId, long until, String value) {

    /** Name of the algorithm, as in RFC 8032. */
    public static final String ALGORITHM = "Ed25519";

    private static final Pattern HEADER_PATTERN =
            Pattern.compile("([0-9a-f]{16})\\.([0-9]{1,12})\\.([A-Za-z0-9_-]{86})");

    /** Creates an unbound signature. */
    public static CoordinatorSignature of(PrivateKey key, String keyId, String participant, long until) {
        return of(key, keyId, participant, null, until);
    }

    /** Creates a signature that is bound to the endpoint URL, or an unbound one if that is {@code null}. */
    public static CoordinatorSignature of(
            PrivateKey key, String keyId, String participant, @Nullable String endpoint, long until) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initSign(key);
            signature.update(signedBytes(participant, endpoint, until));
            return new CoordinatorSignature(
                    keyId, until, Base64.getUrlEncoder().withoutPadding().encodeToString(signature.sign()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Failed to create a signature with " + ALGORITHM, e);
        }
    }

    /** Parses the header form, which {@link #toString} returns. */
    public static Optional<CoordinatorSignature> parse(String text) {
        Matcher parts = HEADER_PATTERN.matcher(text);
        return parts.matches()
                ? Optional.of(new CoordinatorSignature(parts.group(1), Long.parseLong(parts.group(2)), parts.group(3)))
                : Optional.empty();
    }

    /** Returns whether this is the key's unbound signature for the participant. Does not check the expiry. */
    public boolean isValid(PublicKey key, String participant) {
        return isValid(key, participant, null);
    }

    /** Returns whether this is the key's signature for the participant and endpoint. Does not check the expiry. */
    public boolean isValid(PublicKey key, String participant, @Nullable String endpoint) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initVerify(key);
            signature.update(signedBytes(participant, endpoint, until));
            return signature.verify(Base64.getUrlDecoder().decode(value));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    private static byte[] signedBytes(String participant, @Nullable String endpoint, long until) {
        String subject = endpoint == null
                ? "assent-coordinator " + participant
                : "assent-endpoint " + participant + " " + endpoint;
        return (subject + " " + until).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return keyId + "." + until + "." + value;
    }
}
