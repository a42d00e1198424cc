package io.assent.protocol;

import org.jspecify.annotations.Nullable;

/**
 * The reason why a transaction aborted.
 *
 * @param code the cause of the abort
 * @param branch the id of the participant that caused the abort, or null if no participant did
 * @param message the explanation supplied by the participant or the initiator, or null
 */
public record AbortReason(
        Code code, @Nullable String branch, @Nullable String message) {

    /** The causes of an abort. The constant names are part of the wire format. */
    public enum Code {
        /** The initiator or a called service requested the abort. */
        INITIATOR,
        /** A branch voted NO. */
        VOTE_NO,
        /** The initiator did not request commit before the deadline. */
        TIMEOUT,
        /** A vote was still missing at the deadline, or the instance that held a branch was lost before it voted. */
        UNREACHABLE,
        /** The branches listed in the commit request do not match the enlisted branches. */
        BRANCH_MISMATCH,
        /** The leader that began the transaction failed, and left too little state for its successor to commit it. */
        COORDINATOR_LOST,
        /** No commit was recorded, and the cause of the abort is unknown. */
        PRESUMED,
        /** An operator aborted the transaction. The message has the name and the explanation. */
        OPERATOR,
        /** The transaction was chosen as the victim of a deadlock between services. */
        DEADLOCK
    }

    /** Creates a reason that has no branch and no message. */
    public static AbortReason of(Code code) {
        return new AbortReason(code, null, null);
    }

    /** Creates a reason that is attributed to the given branch. */
    public static AbortReason ofBranch(Code code, String branch, @Nullable String message) {
        return new AbortReason(code, branch, message);
    }
}
