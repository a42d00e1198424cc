package io.assent.participant;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * Thrown when no coordinator is reachable or able to serve the request. Nothing was begun or changed, so it is safe to
 * retry.
 */
public final class CoordinatorUnavailableException extends CannotCreateTransactionException {

    /**
     * Creates the exception.
     *
     * @param message which coordinators were contacted, and how they responded
     * @param cause the last failure, or null
     */
    public CoordinatorUnavailableException(String message, @Nullable Throwable cause) {
        super(message);
        if (cause != null) {
            initCause(cause);
        }
    }
}
