package io.assent.participant.internal.saga;

import org.jspecify.annotations.Nullable;

/**
 * The work has returned normally, so a close of the saga is not premature.
 *
 * @param steps identifies the steps that have led to the result, or is empty if no result is stored
 */
record ReturnedOutcome(String steps, @Nullable String result) implements SagaOutcome {

    @Override
    public String format() {
        return SagaOutcome.join("R", steps, result);
    }
}
