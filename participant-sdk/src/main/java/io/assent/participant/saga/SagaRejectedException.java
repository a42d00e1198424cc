package io.assent.participant.saga;

import org.jspecify.annotations.Nullable;

/**
 * Thrown by a repeated call in place of the {@linkplain Saga#finalFor final exception} of the first call, if that
 * exception cannot be created again. The work was not run, and will not succeed with this idempotency key.
 *
 * @since 0.1.0
 */
public final class SagaRejectedException extends SagaException {

    private final String exceptionType;
    private final @Nullable String originalMessage;

    /**
     * Creates the exception.
     *
     * @param exceptionType the class name of the original exception
     * @param originalMessage its message, or null
     */
    public SagaRejectedException(String exceptionType, @Nullable String originalMessage) {
        super("An earlier call with this idempotency key was finally rejected with " + exceptionType + ".", null);
        this.exceptionType = exceptionType;
        this.originalMessage = originalMessage;
    }

    /** Returns the message of the original exception. This exception's own message omits it, because it may be private. */
    public @Nullable String originalMessage() {
        return originalMessage;
    }

    /** Returns the class name of the original exception. */
    public String exceptionType() {
        return exceptionType;
    }
}
