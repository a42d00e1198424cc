package io.assent.protocol;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The unique identifier of a transaction.
 *
 * <p>An id consists of 25 big-endian bytes with the following fields and bit widths: {@code group16 | incarnation64 |
 * term32 | sequence32 | protocol2 | random22 | mac32}.
 *
 * <p>The text form is 40 characters of lower-case base32hex (RFC 4648 section 7).
 *
 * <p>The term and the sequence number are called the transaction's <em>birth</em>. Ids of one incarnation sort in birth
 * order, both as bytes and as text: first by the term of the leader that began the transaction, then by the sequence
 * number within that term.
 */
public final class TransactionId implements Comparable<TransactionId> {

    /** The length of the binary form in bytes. */
    public static final int LENGTH = 25;

    /** The length of the text form in characters. */
    public static final int TEXT_LENGTH = 40;

    /** The number of leading characters of the text form that encode the group and its incarnation. */
    public static final int INCARNATION_TEXT_LENGTH = 16;

    private static final String ALPHABET = "0123456789abcdefghijklmnopqrstuv";
    private static final int MAC_OFFSET = 21;
    private static final int PROTOCOL_COUNT = Protocol.values().length;
    private static final long UNSIGNED_INT_MASK = 0xffff_ffffL;

    private final int group;
    private final long incarnation;
    private final int birthTerm;
    private final int sequence;
    private final int tag;
    private final int mac;
    private @Nullable String text;

    private TransactionId(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        group = Short.toUnsignedInt(buffer.getShort());
        incarnation = buffer.getLong();
        birthTerm = buffer.getInt();
        sequence = buffer.getInt();
        tag = (buffer.get() & 0xff) << 16 | Short.toUnsignedInt(buffer.getShort());
        mac = buffer.getInt();
        if (tag >>> 22 >= PROTOCOL_COUNT) {
            throw new MalformedTransactionIdException("The transaction ID encodes an unknown commit protocol");
        }
    }

    /**
     * The group, incarnation, term and sequence number under which a transaction begins.
     *
     * @param group the home group, 0 to 65,535
     * @param incarnation the group's incarnation
     * @param term the Raft term of the leader that begins the transaction, 1 to 2^32 - 1
     * @param sequence the transaction's sequence number within that term, 0 to 2^32 - 1
     */
    public record Birth(int group, long incarnation, long term, long sequence) {
        public Birth {
            if (group >>> 16 != 0 || term >>> 32 != 0 || sequence >>> 32 != 0) {
                throw new IllegalArgumentException(
                        "The group, term or sequence number is out of range for a transaction ID: " + group + ", "
                                + term + ", " + sequence);
            }
        }
    }

    /**
     * Creates the id of a new transaction.
     *
     * @param random a random value whose lower 22 bits become part of the id
     */
    public static TransactionId issue(Birth birth, Protocol protocol, int random, IncarnationKey key) {
        byte[] bytes = encode(birth, protocol.code() << 22 | (random & 0x3f_ffff));
        ByteBuffer.wrap(bytes).putInt(MAC_OFFSET, key.computeMac(bytes, MAC_OFFSET));
        return new TransactionId(bytes);
    }

    /**
     * Returns the inclusive upper bound, in text form, of all ids that have the given birth or an earlier one in the
     * same incarnation. This is the wire format of a horizon.
     */
    public static String upperBound(Birth birth) {
        byte[] bytes = encode(birth, 0xff_ffff);
        ByteBuffer.wrap(bytes).putInt(MAC_OFFSET, -1);
        return toText(bytes);
    }

    private static byte[] encode(Birth birth, int tag) {
        ByteBuffer buffer = ByteBuffer.allocate(LENGTH);
        buffer.putShort((short) birth.group())
                .putLong(birth.incarnation())
                .putInt((int) birth.term())
                .putInt((int) birth.sequence());
        buffer.put((byte) (tag >>> 16)).putShort((short) tag);
        return buffer.array();
    }

    /**
     * Parses the text form. The MAC is not verified; use {@link #isGenuine} for that.
     *
     * @throws MalformedTransactionIdException if the text is not a well-formed id
     */
    public static TransactionId parse(String text) {
        TransactionId id = new TransactionId(fromText(text));
        id.text = text; // The text form is canonical, so the input can be cached.
        return id;
    }

    /**
     * Parses the 25-byte binary form.
     *
     * @throws MalformedTransactionIdException if the length is wrong or the bytes encode an unknown protocol
     */
    public static TransactionId ofBytes(byte[] bytes) {
        if (bytes.length != LENGTH) {
            throw new MalformedTransactionIdException(
                    "A transaction ID must have " + LENGTH + " bytes, but has " + bytes.length);
        }
        return new TransactionId(bytes);
    }

