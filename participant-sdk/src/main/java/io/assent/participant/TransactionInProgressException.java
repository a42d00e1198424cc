package io.assent.participant;

import io.assent.protocol.TransactionId;
import org.springframework.transaction.TransactionException;

/**
 * Thrown when a transaction with the same idempotency key is still undecided after the wait for it has ended. The work
 * was not run. Retry later with the same key.
 */
public final class TransactionInProgressException extends TransactionException {

    private final TransactionId transaction;

    /** Creates the exception for the undecided transaction. */
    public TransactionInProgressException(TransactionId transaction) {
        super("Transaction " + transaction + " has the same idempotency key and is still in progress. Retry later with"
                + " the same key.");
        this.transaction = transaction;
    }

    /** Returns the undecided transaction. */
    public TransactionId transaction() {
        return transaction;
    }
}
