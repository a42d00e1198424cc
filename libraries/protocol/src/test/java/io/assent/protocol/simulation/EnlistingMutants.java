package io.assent.protocol.simulation;

import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.participant.Work;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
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

    static final class OthersLeftOut extends Hooks {
        @Override
        boolean enlistsDownstream() {
            return false;
        }
    }

    static final class MissingHeaderIgnored extends Hooks {
        @Override
        boolean rejectsMissingHeader() {
            return false;
        }
    }

    static final class AnyProof extends Hooks {
        @Override
        boolean checksNameInProof() {
            return false;
        }
    }

    static final class AnyResponder extends Hooks {
        @Override
        boolean checksResponder() {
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

    static final class AdoptedWithoutEnlistments extends Hooks {
        @Override
        Step takeOver(OpenTransaction open, Origin origin, Place place) {
            boolean refuses = open.phase() == OpenTransaction.Phase.ENROLLED
                    && open.members() != null
                    && open.members().stream().anyMatch(m -> m.vote() == Vote.NO);
            return super.takeOver(refuses ? withoutMembers(open) : open, origin, place);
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
}
