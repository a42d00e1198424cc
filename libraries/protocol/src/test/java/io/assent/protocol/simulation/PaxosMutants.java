package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Reply;
import io.assent.protocol.paxoscommit.AcceptorCall;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.Ballot;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator;
import io.assent.protocol.paxoscommit.Proposal;
import io.assent.protocol.paxoscommit.Settlement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Mutants that each remove a rule of Paxos Commit. */
final class PaxosMutants {

    private PaxosMutants() {}

    private static boolean isPaxosCommit(TransactionId id) {
        return id.protocol() == Protocol.PAXOS_COMMIT;
    }

    /** Continues a step as if every acceptor had accepted the abort in the given ballot. */
    private static Step aborted(Step step, PaxosCommitCoordinator role, Ballot ballot, long now) {
        AcceptorRequest.Phase2a abort = new AcceptorRequest.Phase2a(role.id(), ballot, Proposal.ABORT);
        Step last = step;
        for (AcceptorList.Entry acceptor : role.place().acceptors().acceptors()) {
            last = CoordinatorMutants.then(
                    last,
                    new CoordinatorEvent.ReplicaReplied(
                            new AcceptorCall(acceptor.id(), abort), new AcceptorReply.Phase2b(role.id(), ballot)),
                    now);
        }
        return last;
    }

    static final class RecoveryAborts extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            return event instanceof CoordinatorEvent.ReplicaReplied consulted
                            && consulted.response() instanceof AcceptorReply.Phase1b promise
                    ? super.lead(
                            role,
                            new CoordinatorEvent.ReplicaReplied(
                                    consulted.request(),
                                    new AcceptorReply.Phase1b(
                                            promise.transaction(), promise.ballot(), null, new TreeMap<>())),
                            now)
                    : super.lead(role, event, now);
        }
    }

    static final class NoVotesMeansAborted extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            for (ReplicaRequest asked : step.requests()) {
                if (asked instanceof AcceptorCall call
                        && call.request() instanceof AcceptorRequest.Phase2a proposed
                        && proposed.proposal().equals(Proposal.ABORT)
                        && step.next() instanceof PaxosCommitCoordinator next) {
                    return aborted(step, next, proposed.ballot(), now);
                }
            }
            return step;
        }
    }

    static final class AcceptorForgets extends Hooks {
        @Override
        boolean forgetsPromises() {
            return true;
        }
    }

    static final class WipedComesBack extends Hooks {
        @Override
        boolean comesBackWiped() {
            return true;
        }
    }

    static final class TornEndStays extends Hooks {
        @Override
        boolean cutsTornEnds() {
            return false;
        }
    }

    static final class NoIsRelayed extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            return isPaxosCommit(role.id())
                            && event instanceof CoordinatorEvent.Replied replied
                            && replied.reply() instanceof Reply.Voted voted
                            && voted.vote() == Vote.NO
                    ? super.lead(
                            role,
                            new CoordinatorEvent.Replied(
                                    replied.sent(),
                                    new Reply.Voted(voted.transaction(), voted.branch(), Vote.YES, null)),
                            now)
                    : super.lead(role, event, now);
        }
    }

    static final class AbortFromMemory extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            return role.phase() == Phase.PREPARING
                            && step.next().reason() != null
                            && step.next() instanceof PaxosCommitCoordinator next
                    ? aborted(step, next, new Ballot(1_000), now)
                    : step;
        }
    }

    static final class AbsentMeansAborted extends Hooks {
        @Override
        OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
            boolean later = state.founded() != null
                    && state.read(id) instanceof TransactionStatus.Absent absent
                    && absent.lastTerm() > id.birthTerm();
            return isPaxosCommit(id) && later
                    ? new OutcomeReader.Result(Status.ABORTED, null, List.of())
                    : super.read(state, table, id);
        }
    }

    static final class ForgetsWithoutSealing extends Hooks {
        @Override
        boolean seals() {
            return false;
        }
    }

    static final class SettlesWithoutSealing extends Hooks {
        @Override
        boolean sealsBeforeSettling() {
            return false;
        }
    }

    static final class SettlesBeforeItIsLearned extends Hooks {
        @Override
        boolean isUndecided(Settlement settlement, GroupState state, TransactionId id, @Nullable CoordinatorRole role) {
            return settlement.isUndecided(id) && (role == null || role.outcome() == null);
        }
    }

    static final class BallotBelowTheFloor extends Hooks {
        @Override
        boolean isUndecided(Settlement settlement, GroupState state, TransactionId id, @Nullable CoordinatorRole role) {
            return isPaxosCommit(id) && state.read(id) instanceof TransactionStatus.Absent;
        }
    }

    static final class LeavesBeforeItIsLearned extends Hooks {
        @Override
        boolean leaves(CoordinatorRole role) {
            return super.leaves(role) || (isPaxosCommit(role.id()) && role.phase() == Phase.COMMITTING);
        }
    }

    static final class ForgottenMeansExpired extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            return event instanceof CoordinatorEvent.ReplicaReplied
                            && step.next() instanceof PaxosCommitCoordinator next
                            && next.phase() == Phase.DEPOSED
                    ? Step.between(role, expired(next), step.append(), step.rejection())
                    : step;
        }

        private static PaxosCommitCoordinator expired(PaxosCommitCoordinator role) {
            return new PaxosCommitCoordinator(
                    role.origin(),
                    role.place(),
                    Phase.EXPIRED,
                    role.members(),
                    role.ballots(),
                    role.learned(),
                    role.settled(),
                    role.reason(),
                    role.decidedAt(),
                    role.progress());
        }
    }
}
