package io.assent.protocol.simulation;

import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.participant.Work;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Mutants that each remove a rule that protects branches whose response header is lost. */
final class EnlistingMutants {

    private EnlistingMutants() {}

    static final class NoEnlistment extends Hooks {
        @Override
        boolean enlistsItself() {
            return false;
        }
    }

    static final class IgnoresEnlistFailure extends Hooks {
        @Override
        boolean ignoresFailedEnlistment() {
            return true;
        }
    }

    static final class EnlistsLate extends Hooks {
        @Override
        boolean enlistsBeforeResponding() {
            return false;
        }
    }

    static final class ReaderDoesNotEnlist extends Hooks {
        @Override
        boolean enlistsAfterReading() {
            return false;
        }
    }

    static final class AnyTransaction extends Hooks {
        @Override
        boolean checksTransactionOfResponse() {
            return false;
        }
    }

    static final class CallsOfItsOwn extends Hooks {
        @Override
        int callsSeen(int calls) {
            return calls;
        }
    }

    static final class UntouchedIsNamed extends Hooks {
        @Override
        @Nullable
        Work workOfUntouched(@Nullable Work live) {
            return live;
        }
    }

    static final class EnlistmentForgotten extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            boolean forgets = event instanceof CoordinatorEvent.Enlisted && step.rejection() == null;
            return forgets ? new Step(role, List.of(), List.of(), null) : step;
        }
    }

    static final class EarlyEnlistReply extends Hooks {
        @Override
        boolean awaitsEnlistment() {
            return false;
        }
    }

    static final class EnlistmentNotLogged extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            return logsEnlistments(step) ? new Step(step.next(), List.of(), List.of(), null) : step;
        }
    }

    static final class OnlyNewBranchLogged extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            return event instanceof CoordinatorEvent.Enlisted enlisted && logsEnlistments(step)
                    ? logging(step, role.origin().enlisted(List.of(enlisted.member())))
                    : step;
        }
    }

    static final class HandedOverWithoutBranches extends Hooks {
        @Override
        @Nullable
        Step handOver(CoordinatorRole role) {
            Step step = super.handOver(role);
            return step != null && logsEnlistments(step)
                    ? logging(step, role.origin().enrolled(null))
                    : step;
        }
    }

    static final class EnlistmentsNotRestored extends Hooks {
        @Override
        Step takeOver(OpenTransaction open, Origin origin, Place place) {
            return super.takeOver(open.enlisted().isEmpty() ? open : withoutMembers(open), origin, place);
        }
    }

    private static boolean logsEnlistments(Step step) {
        return step.append().stream().anyMatch(LogRecord.Enlisted.class::isInstance);
    }

    private static Step logging(Step step, LogRecord.OfTransaction record) {
        return new Step(step.next(), List.of(record), List.of(), null);
    }

    private static OpenTransaction withoutMembers(OpenTransaction open) {
        return new OpenTransaction(
                open.id(),
                open.phase(),
                open.owner(),
                null,
                List.of(),
                open.createdAt(),
                open.deadline(),
                open.decidedAt(),
                open.acknowledged(),
                open.heuristics());
    }
}
