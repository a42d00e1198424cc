package io.assent.protocol.saga;

import org.jspecify.annotations.Nullable;

/**
 * The result of an event. Neither a response nor a callback may be based on it until {@code after} has been applied.
 * If nothing has changed, a response needs a read barrier instead (S1).
 *
 * @param after the next state, which can differ from {@code before} despite a rejection if a deadline has passed
 * @param rejection the reason why the event had no effect, or null
 * @param number the number of the participant that has joined or lacks a receipt, or of the scope that has started, and
 *     otherwise 0
 */
public record SagaChange(Saga before, Saga after, @Nullable SagaRejection rejection, int number) {

    /** Returns whether the next state must be logged. */
    public boolean isChanged() {
        return before.stamp().revision() != after.stamp().revision();
    }
}
