package io.assent.protocol;

/** Creates transaction IDs of one test group from a birth term and a sequence number. */
public final class TestIds {

    /** The group's number. */
    public static final int GROUP = 3;

    /** The group's incarnation. Its highest bit is set, so it is negative as a {@code long}. */
    public static final long INCARNATION = 0x9a11_c0de_0000_0001L;

    /** The key that signs the IDs. */
    public static final IncarnationKey KEY =
            new IncarnationKey("0123456789abcdef0123456789abcdef".getBytes(java.nio.charset.StandardCharsets.US_ASCII));

    private TestIds() {}

    /** Returns the ID of a two-phase transaction. */
    public static TransactionId born(long term, long sequence) {
        return born(term, sequence, Protocol.TWO_PHASE);
    }

    /** Returns the ID of a transaction with the given protocol. */
    public static TransactionId born(long term, long sequence, Protocol protocol) {
        int random = (int) (term * 31 + sequence * 17);
        return TransactionId.issue(new TransactionId.Birth(GROUP, INCARNATION, term, sequence), protocol, random, KEY);
    }

    /** Returns an ID with the same group number but a different incarnation. */
    public static TransactionId ofOtherIncarnation(long term, long sequence) {
        return TransactionId.issue(
                new TransactionId.Birth(GROUP, INCARNATION + 1, term, sequence), Protocol.TWO_PHASE, 1, KEY);
    }
}
