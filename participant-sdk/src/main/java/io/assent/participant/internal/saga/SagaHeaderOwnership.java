package io.assent.participant.internal.saga;

/**
 * Decides whether the SDK or the application controls the saga header. An application without sagas may use the header
 * with another coordinator, so the SDK then only passes it on, and neither rejects nor replaces a value.
 */
@FunctionalInterface
public interface SagaHeaderOwnership {

    /** Returns whether the application has a saga annotation or injects {@code Sagas}. */
    boolean usesSagas();

    /** Returns whether the SDK sets the header of an outgoing request, which may already have one. */
    default boolean setsHeader(boolean present) {
        return !present || usesSagas();
    }
}
