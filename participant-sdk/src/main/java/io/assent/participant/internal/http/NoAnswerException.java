package io.assent.participant.internal.http;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One coordinator gave no answer, or one that a repetition may change: ask another one, or the same again. */
final class NoAnswerException extends RuntimeException {

    private final Duration retryAfter;
    private final Kind kind;

    private enum Kind {
        SILENT,
        WORKING,
        OVERLOADED
    }

    /**
     * No answer.
     *
     * @param message who was asked, and what came instead
     * @param retryAfter how long the coordinator wants to be left alone; zero when it does not tell
     * @param cause what failed, or null
     */
    NoAnswerException(String message, Duration retryAfter, @Nullable Throwable cause) {
        this(message, retryAfter, cause, Kind.SILENT);
    }

    private NoAnswerException(String message, Duration retryAfter, @Nullable Throwable cause, Kind kind) {
        super(message, cause);
        this.retryAfter = retryAfter;
        this.kind = kind;
    }

    /** The coordinator does what it is asked, and has not come to its end. */
    static NoAnswerException notYet(String message) {
        return new NoAnswerException(message, Duration.ZERO, null, Kind.WORKING);
    }

    /** The coordinator has too much to do, and did nothing. */
    static NoAnswerException overloaded(String message, Duration retryAfter) {
        return new NoAnswerException(message, retryAfter, null, Kind.OVERLOADED);
    }

    boolean isOverloaded() {
        return kind == Kind.OVERLOADED;
    }

    Duration retryAfter() {
        return retryAfter;
    }

    /** Whether the coordinator is well, and only its answer takes longer. */
    boolean isWorking() {
        return kind == Kind.WORKING;
    }

    /** Whether nobody is there: no connection was made. A coordinator that starts, or has no leader, is there. */
    boolean isNobodyThere() {
        return Connecting.failed(getCause());
    }
}
