package io.assent.protocol.state;

import io.assent.protocol.TransactionId;

/**
 * A position in the birth order of a group's transactions, consisting of a term and a sequence number.
 *
 * <p>It is used for the birth of one transaction, for a group's floor, and for its retention horizon. All transactions
 * born at or before the retention horizon have been forgotten.
 *
 * @param term the birth term, 0 to 2^32 - 1
 * @param sequence the sequence number within the term, 0 to 2^32 - 1; a larger value stands for the end of the term
 */
public record Horizon(long term, long sequence) implements Comparable<Horizon> {

    /** The position before every transaction, since terms start at 1. */
    public static final Horizon NONE = new Horizon(0, 0);

    /** Returns the position at which the transaction was born. */
    public static Horizon of(TransactionId id) {
        return new Horizon(id.birthTerm(), id.sequence());
    }

    /** Returns the last position before the birth of the transaction. */
    public static Horizon before(TransactionId id) {
        return id.sequence() == 0 ? endOf(id.birthTerm() - 1) : new Horizon(id.birthTerm(), id.sequence() - 1);
    }

    /** Returns the position after every transaction of the given term. */
    public static Horizon endOf(long term) {
        return term == 0 ? NONE : new Horizon(term, Long.MAX_VALUE);
    }

    /** Returns the later of two positions. */
    public static Horizon max(Horizon one, Horizon other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    /** Returns whether this is the end of a term rather than a birth. A floor can be, but a retention horizon cannot. */
    public boolean isEndOfTerm() {
        return sequence == Long.MAX_VALUE;
    }

    /** Returns whether the transaction was born at or before this position. */
    public boolean covers(TransactionId id) {
        return of(id).compareTo(this) <= 0;
    }

    @Override
    public int compareTo(Horizon other) {
        int order = Long.compare(term, other.term);
        return order != 0 ? order : Long.compare(sequence, other.sequence);
    }
}
