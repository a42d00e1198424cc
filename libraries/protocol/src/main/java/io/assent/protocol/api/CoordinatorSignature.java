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

/**
 * A signature that authenticates a coordinator's requests to one participant.
 *
 * <p>The signed text is {@code assent-endpoint <participant> <endpoint> <until>}, so only that endpoint can use it.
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

    /** Creates a signature that is bound to the endpoint URL. */
    public static CoordinatorSignature of(
            PrivateKey key, String keyId, String participant, String endpoint, long until) {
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

    /** Returns whether this is the key's signature for the participant and endpoint. Does not check the expiry. */
    public boolean isValid(PublicKey key, String participant, String endpoint) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initVerify(key);
            signature.update(signedBytes(participant, endpoint, until));
            return signature.verify(Base64.getUrlDecoder().decode(value));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    private static byte[] signedBytes(String participant, String endpoint, long until) {
        return ("assent-endpoint " + participant + " " + endpoint + " " + until).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return keyId + "." + until + "." + value;
    }
}
