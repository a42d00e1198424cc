package io.assent.protocol.saga;

import org.jspecify.annotations.Nullable;

/**
 * A top-level or nested saga within a {@link Saga}. Times are epoch milliseconds.
 *
 * @param number 0 for the top-level saga; a nested saga has a higher number than its parent
 * @param parent the number of the parent, or {@link #NONE}
 * @param deadline the time at which the scope is cancelled if it is still active, or {@link #NO_DEADLINE}
 * @param joinDeadline the earliest deadline with which a participant has joined, or {@link #NO_DEADLINE}
 * @param end the decision to close or cancel, or null while the scope is active
 */
public record Scope(
        int number,
        int parent,
        String name,
        long startedAt,
        long deadline,
        long joinDeadline,
        @Nullable End end) {

    /** The number of the top-level saga. */
    public static final int ROOT = 0;

    /** The parent of the top-level saga. */
    public static final int NONE = -1;

    /** The deadline of a scope without a time limit. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** What has ended a scope. The names are persistent. */
    public enum Cause {
        CLIENT,
        TIMEOUT,
        OPERATOR,
        PARENT
    }

    /**
     * The decision to end a scope.
     *
     * @param cancel whether the scope is cancelled rather than closed
     * @param provisional whether the scope closed while the top-level saga was still active
     * @param stated the reason with which a client has cancelled the top-level saga, and otherwise
     *     {@link CancelReason#NONE}
     */
    public record End(boolean cancel, Cause cause, long at, boolean provisional, CancelReason stated) {

        /** Creates a decision without a stated reason. */
        public End(boolean cancel, Cause cause, long at, boolean provisional) {
            this(cancel, cause, at, provisional, CancelReason.NONE);
        }
    }

    /** Creates a scope that no participant has limited. */
    public Scope(int number, int parent, String name, long startedAt, long deadline, @Nullable End end) {
        this(number, parent, name, startedAt, deadline, NO_DEADLINE, end);
    }

    public boolean isActive() {
        return end == null;
    }

    public boolean isCancelled() {
        return end != null && end.cancel();
    }

    Scope withDeadline(long next) {
        return new Scope(number, parent, name, startedAt, next, joinDeadline, end);
    }

    /** Applies the deadline of a join, unless an earlier one applies. */
    Scope limitedTo(long limit) {
        return new Scope(
                number, parent, name, startedAt, Math.min(deadline, limit), Math.min(joinDeadline, limit), end);
    }

    Scope withEnd(End next) {
        return new Scope(number, parent, name, startedAt, deadline, joinDeadline, next);
    }
}
