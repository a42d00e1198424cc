package io.assent.participant.internal.http;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Signals that a coordinator did not respond or returned a transient error. Retry at the same or another node. */
final class NoAnswerException extends RuntimeException {

    private final Duration retryAfter;
    private final Kind kind;

    private enum Kind {
        SILENT,
        WORKING,
        OVERLOADED
    }

    /**
     * Creates the exception.
     *
     * @param message which coordinator was contacted, and what happened
     * @param retryAfter the delay that the coordinator requested, or zero if it requested none
     * @param cause the underlying failure, or null
     */
    NoAnswerException(String message, Duration retryAfter, @Nullable Throwable cause) {
        this(message, retryAfter, cause, Kind.SILENT);
    }

    private NoAnswerException(String message, Duration retryAfter, @Nullable Throwable cause, Kind kind) {
        super(message, cause);
        this.retryAfter = retryAfter;
        this.kind = kind;
    }

    /** Creates an exception for a request that the coordinator is still processing. */
    static NoAnswerException notYet(String message) {
        return new NoAnswerException(message, Duration.ZERO, null, Kind.WORKING);
    }

    /** Creates an exception for a request that an overloaded coordinator did not execute. */
    static NoAnswerException overloaded(String message, Duration retryAfter) {
        return new NoAnswerException(message, retryAfter, null, Kind.OVERLOADED);
    }

    boolean isOverloaded() {
        return kind == Kind.OVERLOADED;
    }

    Duration retryAfter() {
        return retryAfter;
    }

    /** Returns whether the coordinator is healthy and only needs more time. */
    boolean isWorking() {
        return kind == Kind.WORKING;
    }

    /** Returns whether connecting failed. A coordinator that is starting or has no leader still accepts connections. */
    boolean isNobodyThere() {
        return Connecting.failed(getCause());
    }
}
