package io.assent.protocol.state;

import io.assent.protocol.TransactionId;

/**
 * An incarnation that ended when the group was restored from a backup (rule D4). The transactions in the backup remain
 * known. Nothing may be concluded about the incarnation's other transactions.
 *
 * @param founded the record that created the incarnation
 * @param lastTerm the term of the last entry in the backup; a transaction that this incarnation began in a later term
 *     may have the same term and sequence number as a transaction of the next incarnation
 */
public record EarlierIncarnation(LogRecord.Founded founded, long lastTerm) {

    /** Returns whether the id belongs to this incarnation. The caller must check the group. */
    boolean matches(TransactionId id) {
        return id.incarnation() == founded.incarnation();
    }

    /** Returns whether the backup may contain a record of the transaction. */
    boolean mayContain(TransactionId id) {
        return matches(id) && id.birthTerm() <= lastTerm;
    }
}
