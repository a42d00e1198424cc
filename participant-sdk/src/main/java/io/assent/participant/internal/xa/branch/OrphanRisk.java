package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.ParticipantBranch;

/**
 * Tracks whether the initiator may know nothing of one {@link LiveBranch}. No ABORT reaches such a branch, so {@link
 * OrphanedBranches} looks its outcome up (rule P12). Changes need the branch's lock, and any thread may read.
 */
final class OrphanRisk {

    /** How the initiator learns of the branch. */
    private enum Standing {
        /** From the response to a call, which may be lost. */
        CALLED,
        /** From such a response, for which the branch was prepared without a message from a coordinator. */
        VOTED_EARLY,
        /** This service is the initiator, and has worked in the branch itself. This standing is final. */
        OWN
    }

    private volatile Standing standing = Standing.CALLED;

    void recordWorkOfInitiator() {
        standing = Standing.OWN;
    }

    void recordEarlyVote() {
        if (standing == Standing.CALLED) {
            standing = Standing.VOTED_EARLY;
        }
    }

    /** Returns whether this service has worked in the branch as the transaction's initiator. */
    boolean isOwn() {
        return standing == Standing.OWN;
    }

    /** Returns whether the branch holds work, or an early vote, that only a response has made known. */
    boolean appliesTo(ParticipantBranch branch, Deadline deadline) {
        boolean working = branch.condition() instanceof BranchCondition.Working;
        return switch (standing) {
            case CALLED -> working;
            case VOTED_EARLY -> working || (branch.isInDoubt() && !deadline.isOver());
            case OWN -> false;
        };
    }
}
