package io.assent.protocol.saga;

import io.assent.protocol.state.Bytes;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The identifier of a top-level saga. It consists of 22 bytes with the fields and bit widths {@code group16 |
 * incarnation64 | time48 | random48}, and is written as 44 hexadecimal digits. It is not secret: a client also needs
 * the secret in the {@link SagaHandle}.
 */
public record SagaId(Bytes bytes) implements Comparable<SagaId> {

    /** The length of the binary form in bytes. */
    public static final int LENGTH = 22;

    private static final int FIELD_BYTES = 6;
    private static final Pattern TEXT = Pattern.compile("[0-9a-f]{" + 2 * LENGTH + "}");

    public SagaId {
        if (bytes.length() != LENGTH) {
            throw new IllegalArgumentException("A saga ID must have " + LENGTH + " bytes, but has " + bytes.length());
        }
    }

    /** Creates an ID from the lower 48 bits of the time and of a random value. */
    public static SagaId of(int group, long incarnation, long now, long random) {
        return new SagaId(lowerBytes(group, Short.BYTES)
                .concat(Bytes.ofLong(incarnation))
                .concat(lowerBytes(now, FIELD_BYTES))
                .concat(lowerBytes(random, FIELD_BYTES)));
    }

    private static Bytes lowerBytes(long value, int count) {
        return Bytes.ofLong(value).slice(Long.BYTES - count, Long.BYTES);
    }

    /** Parses the text form, or returns empty if the text is not an ID. */
    public static Optional<SagaId> parse(String text) {
        return TEXT.matcher(text).matches() ? Optional.of(new SagaId(Bytes.parse(text))) : Optional.empty();
    }

    /** Returns the number of the group that stores the saga. */
    public int group() {
        return (int) (bytes.longAt(0) >>> (Long.SIZE - Short.SIZE));
    }

    /** Returns the incarnation of the group in which the saga started. */
    public long incarnation() {
        return bytes.longAt(Short.BYTES);
    }

    @Override
    public int compareTo(SagaId other) {
        return bytes.compareTo(other.bytes);
    }

    @Override
    public String toString() {
        return bytes.toString();
    }
}
