package io.assent.participant.saga;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the saga of an {@linkplain Saga#idempotencyKey idempotency key} may still be running or being compensated
 * after the wait for it has ended, or when an attempt has failed that the service will {@linkplain Saga#autoResume
 * repeat by itself}. The saga may still succeed. Retry later with the same key to learn its outcome.
 *
 * @since 0.1.0
 */
public final class SagaInProgressException extends SagaException {

    /** Creates the exception with a message and an optional cause. */
    public SagaInProgressException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