    private static byte[] fromText(String text) {
        if (text.length() != TEXT_LENGTH) {
            throw new MalformedTransactionIdException(
                    "A transaction ID must have " + TEXT_LENGTH + " characters, but has " + text.length());
        }
        byte[] bytes = new byte[LENGTH];
        long bits = 0;
        for (int i = 0; i < TEXT_LENGTH; i++) {
            int value = digit(text.charAt(i));
            if (value < 0) {
                throw new MalformedTransactionIdException(
                        "A transaction ID may contain only 0-9 and a-v, but has another character at position " + i);
            }
            bits = bits << 5 | value;
            if (i % 8 == 7) {
                for (int b = 0; b < 5; b++) {
                    bytes[i / 8 * 5 + b] = (byte) (bits >>> (32 - 8 * b));
                }
                bits = 0;
            }
        }
        return bytes;
    }

    /** Returns whether the text has the length and alphabet of an id. Such a text may still fail to parse. */
    public static boolean looksLikeOne(String text) {
        boolean matches = text.length() == TEXT_LENGTH;
        for (int i = 0; matches && i < TEXT_LENGTH; i++) {
            matches = digit(text.charAt(i)) >= 0;
        }
        return matches;
    }

    /** Returns the value of a base32hex digit, or -1 if the character is not one. */
    private static int digit(char c) {
        if (c >= '0' && c <= '9') {
            return c - '0';
        }
        return c >= 'a' && c <= 'v' ? c - 'a' + 10 : -1;
    }

    private static String toText(byte[] bytes) {
        StringBuilder text = new StringBuilder(TEXT_LENGTH);
        for (int chunk = 0; chunk < LENGTH; chunk += 5) {
            long bits = 0;
            for (int b = 0; b < 5; b++) {
                bits = bits << 8 | (bytes[chunk + b] & 0xff);
            }
            for (int shift = 35; shift >= 0; shift -= 5) {
                text.append(ALPHABET.charAt((int) (bits >>> shift) & 31));
            }
        }
        return text.toString();
    }

    /** Returns whether this id was issued with the given key. A forged id passes with a probability of 1 in 2^32. */
    public boolean isGenuine(IncarnationKey key) {
        return key.computeMac(toByteArray(), MAC_OFFSET) == mac;
    }

    /** Returns the number of the home group, 0 to 65,535. */
    public int group() {
        return group;
    }

    /** Returns the incarnation of the home group. */
    public long incarnation() {
        return incarnation;
    }

    /**
     * Returns the Raft term of the leader that began the transaction. That term owns the transaction until a later
     * leader adopts it.
     */
    public long birthTerm() {
        return birthTerm & UNSIGNED_INT_MASK;
    }

    /** Returns the sequence number within the birth term. Sequence numbers start at 0 and have no gaps. */
    public long sequence() {
        return sequence & UNSIGNED_INT_MASK;
    }

    /** Returns the transaction's commit protocol. */
    public Protocol protocol() {
        return Protocol.ofCode(tag >>> 22);
    }

    /** Returns the binary form in a new array. It is also the global transaction id of the XA branches. */
    public byte[] toByteArray() {
        byte[] bytes = encode(new Birth(group, incarnation, birthTerm(), sequence()), tag);
        ByteBuffer.wrap(bytes).putInt(MAC_OFFSET, mac);
        return bytes;
    }

    /**
     * Returns the first {@value #INCARNATION_TEXT_LENGTH} characters of the text form, which encode the group and its
     * incarnation.
     */
    public String incarnationText() {
        return toString().substring(0, INCARNATION_TEXT_LENGTH);
    }

    @Override
    public int compareTo(TransactionId other) {
        int order = Integer.compare(group, other.group);
        order = order != 0 ? order : Long.compareUnsigned(incarnation, other.incarnation);
        order = order != 0 ? order : Integer.compareUnsigned(birthTerm, other.birthTerm);
        order = order != 0 ? order : Integer.compareUnsigned(sequence, other.sequence);
        order = order != 0 ? order : Integer.compare(tag, other.tag);
        return order != 0 ? order : Integer.compareUnsigned(mac, other.mac);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TransactionId id && compareTo(id) == 0;
    }

    @Override
    public int hashCode() {
        return 31 * (31 * (31 + birthTerm) + sequence) + mac;
    }

    /** Returns the 40-character text form. */
    @Override
    public String toString() {
        String cached = text;
        if (cached == null) {
            cached = toText(toByteArray());
            text = cached;
        }
        return cached;
    }
}
