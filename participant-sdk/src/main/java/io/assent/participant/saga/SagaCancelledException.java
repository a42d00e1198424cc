package io.assent.participant.saga;

/** Thrown when a saga cannot close because it has been cancelled. Its steps are compensated. */
public final class SagaCancelledException extends SagaException {

    /** Creates the exception. */
    public SagaCancelledException(String message) {
        super(message, null);
    }
}
