package io.assent.coordinator.security;

import io.assent.protocol.api.CoordinatorSignature;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The key pair with which this node signs requests. It is generated at startup and never stored. Thread-safe. */
public final class SigningKey {

    /** The lifetime of a signature. A participant's clock may be off by up to half of it. */
    private static final Duration SIGNATURE_LIFETIME = Duration.ofHours(1);

    /** The size of the signature cache, which is emptied when it is full. */
    private static final int MAX_CACHED_SIGNATURES = 10_000;

    private static final int ID_BYTES = 8;

    private final KeyPair pair;
    private final String id;
    private final InstantSource clock;
    private final Map<Addressee, CoordinatorSignature> cache = new ConcurrentHashMap<>();

    private record Addressee(String participant, String endpoint) {}

    SigningKey(InstantSource clock) {
        this.clock = clock;
        try {
            this.pair =
                    KeyPairGenerator.getInstance(CoordinatorSignature.ALGORITHM).generateKeyPair();
            byte[] digest =
                    MessageDigest.getInstance("SHA-256").digest(pair.getPublic().getEncoded());
            this.id = HexFormat.of().formatHex(digest, 0, ID_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("A required signature or digest algorithm is not available in this JVM", e);
        }
    }

    /** Returns the key ID that signatures refer to. */
    public String id() {
        return id;
    }

    /** Returns the public key in X.509 format, encoded as Base64. */
    public String publicKey() {
        return Base64.getEncoder().encodeToString(pair.getPublic().getEncoded());
    }

    /**
     * Returns a signature with at least half of its lifetime left. Signing costs as much as a request, so signatures
     * are cached.
     */
    CoordinatorSignature signatureFor(String participant, String endpoint) {
        Addressee addressee = new Addressee(participant, endpoint);
        long now = clock.instant().getEpochSecond();
        CoordinatorSignature cached = cache.get(addressee);
        long remainingSeconds = cached == null ? 0 : cached.until() - now;
        if (cached != null
                && remainingSeconds > SIGNATURE_LIFETIME.toSeconds() / 2
                && remainingSeconds <= SIGNATURE_LIFETIME.toSeconds()) {
            return cached;
        }
        if (cache.size() >= MAX_CACHED_SIGNATURES) {
            cache.clear();
        }
        CoordinatorSignature signature = CoordinatorSignature.of(
                pair.getPrivate(), id, participant, endpoint, now + SIGNATURE_LIFETIME.toSeconds());
        cache.put(addressee, signature);
        return signature;
    }

    @Override
    public String toString() {
        return "SigningKey[" + id + "]";
    }
}
