package io.assent.protocol.saga;

import org.jspecify.annotations.Nullable;

/**
 * What a {@link Participant} has reported, and what it has been told.
 *
 * @param result the final response to the last request to complete or compensate
 * @param forget whether the participant expects a request to forget
 * @param notified the last final state that the participant's {@code after} link has acknowledged, or null
 * @param attempts the requests up to the last recorded response; for display only
 * @param settlement the operator's settlement, or null
 */
public record Progress(
        Result result,
        Forget forget,
        @Nullable SagaStatus notified,
        Attempts attempts,
        @Nullable Settlement settlement) {

    /** The progress of a participant that has just joined. */
    public static final Progress INITIAL = new Progress(Result.NONE, Forget.NOT_OWED, null, Attempts.NONE, null);

    /** A participant's final response. The names are persistent. */
    public enum Result {
        NONE,
        COMPLETED,
        COMPENSATED,
        FAILED_TO_COMPLETE,
        FAILED_TO_COMPENSATE;

        public boolean isFailure() {
            return this == FAILED_TO_COMPLETE || this == FAILED_TO_COMPENSATE;
        }
    }

    /** The state of the request to forget. The names are persistent. */
    public enum Forget {
        NOT_OWED,
        /** The participant has responded with 202 or has failed, so it remembers the saga. */
        OWED,
        DONE
    }

    /**
     * A number of requests to a participant.
     *
     * @param lastError the description of the last unsuccessful one, or null
     */
    public record Attempts(int count, @Nullable String lastError) {

        /** No requests. */
        public static final Attempts NONE = new Attempts(0, null);

        /** Returns the sum of these attempts and later ones. */
        public Attempts plus(Attempts later) {
            return new Attempts(count + later.count, later.lastError == null ? lastError : later.lastError);
        }
    }

    /**
     * An operator's statement that a participant's data reflects the outcome.
     *
     * @param abandoned whether the participant was not responding, and therefore receives no more requests
     */
    public record Settlement(OperatorAction action, boolean abandoned) {}

    Progress with(Result next) {
        return new Progress(next, forget, notified, attempts, settlement);
    }

    Progress with(Forget next) {
        return new Progress(result, next, notified, attempts, settlement);
    }

    Progress withNotified(@Nullable SagaStatus next) {
        return new Progress(result, forget, next, attempts, settlement);
    }

    Progress withSettlement(@Nullable Settlement next) {
        return new Progress(result, forget, notified, attempts, next);
    }

    Progress plus(Attempts later) {
        return new Progress(result, forget, notified, attempts.plus(later), settlement);
    }
}
