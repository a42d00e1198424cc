package io.assent.participant;

import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionException;

/**
 * Thrown when a branch rejects work or cannot keep it. The caller receives a problem response with the exception's
 * problem type and that type's HTTP status.
 */
public class BranchRefusedException extends TransactionException {

    private final ProblemType type;
    private final @Nullable TransactionId transaction;
    private final @Nullable URI holder;

    /**
     * Creates an exception that names no other instance.
     *
     * @param type the problem type
     * @param transaction the transaction, or null if the caller sent none
     * @param detail a human-readable description of what to do next
     */
    public BranchRefusedException(ProblemType type, @Nullable TransactionId transaction, String detail) {
        this(type, transaction, detail, null);
    }

    /**
     * Creates an exception that may name the instance that would accept the call.
     *
     * @param type the problem type
     * @param transaction the transaction, or null if the caller sent none
     * @param detail a human-readable description of what to do next
     * @param holder the scheme, host and port of the instance that holds the branch, or null if unknown
     */
    public BranchRefusedException(
            ProblemType type, @Nullable TransactionId transaction, String detail, @Nullable URI holder) {
        super(transaction == null ? detail : detail + " (transaction " + transaction + ")");
        this.type = type;
        this.transaction = transaction;
        this.holder = holder;
    }

    /** Returns the problem type. */
    public ProblemType type() {
        return type;
    }

    /** Returns the transaction, or empty if the caller sent none. */
    public Optional<TransactionId> transaction() {
        return Optional.ofNullable(transaction);
    }

    /** Returns the scheme, host and port of the other instance that holds the branch, if one is known. */
    public Optional<URI> holder() {
        return Optional.ofNullable(holder);
    }
}
