package io.assent.participant;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;

/**
 * Thrown when a transaction has been aborted to end a deadlock between services. None of its work takes effect, so it
 * is safe to retry in a new transaction. A retry for Spring's {@link
 * org.springframework.dao.PessimisticLockingFailureException} covers this and deadlocks inside one database.
 */
public final class DistributedDeadlockException extends CannotAcquireLockException {

    /**
     * Creates the exception.
     *
     * @param message names the transactions and participants of the cycle
     * @param cause the exception that the interrupted work threw, or null
     */
    public DistributedDeadlockException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
