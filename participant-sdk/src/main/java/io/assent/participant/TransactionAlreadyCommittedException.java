package io.assent.participant;

import io.assent.protocol.TransactionId;
import org.springframework.transaction.TransactionException;

/**
 * Thrown when a transaction with the same idempotency key has already committed. The work was not run again, and its
 * result is not stored. Treat this as success.
 */
public final class TransactionAlreadyCommittedException extends TransactionException {

    private final TransactionId transaction;

    /** Creates the exception for the transaction that committed. */
    public TransactionAlreadyCommittedException(TransactionId transaction) {
        super("Transaction " + transaction + " has already committed with this idempotency key. The work was not run"
                + " again. Catch this exception and report success.");
        this.transaction = transaction;
    }

    /** Returns the transaction that committed. */
    public TransactionId transaction() {
        return transaction;
    }
}
