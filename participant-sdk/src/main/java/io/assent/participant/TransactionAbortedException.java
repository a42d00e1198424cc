package io.assent.participant;

import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Thrown when a transaction that was expected to commit has aborted. None of its work takes effect, so it is safe to
 * retry in a new transaction.
 */
public final class TransactionAbortedException extends UnexpectedRollbackException {

    private final @Nullable TransactionId transaction;
    private final AbortReason reason;

    /**
     * Creates an exception without a cause.
     *
     * @param transaction the transaction id, or null if the transaction was never begun
     * @param reason the reason for the abort, as far as it is known
     */
    public TransactionAbortedException(@Nullable TransactionId transaction, AbortReason reason) {
        this(transaction, reason, null);
    }

    /**
     * Creates an exception for an abort that another failure caused.
     *
     * @param transaction the transaction id, or null if the transaction was never begun
     * @param reason the reason for the abort, as far as it is known
     * @param cause the underlying failure, or null
     */
    public TransactionAbortedException(
            @Nullable TransactionId transaction, AbortReason reason, @Nullable Throwable cause) {
        super(buildMessage(transaction, reason));
        if (cause != null) {
            initCause(cause);
        }
        this.transaction = transaction;
        this.reason = reason;
    }

    private static String buildMessage(@Nullable TransactionId transaction, AbortReason reason) {
        StringBuilder text = new StringBuilder("Transaction ")
                .append(transaction == null ? "(not begun)" : transaction)
                .append(" aborted: ")
                .append(reason.code());
        if (reason.branch() != null) {
            text.append(", branch ").append(reason.branch());
        }
        if (reason.message() != null) {
            text.append(", ").append(reason.message());
        }
        return text.toString();
    }

    /** Returns the transaction id, or null if the transaction was never begun. */
    public @Nullable TransactionId transaction() {
        return transaction;
    }

    /** Returns the reason for the abort. */
    public AbortReason reason() {
        return reason;
    }

    /** Returns the id of the participant that caused the abort, or null if no participant did. */
    public @Nullable String branch() {
        return reason.branch();
    }
}
