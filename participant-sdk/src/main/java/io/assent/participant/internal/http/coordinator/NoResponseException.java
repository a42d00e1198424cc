package io.assent.participant.internal.http.coordinator;

import io.assent.participant.internal.http.ConnectFailures;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.DisconnectedClientHelper;

/**
 * Signals that a coordinator did not respond or returned a transient error. The request can be retried at the same or
 * another node.
 */
final class NoResponseException extends RuntimeException {

    private final Duration retryAfter;
    private final Kind kind;

    private enum Kind {
        FAILED,
        PENDING,
        OVERLOADED
    }

    /**
     * Creates the exception.
     *
     * @param message which coordinator was contacted, and what happened
     * @param retryAfter the delay that the coordinator requested, or zero if it requested none
     * @param cause the underlying failure, or null
     */
    NoResponseException(String message, Duration retryAfter, @Nullable Throwable cause) {
        this(message, retryAfter, cause, Kind.FAILED);
    }

    private NoResponseException(String message, Duration retryAfter, @Nullable Throwable cause, Kind kind) {
        super(message, hideDisconnect(cause));
        this.retryAfter = retryAfter;
        this.kind = kind;
    }

    /**
     * Replaces a cause that Spring MVC would mistake for a disconnect of the application's own client. Spring would
     * then respond to that client with status 200. The original cause becomes a suppressed exception, which Spring does
     * not examine.
     */
    private static @Nullable Throwable hideDisconnect(@Nullable Throwable cause) {
        if (cause == null || !DisconnectedClientHelper.isClientDisconnectedException(cause)) {
            return cause;
        }
        IOException replacement = new IOException("The connection to the coordinator was lost");
        replacement.addSuppressed(cause);
        return replacement;
    }

    /** Creates an exception for a request that the coordinator is still processing. */
    static NoResponseException pending(String message) {
        return new NoResponseException(message, Duration.ZERO, null, Kind.PENDING);
    }

    /** Creates an exception for a request that an overloaded coordinator did not execute. */
    static NoResponseException overloaded(String message, Duration retryAfter) {
        return new NoResponseException(message, retryAfter, null, Kind.OVERLOADED);
    }

    boolean isOverloaded() {
        return kind == Kind.OVERLOADED;
    }

    Duration retryAfter() {
        return retryAfter;
    }

    /** Returns whether the coordinator is healthy and only needs more time. */
    boolean isPending() {
        return kind == Kind.PENDING;
    }

    /**
     * Returns whether no connection could be established. This is false for a coordinator that is starting or has no
     * leader, because it still accepts connections.
     */
    boolean isUnreachable() {
        return ConnectFailures.isConnectFailure(getCause());
    }
}
