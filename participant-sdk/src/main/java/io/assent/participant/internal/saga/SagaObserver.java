package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;

/** Observes sagas on behalf of {@code assent-test}, which injects failures by throwing from these methods. */
public interface SagaObserver {

    /** Observes nothing. */
    SagaObserver NONE = new SagaObserver() {};

    /** Returns whether the service looks for waiting calls by itself. A test resumes them at a point of its choice. */
    default boolean resumesInBackground() {
        return true;
    }

    /** Called when this service has started or resumed the saga, or is about to run a step in it. */
    default void entered(SagaContext saga) {}

    /** Called before this service closes or cancels the saga. An exception keeps it from sending the request. */
    default void beforeEnd(SagaContext saga) {}

    /** Called before the transaction of a step begins. */
    default void beforeStep(String step) {}

    /** Called after a step has committed. */
    default void afterStep(String step) {}

    /** Called before the transaction of a compensation begins. */
    default void beforeCompensation(String step) {}

    /** Called after a compensation has committed. */
    default void afterCompensation(String step) {}
}
