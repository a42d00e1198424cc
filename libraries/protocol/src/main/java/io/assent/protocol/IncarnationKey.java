package io.assent.protocol;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret key that authenticates the transaction ids and member lists of one incarnation of a group.
 *
 * <p>Each id contains a message authentication code (MAC), so a forged id can be detected without consulting the log.
 * The MAC is HMAC-SHA-256 (RFC 2104), truncated to 32 bits.
 */
public final class IncarnationKey {

    /** The length of a key in bytes. */
    public static final int LENGTH = 32;

    private static final String ALGORITHM = "HmacSHA256";

    private final byte[] bytes;
    private final Mac mac;

    /**
     * Creates a key from {@value #LENGTH} secret random bytes.
     *
     * @throws IllegalArgumentException if the array has a different length
     */
    public IncarnationKey(byte[] bytes) {
        if (bytes.length != LENGTH) {
            throw new IllegalArgumentException(
                    "An incarnation key must have " + LENGTH + " bytes, but has " + bytes.length);
        }
        this.bytes = bytes.clone();
        try {
            this.mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(this.bytes, ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Failed to initialize a MAC with " + ALGORITHM, e);
        }
    }

    /**
     * Returns a copy of the key material. Intended only for persisting the key in the replicated log and its snapshots.
     */
    public byte[] toByteArray() {
        return bytes.clone();
    }

    /** Returns the first 32 bits of the MAC of the first {@code length} bytes of {@code data}. */
    int computeMac(byte[] data, int length) {
        return ByteBuffer.wrap(mac(Arrays.copyOf(data, length))).getInt();
    }

    /** Returns the complete MAC of the data. */
    public synchronized byte[] mac(byte[] data) {
        return mac.doFinal(data);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof IncarnationKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Returns a placeholder that does not reveal the key. */
    @Override
    public String toString() {
        return "IncarnationKey[hidden]";
    }
}
