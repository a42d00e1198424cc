package io.assent.protocol.simulation;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.OutcomeComparison;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OutcomeReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks that the comparisons with which leaders and branches detect a contradiction raise no false alarm (P11). */
final class Contradictions {

    private Contradictions() {}

    static void requireNone(CoordinatorRole role, CoordinatorEvent event) {
        Outcome stored = OutcomeComparison.oppositeInState(role, event);
        if (stored != null) {
            throw new Violation("P11", "the leader has " + role.outcome() + ", but receives " + event);
        }
    }

    /** Checks a reply, whose transaction may have left the leader's table. */
    static void requireNone(Message sent, Reply reply, @Nullable CoordinatorRole role, GroupState state) {
        HeuristicKind kind = OutcomeComparison.heuristicIn(
                sent, reply, () -> role == null ? outcomeIn(state, sent) : role.outcome());
        if (kind != null) {
            throw new Violation("P11", "the leader takes " + reply + " for the heuristic outcome " + kind);
        }
    }

    /** Checks a response to a lookup or a peer query, which arrives after the participant has dropped the branch. */
    static void requireNone(ParticipantBranch dropped, BranchEvent late) {
        List<BranchAction> actions = dropped.on(late).actions();
        if (!actions.isEmpty()) {
            throw new Violation("P11", "the ended branch " + dropped + " responds to " + late + " with " + actions);
        }
    }

    private static @Nullable Outcome outcomeIn(GroupState state, Message sent) {
        return switch (OutcomeReader.read(state, null, sent.transaction()).status()) {
            case COMMITTED -> Outcome.COMMITTED;
            case ABORTED -> Outcome.ABORTED;
            case PENDING, EXPIRED, NEVER_ISSUED -> null;
        };
    }
}
