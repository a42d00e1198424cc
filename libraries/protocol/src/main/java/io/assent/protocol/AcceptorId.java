package io.assent.protocol;

import java.util.HexFormat;

/**
 * Identifies a Paxos Commit acceptor: a replica together with the storage that holds its promises.
 *
 * <p>A replica that has lost its storage counts as a different acceptor, because it may have made promises that it no
 * longer remembers (Q1).
 *
 * @param replica the replica id, never empty
 * @param incarnation 64 random bits generated when the storage was created, never 0
 */
public record AcceptorId(String replica, long incarnation) implements Comparable<AcceptorId> {

    public AcceptorId {
        if (replica.isEmpty() || incarnation == 0) {
            throw new IllegalArgumentException(
                    "An acceptor id requires a non-empty replica id and a non-zero storage incarnation");
        }
    }

    /**
     * Creates an id from a replica id and an incarnation in the format of {@link #incarnationText}.
     *
     * @throws IllegalArgumentException if the incarnation is not 16 hexadecimal digits, or is zero
     */
    public static AcceptorId of(String replica, String incarnationText) {
        if (incarnationText.length() != 2 * Long.BYTES) {
            throw new IllegalArgumentException("A storage incarnation must be 16 hexadecimal digits");
        }
        return new AcceptorId(replica, HexFormat.fromHexDigitsToLong(incarnationText));
    }

    /** Returns the incarnation as 16 hexadecimal digits, the format used on the wire, in files and in messages. */
    public String incarnationText() {
        return HexFormat.of().toHexDigits(incarnation);
    }

    @Override
    public int compareTo(AcceptorId other) {
        int order = replica.compareTo(other.replica);
        return order != 0 ? order : Long.compareUnsigned(incarnation, other.incarnation);
    }

    @Override
    public String toString() {
        return replica + "/" + incarnationText();
    }
}
