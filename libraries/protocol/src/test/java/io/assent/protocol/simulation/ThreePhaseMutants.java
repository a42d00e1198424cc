package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.List;

/** Mutants that each remove a rule of three-phase commit or of inquiries between peers. */
final class ThreePhaseMutants {

    private ThreePhaseMutants() {}

    private static boolean isPrepared(ParticipantBranch branch) {
        return branch.condition() instanceof BranchCondition.Prepared && branch.operation() == null;
    }

    private static boolean runsThreePhase(ParticipantBranch branch) {
        return branch.transaction().protocol() == Protocol.THREE_PHASE;
    }

    /** Aborts an in-doubt branch if no coordinator is reachable, as in the classical protocol. */
    static final class UncertainAborts extends Hooks {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            boolean alone = event instanceof BranchEvent.OutcomeNotLearned left && !left.coordinatorReachable();
            return super.participate(
                    branch,
                    alone && isPrepared(branch) && runsThreePhase(branch)
                            ? new BranchEvent.OutcomeLearned(LookupOutcome.ABORTED)
                            : event);
        }
    }

    static final class UncertainPeersAbort extends Hooks {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            boolean uncertain = event instanceof BranchEvent.PeerReplied peer
                    && peer.state().state() == BranchState.PREPARED;
            return super.participate(
                    branch,
                    uncertain && isPrepared(branch) ? new BranchEvent.OutcomeLearned(LookupOutcome.ABORTED) : event);
        }
    }

    static final class KnownIsNotWritten extends Hooks {
        @Override
        boolean persistsDecision() {
            return false;
        }
    }

    static final class LookupCommits extends Hooks {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            boolean told =
                    event instanceof BranchEvent.OutcomeLearned learned && learned.outcome() == LookupOutcome.COMMITTED;
            if (told && isPrepared(branch) && runsThreePhase(branch)) {
                Member self = Member.of(branch.participant(), "");
                Message commit = new Message.Commit(
                        branch.transaction(), branch.participant(), branch.seenTerm(), List.of(self));
                return super.participate(branch, new BranchEvent.MessageReceived(commit));
            }
            return super.participate(branch, event);
        }
    }

    static final class PeerAbortsUnwritten extends Hooks {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            boolean notVoted = branch.condition() instanceof BranchCondition.Working && branch.operation() == null;
            if (notVoted
                    && event instanceof BranchEvent.MessageReceived received
                    && received.message() instanceof Message.Inquire inquiry
                    && inquiry.from() != null) {
                Reply told = new Reply.StateReported(
                        branch.transaction(), branch.participant(), BranchState.ABORTED, List.of());
                return new BranchStep(branch, List.of(new BranchAction.Reply(told)));
            }
            return super.participate(branch, event);
        }
    }

    /** Queries peers in two-phase commit too, where a READ_ONLY voter looks like a branch that has not voted. */
    static final class PeersInTwoPhase extends Hooks {
        @Override
        BranchStep participate(ParticipantBranch branch, BranchEvent event) {
            if (runsThreePhase(branch)) {
                return super.participate(branch, event);
            }
            if (event instanceof BranchEvent.OutcomeNotLearned && isPrepared(branch)) {
                List<Member> peers = branch.members().stream()
                        .filter(member -> !member.participant().equals(branch.participant()))
                        .toList();
                return new BranchStep(branch, List.of(new BranchAction.QueryPeers(peers, branch.seenTerm())));
            }
            if (event instanceof BranchEvent.PeerReplied peer
                    && peer.state().state() == BranchState.ABORTED
                    && isPrepared(branch)) {
                return super.participate(branch, new BranchEvent.OutcomeLearned(LookupOutcome.ABORTED));
            }
            if (event instanceof BranchEvent.MessageReceived received
                    && received.message() instanceof Message.Inquire inquiry
                    && inquiry.from() != null) {
                Message fence =
                        new Message.Inquire(inquiry.transaction(), inquiry.branch(), inquiry.term(), true, null);
                return super.participate(branch, new BranchEvent.MessageReceived(fence));
            }
            return super.participate(branch, event);
        }
    }

    static final class SkipsPreCommitWait extends Hooks {
        @Override
        io.assent.protocol.coordinator.Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            io.assent.protocol.coordinator.Step step = super.lead(role, event, now);
            TransactionId id = role.id();
            return id.protocol() == Protocol.THREE_PHASE && step.next().phase() == Phase.PRE_COMMITTING
                    ? CoordinatorMutants.then(step, new CoordinatorEvent.TimerFired(), now)
                    : step;
        }
    }
}
