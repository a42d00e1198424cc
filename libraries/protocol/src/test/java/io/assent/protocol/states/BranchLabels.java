package io.assent.protocol.states;

import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import io.assent.protocol.participant.Work;
import org.jspecify.annotations.Nullable;

/** Labels the transitions of a participant's branch. */
final class BranchLabels {

    private BranchLabels() {}

    static Transition transition(ParticipantBranch before, BranchEvent event, BranchStep step) {
        return new Transition(state(before), event(event), detail(before.operation(), event), state(step.next()));
    }

    private static String state(ParticipantBranch branch) {
        return switch (branch.condition()) {
            case BranchCondition.Unknown c -> c.work() == null ? "UNKNOWN" : "UNKNOWN, with work";
            case BranchCondition.Working c -> runs(c.work()) ? "WORKING, in a call" : "WORKING";
            case BranchCondition.Prepared c -> c.unverified() ? "PREPARED, unverified" : "PREPARED";
            case BranchCondition.PreCommitted c -> c.unverified() ? "PRE_COMMITTED, unverified" : "PRE_COMMITTED";
            case BranchCondition.Committed c -> "COMMITTED";
            case BranchCondition.Aborted c -> "ABORTED";
        };
    }

    private static boolean runs(@Nullable Work work) {
        return work != null && work.running();
    }

    private static String event(BranchEvent event) {
        return switch (event) {
            case BranchEvent.MessageReceived e -> message(e.message());
            case BranchEvent.WorkRequested e -> "work requested";
            case BranchEvent.VoteRequested e -> "vote requested";
            case BranchEvent.WorkAbandoned e -> "work abandoned";
            case BranchEvent.OutcomeLearned e -> "lookup returns " + e.outcome();
            case BranchEvent.OutcomeNotLearned e -> "no outcome from coordinators";
            case BranchEvent.PeerReplied e -> "peer reports " + e.state().state();
            case BranchEvent.PreCommitTimedOut e -> "pre-commit wait expires";
            case BranchEvent.FoundPrepared e -> "found prepared";
            case BranchEvent.DeadlinePassed e -> "deadline";
            case BranchEvent.HorizonPassed e -> "horizon";
            case BranchEvent.UnitEnded e -> e.succeeded() ? "call succeeds" : "call fails";
            case BranchEvent.WorkBegan e -> "work begins";
            case BranchEvent.WorkNotBegun e -> "work does not begin (" + e.obstacle() + ")";
            case BranchEvent.PrepareEnded e -> "prepare ends " + e.result();
            case BranchEvent.CommitEnded e -> e.certain() ? "commit ends" : "commit ends UNKNOWN";
            case BranchEvent.RollbackEnded e -> "rollback ends";
            case BranchEvent.TombstoneEnded e -> "tombstone " + e.result();
            case BranchEvent.FactsRead e -> "facts " + e.facts();
            case BranchEvent.KnownWritten e -> e.durable() ? "decision persisted" : "decision possibly persisted";
        };
    }

    /** Describes the cause of a completed operation or, for other events, whether the branch is busy. */
    private static String detail(@Nullable PendingOperation operation, BranchEvent event) {
        boolean report = switch (event) {
            case BranchEvent.UnitEnded e -> true;
            case BranchEvent.PrepareEnded e -> true;
            case BranchEvent.CommitEnded e -> true;
            case BranchEvent.RollbackEnded e -> true;
            case BranchEvent.TombstoneEnded e -> true;
            case BranchEvent.FactsRead e -> true;
            case BranchEvent.KnownWritten e -> true;
            default -> false;
        };
        if (operation == null || event instanceof BranchEvent.WorkBegan || event instanceof BranchEvent.WorkNotBegun) {
            return "";
        }
        return report ? cause(operation) : operation.awaitsUnit() ? "while waiting for a call" : "while busy";
    }

    private static String message(Message message) {
        String word = MessageLabels.message(message);
        return message instanceof Message.Inquire inquire && inquire.from() != null ? word + " from a peer" : word;
    }

    private static String cause(PendingOperation operation) {
        return switch (operation.cause()) {
            case PendingOperation.IncomingMessage c -> "for " + message(c.message());
            case PendingOperation.WorkRequest c -> "for work";
            case PendingOperation.VoteRequest c -> "for the vote";
            case PendingOperation.Learned c -> c.committed() ? "for learned COMMITTED" : "for learned ABORTED";
            case PendingOperation.FailedLookup c -> "after a failed lookup";
            case PendingOperation.LocalAbort c -> "for a local abort";
            case PendingOperation.Expired c -> "at the horizon";
        };
    }
}
