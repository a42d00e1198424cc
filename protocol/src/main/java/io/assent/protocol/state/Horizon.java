package io.assent.protocol.state;

import io.assent.protocol.TransactionId;

/**
 * A position in the birth order of a group's transactions, consisting of a term and a sequence number.
 *
 * <p>It is used both for the birth of one transaction and for a group's retention horizon. All transactions born at or
 * before the retention horizon have been forgotten.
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
