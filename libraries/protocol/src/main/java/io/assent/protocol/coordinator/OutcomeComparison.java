package io.assent.protocol.coordinator;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.TransactionStatus;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Compares the outcome that a leader knows with those that it receives. They never differ in a correct run. */
public final class OutcomeComparison {

    private OutcomeComparison() {}

    /**
     * Returns the heuristic outcome that a reply shows, however late it arrives, or null if it shows none (L14).
     *
     * @param known supplies the transaction's outcome, or null if it has none yet
     */
    public static @Nullable HeuristicKind heuristicIn(Message sent, Reply reply, Supplier<@Nullable Outcome> known) {
        if (reply instanceof Reply.Heuristic heuristic) {
            return heuristic.kind();
        }
        Outcome reported = onePhaseOutcomeIn(sent, reply);
        Outcome outcome = reported == null ? null : known.get();
        if (outcome == null || outcome == reported) {
            return null;
        }
        return reported == Outcome.COMMITTED ? HeuristicKind.COMMIT : HeuristicKind.ROLLBACK;
    }

    private static @Nullable Outcome onePhaseOutcomeIn(Message sent, Reply reply) {
        boolean onePhase = sent instanceof Message.CommitOnePhase || sent instanceof Message.Inquire;
        return switch (reply) {
            case Reply.OutcomeReported r when onePhase -> r.outcome();
            case Reply.StateReported r when onePhase && r.state() == BranchState.COMMITTED -> Outcome.COMMITTED;
            case Reply.StateReported r when onePhase && r.state() == BranchState.ABORTED -> Outcome.ABORTED;
            default -> null;
        };
    }

    /** Returns the outcome that an event shows in the replicated state if the role has the other one, or null (L15). */
    public static @Nullable Outcome oppositeInState(CoordinatorRole role, CoordinatorEvent event) {
        Outcome stored = switch (event) {
            case CoordinatorEvent.Applied applied -> outcomeOf(applied.appliedResult());
            case CoordinatorEvent.StatusRead(TransactionStatus.Finished finished) -> finished.outcome();
            case CoordinatorEvent.StatusRead(TransactionStatus.Open open) ->
                outcomeOf(open.transaction().unchangedResult());
            default -> null;
        };
        Outcome own = role.outcome();
        return own == null || own == stored ? null : stored;
    }

    private static @Nullable Outcome outcomeOf(ApplyResult result) {
        if (result == ApplyResult.Known.COMMITTED) {
            return Outcome.COMMITTED;
        }
        return result == ApplyResult.Known.ABORTED ? Outcome.ABORTED : null;
    }
}
