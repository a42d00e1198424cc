package io.assent.participant.saga;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when no coordinator reported whether a saga has closed or been cancelled. Either may be the case. Repeat the
 * call with {@link Sagas}, or ask for the {@linkplain Sagas#status status}.
 */
public final class SagaOutcomeUnknownException extends SagaException {

    private final String saga;

    /**
     * Creates the exception.
     *
     * @param saga the URL of the saga
     * @param message why the outcome is unknown
     * @param cause the last failure, or null
     */
    public SagaOutcomeUnknownException(String saga, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.saga = saga;
    }

    /** Returns the URL of the saga. */
    public String saga() {
        return saga;
    }
}
