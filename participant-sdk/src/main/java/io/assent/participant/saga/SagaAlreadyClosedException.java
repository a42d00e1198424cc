package io.assent.participant.saga;

/**
 * Thrown when another call has closed the saga of an {@linkplain Saga#idempotencyKey idempotency key}. Its steps are in
 * effect, but its result is not stored. Treat this as success.
 *
 * @since 0.1.0
 */
public final class SagaAlreadyClosedException extends SagaException {

    /** Creates the exception. */
    public SagaAlreadyClosedException(String message) {
        super(message, null);
    }
}
