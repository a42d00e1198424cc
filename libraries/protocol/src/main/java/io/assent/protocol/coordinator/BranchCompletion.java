package io.assent.protocol.coordinator;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of processing a report that a branch has completed, from its participant or from an operator. The logic is
 * shared by all protocols.
 *
 * <p>A report never changes the transaction's outcome. It ends the wait for the branch, records a heuristic outcome, or
 * resolves one.
 *
 * @param progress the updated acknowledgements
 * @param append the records to append; an operator's rollback is first logged as a heuristic outcome and is resolved
 *     only when the request is processed again, because concurrent records have no defined order (G4)
 * @param rejection the reason for rejecting the report, or null
 */
public record BranchCompletion(
        Acknowledgements progress,
        List<LogRecord.OfTransaction> append,
        @Nullable RequestRefusal rejection) {

    /**
     * Processes a participant's reply. The reply is ignored unless it is the participant's first reply to the COMMIT or
     * ABORT of the current phase.
     *
     * @param inLog whether the outcome is in the log; a heuristic outcome cannot be logged before that
     */
    public static BranchCompletion ofReply(CoordinatorRole role, Message sent, Reply reply, boolean inLog) {
        Acknowledgements progress = role.progress();
        String participant = reply.branch();
        boolean aborting = role.phase() == Phase.ABORTING && sent instanceof Message.Abort;
        boolean expected = aborting || (role.phase() == Phase.COMMITTING && sent instanceof Message.Commit);
        if (!expected || progress.acknowledged().contains(participant)) {
            return new BranchCompletion(progress, List.of(), null);
        }
        Acknowledgements updated = progress.withAcknowledged(participant);
        if (reply instanceof Reply.Heuristic r) {
            Acknowledgements reported = updated.withHeuristic(new HeuristicOutcome(participant, r.kind(), false));
            return inLog
                    ? withRecord(reported, new LogRecord.HeuristicReported(role.id(), participant, r.kind()))
                    : new BranchCompletion(reported, List.of(), null);
        }
        // A participant that has forgotten an aborted transaction has nothing left to roll back.
        boolean confirmed = reply instanceof Reply.Acknowledged || (aborting && reply instanceof Reply.Expired);
        return new BranchCompletion(confirmed ? updated : progress, List.of(), null);
    }

    /**
     * Processes an operator's resolution of a branch.
     *
     * @param inLog whether the outcome is in the log; a resolution cannot be logged before that
     */
    public static BranchCompletion ofOperator(
            CoordinatorRole role, CoordinatorEvent.Resolved resolution, boolean inLog) {
        Acknowledgements progress = role.progress();
        String participant = resolution.participant();
        HeuristicOutcome reported = progress.findHeuristic(participant);
        if (reported != null && reported.resolved()) {
            return new BranchCompletion(progress, List.of(), null);
        }
        if ((reported != null && !progress.isLogged()) || (role.outcome() == Outcome.COMMITTED && !inLog)) {
            return new BranchCompletion(progress, List.of(), RequestRefusal.ADOPTING);
        }
        if (reported != null) {
            return withRecord(progress, new LogRecord.HeuristicResolved(role.id(), participant, resolution.operator()));
        }
        if (isAwaitingAcknowledgement(role, participant)) {
            return acknowledgeOnBehalfOf(participant, role, resolution.outcome());
        }
        boolean alreadyInEffect = resolution.outcome() == role.outcome()
                && role.member(participant).isPresent();
        return new BranchCompletion(progress, List.of(), alreadyInEffect ? null : RequestRefusal.NOTHING_TO_RESOLVE);
    }

    private static boolean isAwaitingAcknowledgement(CoordinatorRole role, String participant) {
        return role.outcome() == Outcome.COMMITTED
                && !role.progress().acknowledged().contains(participant)
                && role.member(participant).filter(m -> m.vote() == Vote.YES).isPresent();
    }

    /** Records the operator's reply to COMMIT on behalf of a participant that will never send one. */
    private static BranchCompletion acknowledgeOnBehalfOf(String participant, CoordinatorRole role, Outcome outcome) {
        Acknowledgements updated = role.progress().withAcknowledged(participant);
        if (outcome == Outcome.COMMITTED) {
            return withRecord(updated, new LogRecord.Acknowledged(role.id(), List.of(participant)));
        }
        HeuristicKind kind = HeuristicKind.ROLLBACK;
        return withRecord(
                updated.withHeuristic(new HeuristicOutcome(participant, kind, false)),
                new LogRecord.HeuristicReported(role.id(), participant, kind));
    }

    private static BranchCompletion withRecord(Acknowledgements progress, LogRecord.OfTransaction record) {
        return new BranchCompletion(progress, List.of(record), null);
    }
}
