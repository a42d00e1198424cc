package io.assent.participant.saga;

/**
 * Thrown by a repeated call in place of the {@linkplain Saga#finalFor final exception} of the first call, if that
 * exception cannot be created again. The work was not run, and will not succeed with this idempotency key.
 *
 * @since 0.1.0
 */
public final class SagaRejectedException extends SagaException {

    private final String exceptionType;

    /**
     * Creates the exception.
     *
     * @param exceptionType the class name of the original exception
     * @param originalMessage its message
     */
    public SagaRejectedException(String exceptionType, String originalMessage) {
        super(
                "An earlier call with this idempotency key was finally rejected with " + exceptionType + ": "
                        + originalMessage,
                null);
        this.exceptionType = exceptionType;
    }

    /** Returns the class name of the original exception. */
    public String exceptionType() {
        return exceptionType;
    }
}
