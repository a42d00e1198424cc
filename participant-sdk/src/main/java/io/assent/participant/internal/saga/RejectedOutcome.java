package io.assent.participant.internal.saga;

import org.jspecify.annotations.Nullable;

/** The work has thrown an exception that the application has declared as final. */
record RejectedOutcome(String type, @Nullable String message) implements SagaOutcome {

    private static final int MAX_MESSAGE_LENGTH = 4_000;

    static RejectedOutcome of(Throwable failure) {
        String message = failure.getMessage();
        return new RejectedOutcome(
                failure.getClass().getName(),
                message == null ? null : SagaOutcome.storable(message, MAX_MESSAGE_LENGTH));
    }

    @Override
    public String format() {
        return SagaOutcome.join("X", type, message);
    }
}
