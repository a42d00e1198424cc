package io.assent.participant.internal.context;

import io.assent.protocol.wire.AbortLabel;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing call that has failed. It serves only to explain an abort, and affects no outcome.
 *
 * @param label the called service, with the status of its response or another kind of failure
 * @param explanation what the called service or the SDK has said about the failure, or null
 * @param exception the HTTP client's exception if there was no response, or null
 */
public record FailedCall(
        AbortLabel label,
        @Nullable String explanation,
        @Nullable Throwable exception) {

    /** Ends the search in a circular chain of causes. */
    private static final int MAX_CAUSES = 50;

    /** Returns whether the application's exception, or one of its causes, reports this call's failure. */
    boolean hasLedTo(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .anyMatch(cause -> exception == null ? startsWithStatus(cause.getMessage()) : cause.equals(exception));
    }

    /** Spring's HTTP clients start an exception's message with the status, and Feign puts a bracket before it. */
    private boolean startsWithStatus(@Nullable String message) {
        return message != null && message.startsWith(label.failure(), message.startsWith("[") ? 1 : 0);
    }
}
