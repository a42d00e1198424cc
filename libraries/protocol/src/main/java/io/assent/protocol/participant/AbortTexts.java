package io.assent.protocol.participant;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Human-readable explanations of why a branch cannot commit, for abort reasons and participant logs. */
final class AbortTexts {

    static final String COORDINATOR_ABORTED = "the coordinator aborted the transaction";
    static final String PEER_ABORTED = "another participant reported that the transaction aborted";
    static final String FENCED = "a state inquiry from the coordinator or a peer fenced it before it voted";
    static final String TIMED_OUT = "the transaction timed out before the branch voted";
    static final String BELOW_HORIZON = "the transaction is at or below the retention horizon";
    static final String SHUTTING_DOWN = "the participant instance discarded its unprepared work during shutdown";
    static final String CALL_STILL_RUNNING = "a business call was still running when the vote was requested";
    static final String WORK_FAILED = "a business call failed";
    static final String WORK_NOT_CONTINUED = "a business call could not continue its work in the branch";
    static final String PREPARE_FAILED = "the resource failed to prepare it";
    static final String ONE_PHASE_COMMIT_FAILED = "the resource failed to commit it in one phase";
    static final String READ_ONLY_ONE_PHASE =
            "read-only work leaves no commit record, so it cannot use one-phase commit";
    static final String NO_LIVE_BRANCH = "this instance has no active branch for the transaction (it received no work,"
            + " lost unprepared work in a restart, or already voted READ_ONLY)";

    private static final String TOMBSTONE = "an earlier attempt or another instance already recorded its abort";
    private static final String WORK_UNKNOWN =
            "it was prepared before a restart, so its token and call count are no longer known";

    private AbortTexts() {}

    /** Appends the detail from the resource or the caller to the text, if there is one. */
    static String withDetail(String text, @Nullable String detail) {
        return detail == null ? text : text + ": " + detail;
    }

    /** Returns the explanation for a NO or ABORTED reply from a branch that was rolled back. */
    static String rolledBack(@Nullable String detail) {
        return "The branch was rolled back: " + (detail == null ? TOMBSTONE : detail);
    }

    /** Returns the explanation for a NO vote from a branch that remains prepared. */
    static String staysPrepared(@Nullable Work work, @Nullable String token, @Nullable Integer calls) {
        return "The branch remains prepared, but does not match the calls that the initiator made: "
                + describeMismatch(work, token, calls);
    }

    /** Describes how the branch's work differs from the token and call count in a message (rule L8). */
    static String describeMismatch(@Nullable Work work, @Nullable String token, @Nullable Integer calls) {
        if (work == null) {
            return WORK_UNKNOWN;
        }
        if (work.token() != null && token == null) {
            return "the branch has a token, but the message has none";
        }
        if (!Objects.equals(work.token(), token)) {
            return "the message has a different token, so an earlier branch with unprepared work was lost";
        }
        return "its call count is " + work.calls() + ", but the "
                + (calls == null ? "message has no call count" : "initiator's response count is " + calls);
    }
}
