package io.assent.participant.saga;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the saga of an {@linkplain Saga#idempotencyKey idempotency key} may still be running or being compensated
 * after the wait for it has ended. The work was not run. Retry later with the same key.
 *
 * @since 0.1.0
 */
public final class SagaInProgressException extends SagaException {

    /** Creates the exception with a message and an optional cause. */
    public SagaInProgressException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
