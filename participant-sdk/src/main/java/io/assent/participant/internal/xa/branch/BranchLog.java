package io.assent.participant.internal.xa.branch;

import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the steps in the life of each branch at DEBUG, so that a user can follow a transaction by its ID.
 *
 * <p>A line contains only IDs and the SDK's own words. Events and states are never printed. They contain the proofs
 * with which a coordinator authorizes a vote, and the application's exception messages, which may quote arguments or
 * contain line breaks.
 */
final class BranchLog {

    private static final Logger LOG = LoggerFactory.getLogger(BranchLog.class);

    /** In the state machine's explanation of a rollback, this precedes the text of the application or the database. */
    private static final String DETAIL_SEPARATOR = ": ";

    private BranchLog() {}

    /** Logs what an event has done to a branch. Allocates nothing unless DEBUG is enabled. */
    static void record(ParticipantBranch before, BranchEvent event, BranchStep step) {
        if (LOG.isDebugEnabled()) {
            logWork(before, event);
            logNewState(before, step.next());
            for (BranchAction action : step.actions()) {
                logResponse(before, action);
            }
        }
    }

    private static void logWork(ParticipantBranch before, BranchEvent event) {
        switch (event) {
            case BranchEvent.WorkBegan began when before.work() == null -> log(before, "Branch started", "");
            case BranchEvent.UnitEnded ended ->
                log(before, "Branch ended a unit of work", " succeeded=" + ended.succeeded());
            // For a prepared branch, this event does not prove the rollback. logNewState logs it once the state
            // changes.
            case BranchEvent.RollbackEnded ended
            when !before.isInDoubt() ->
                log(
                        before,
                        before.work() == null ? "Branch aborted without open work" : "Branch rolled back",
                        reason(before));
            default -> {}
        }
    }

    private static void logNewState(ParticipantBranch before, ParticipantBranch now) {
        // Whether this instance had the branch open or prepared. If not, a prepared or committed state was only read
        // from the database, as for a late duplicate of a message.
        boolean wasHeld = before.work() != null || before.isInDoubt();
        if (now.isInDoubt() && !before.isInDoubt()) {
            log(now, wasHeld ? "Branch prepared" : "Branch recovered from the database as prepared", "");
        } else if (wasHeld && now.condition() instanceof BranchCondition.Committed) {
            log(now, "Branch committed", "");
        } else if (before.isInDoubt() && now.condition() instanceof BranchCondition.Aborted) {
            log(now, "Branch rolled back", reason(now));
        }
    }

    private static void logResponse(ParticipantBranch branch, BranchAction action) {
        switch (action) {
            case BranchAction.ReportVote report -> log(branch, "Branch voted", " vote=" + report.vote());
            case BranchAction.Reply(Reply.Voted reply) -> log(branch, "Branch voted", " vote=" + reply.vote());
            case BranchAction.RefuseWork rejection ->
                log(branch, "Branch rejected work", " reason=" + rejection.reason());
            default -> {}
        }
    }

    /**
     * Returns the {@code reason=} part of a rollback's log line, or the empty string if the reason is unknown. Any text
     * of the application or the database is cut off.
     */
    private static String reason(ParticipantBranch branch) {
        String explanation = branch.explanation();
        if (explanation == null) {
            return "";
        }
        int detail = explanation.indexOf(DETAIL_SEPARATOR);
        return " reason=" + (detail < 0 ? explanation : explanation.substring(0, detail));
    }

    private static void log(ParticipantBranch branch, String step, String fields) {
        LOG.debug("{}: transaction={} participant={}{}", step, branch.transaction(), branch.participant(), fields);
    }
}
