package io.assent.participant.saga;

/** Whether a {@link Saga} method needs an enclosing saga. */
public enum SagaPropagation {

    /** Nests the saga in that of the thread, or starts a top-level saga if the thread has none. */
    NESTED,

    /**
     * Nests the saga in that of the thread, and throws if the thread has none. Like {@link Sagas#attempt(Runnable)}, a
     * method that fails waits for its compensations.
     */
    MANDATORY
}
