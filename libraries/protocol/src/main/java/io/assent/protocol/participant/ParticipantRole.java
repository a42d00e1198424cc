package io.assent.protocol.participant;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchCondition.Aborted;
import io.assent.protocol.participant.BranchCondition.Committed;
import io.assent.protocol.participant.BranchCondition.PreCommitted;
import io.assent.protocol.participant.BranchCondition.Prepared;
import io.assent.protocol.participant.BranchCondition.Unknown;
import io.assent.protocol.participant.BranchCondition.Working;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.PendingOperation.Expired;
import io.assent.protocol.participant.PendingOperation.FailedLookup;
import io.assent.protocol.participant.PendingOperation.IncomingMessage;
import io.assent.protocol.participant.PendingOperation.Learned;
import io.assent.protocol.participant.PendingOperation.LocalAbort;
import io.assent.protocol.participant.PendingOperation.Stage;
import io.assent.protocol.participant.PendingOperation.VoteRequest;
import io.assent.protocol.participant.PendingOperation.WorkRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches every {@link BranchEvent} and computes the branch's next step.
 *
 * <p>Protocol messages are delegated to {@link MessageTable}, and requests from application code to {@link WorkEvents}.
 * Both start operations that {@link ParticipantBranch} defines. The completion events of those operations return to
 * this class, which continues each operation until its caller has a response. An instance is used for a single event.
 */
final class ParticipantRole {

    private ParticipantBranch branch;

    ParticipantRole(ParticipantBranch branch) {
        this.branch = branch;
    }

    BranchStep on(BranchEvent event) {
        return switch (event) {
            case BranchEvent.MessageReceived e -> new MessageTable(branch).receive(e.message());

            case BranchEvent.WorkRequested e -> new WorkEvents(branch).onWorkRequested(e);
            case BranchEvent.WorkBegan e -> new WorkEvents(branch).onWorkBegan(e, operationAt(Stage.OPENING));
            case BranchEvent.WorkNotBegun e -> {
                operationAt(Stage.OPENING);
                yield new WorkEvents(branch).onWorkNotBegun(e.obstacle());
            }
            case BranchEvent.VoteRequested e -> new WorkEvents(branch).onVoteRequested();
            case BranchEvent.WorkAbandoned e -> new WorkEvents(branch).onWorkAbandoned(e.reason());

            case BranchEvent.DeadlinePassed e -> onDeadlinePassed();
            case BranchEvent.HorizonPassed e -> onHorizonPassed();
            case BranchEvent.FoundPrepared e -> onFoundPrepared(e);
            case BranchEvent.OutcomeLearned e -> onOutcomeLearned(e.outcome());
            case BranchEvent.OutcomeNotLearned e -> onLookupFailed(e.coordinatorReachable());
            case BranchEvent.PeerReplied e -> onPeerReply(e.term(), e.state());
            case BranchEvent.PreCommitTimedOut e -> onPreCommitTimeout();

            case BranchEvent.UnitEnded e -> onUnitEnded(e);
            case BranchEvent.PrepareEnded e -> onPrepareEnded(e, operationAt(Stage.PREPARING));
            case BranchEvent.CommitEnded e ->
                onCommitEnded(e, operationAt(Stage.COMMITTING, Stage.COMMITTING_ONE_PHASE));
            case BranchEvent.KnownWritten e -> onDecisionPersisted(e.durable(), operationAt(Stage.WRITING_KNOWN));
            case BranchEvent.RollbackEnded e -> onRollbackEnded(operationAt(Stage.ROLLING_BACK));
            case BranchEvent.TombstoneEnded e -> onTombstoneEnded(e.result(), operationAt(Stage.WRITING_TOMBSTONE));
            case BranchEvent.FactsRead e -> onFactsRead(e, operationAt(Stage.READING_FACTS));
        };
    }

    /** Returns the pending operation, after checking that it is in one of the stages that expect the current event. */
    private PendingOperation operationAt(Stage... stages) {
        PendingOperation operation = branch.operation();
        if (operation == null || !List.of(stages).contains(operation.stage())) {
            throw new IllegalStateException(
                    "Expected a pending operation in one of the stages " + List.of(stages) + ": " + branch);
        }
        return operation;
    }

    // Deadlines and horizons.

    private BranchStep onDeadlinePassed() {
        branch = branch.markOverdue();
        if (branch.isRunning()) {
            // The unit's thread may wait forever, so the unit ends without it (rule P15).
            branch = branch.withReasonIfAbsent(AbortTexts.TIMED_OUT);
            return onUnitEnded(new BranchEvent.UnitEnded(false)).precededBy(new BranchAction.DisconnectUnit());
        }
        if (branch.operation() != null || !branch.holdsLiveWork()) {
            return branch.emit(); // A prepared branch never decides on its own, even after the deadline.
        }
        PendingOperation localAbort = PendingOperation.of(new LocalAbort());
        return branch.condition() instanceof Working
                ? branch.abandon(localAbort, AbortTexts.TIMED_OUT)
                : branch.readFacts(localAbort, false);
    }

    private BranchStep onHorizonPassed() {
        branch = branch.markBelowHorizon();
        if (branch.operation() != null) {
            return branch.emit();
        }
        if (branch.isInDoubt()) {
            return branch.readFacts(PendingOperation.of(new Expired()), false);
        }
        return branch.condition() instanceof Working && !branch.isRunning()
                ? branch.abandon(PendingOperation.of(new LocalAbort()), AbortTexts.BELOW_HORIZON)
                : branch.emit();
    }

    // Recovery of in-doubt branches.

    private BranchStep onFoundPrepared(BranchEvent.FoundPrepared found) {
        return branch.operation() == null && branch.condition() instanceof Unknown
                ? branch.with(
                                preparedState(
                                        found.token(),
                                        found.calls(),
                                        branch.protocol().preCommits()),
                                null)
                        .emit()
                : branch.emit();
    }

    private BranchStep onOutcomeLearned(LookupOutcome outcome) {
        if (branch.operation() != null) {
            return branch.emit();
        }
        // A branch that has ended while the lookup was in flight still compares the outcome with its own (rule P16).
        return switch (outcome) {
            case COMMITTED -> applyOutcome(PendingOperation.of(new Learned(true)), true);
            case ABORTED -> applyOutcome(PendingOperation.of(new Learned(false)), false);
            case PENDING -> branch.emit();
            case EXPIRED ->
                branch.isInDoubt() ? branch.readFacts(PendingOperation.of(new Expired()), false) : branch.emit();
        };
    }

    /**
     * Acts on an outcome that was learned from a lookup or a peer. A pre-committed branch does not commit while other
     * members may still be unaware of the decision. It waits until no coordinator can still be waiting for them.
     */
    private BranchStep applyOutcome(PendingOperation operation, boolean committed) {
        return switch (branch.condition()) {
            case Prepared c ->
                committed ? branch.executeCommitDecision(operation) : branch.executeAbortDecision(operation);
            case PreCommitted c when !committed -> branch.emitNotice(Notice.ABORT_AFTER_PRE_COMMIT);
            case PreCommitted c -> c.preCommitTimedOut() ? branch.commitPrepared(operation) : branch.emit();
            case Committed c -> committed ? branch.emit() : branch.emitNotice(Notice.ABORT_AFTER_COMMIT);
            case Aborted c -> committed ? branch.emitNotice(Notice.COMMIT_AFTER_ABORT) : branch.emit();
            case Unknown c -> branch.emit();
            case Working c -> branch.emit();
        };
    }

    /** Handles a failed lookup by reading the facts first, because another instance may have learned the decision. */
    private BranchStep onLookupFailed(boolean coordinatorReachable) {
        return branch.operation() == null
                        && branch.isInDoubt()
                        && branch.protocol().preCommits()
                ? branch.readFacts(PendingOperation.of(new FailedLookup(coordinatorReachable)), false)
                : branch.emit();
    }

    /**
     * Continues when no coordinator supplies the outcome. A pre-committed branch may commit. A prepared branch may
     * query its peers, but never decides on its own (rules T1, T2).
     */
    private BranchStep continueWithoutCoordinator(PendingOperation operation, boolean coordinatorReachable) {
        return switch (branch.condition()) {
            case PreCommitted c when c.preCommitTimedOut() || !coordinatorReachable -> branch.commitPrepared(operation);
            case Prepared c when branch.overdue() || !coordinatorReachable -> queryPeers(c.votedTerm());
            default -> branch.emit();
        };
    }

    private BranchStep queryPeers(long votedTerm) {
        List<Member> peers = branch.members().stream()
                .filter(member -> !member.participant().equals(branch.participant()))
                .toList();
        // If the terms differ, a later leader is active or the members at the time of the vote are unknown.
        return votedTerm != branch.seenTerm() || peers.isEmpty()
                ? branch.emit()
                : branch.emit(new BranchAction.QueryPeers(peers, votedTerm));
    }

    /**
     * Acts on the state that a peer reported.
     *
     * <p>A commit counts only if this branch is a member of the decision (rule T4), and a peer that is uncertain proves
     * nothing. The reply is ignored if the query used the member list of a term other than the latest known one.
     */
    private BranchStep onPeerReply(long term, Reply.StateReported peer) {
        boolean applicable = branch.operation() == null
                && branch.protocol().preCommits()
                && branch.condition() instanceof Prepared c
                && c.votedTerm() == term
                && branch.seenTerm() == term;
        if (!applicable) {
            return compareWithPeer(peer);
        }
        return switch (peer.state()) {
            case COMMITTED, PRE_COMMITTED ->
                peer.participants().contains(branch.participant())
                        ? branch.persistDecision(PendingOperation.of(new Learned(true)))
                        : branch.emit();
            case ABORTED -> branch.abandon(PendingOperation.of(new Learned(false)), AbortTexts.PEER_ABORTED);
            case NOT_VOTED, PREPARED, UNKNOWN -> branch.emit();
        };
    }

    /** Compares a reply that arrives after the branch knows its outcome. Only members of the decision must agree. */
    private BranchStep compareWithPeer(Reply.StateReported peer) {
        boolean peerCommits = peer.state() == BranchState.COMMITTED || peer.state() == BranchState.PRE_COMMITTED;
        return switch (branch.condition()) {
            case Aborted c
            when peerCommits && peer.participants().contains(branch.participant()) ->
                branch.emitNotice(Notice.COMMIT_AFTER_ABORT);
            case PreCommitted c
            when isAbortedMember(peer, c.members()) -> branch.emitNotice(Notice.ABORT_AFTER_PRE_COMMIT);
            case Committed c when isAbortedMember(peer, c.members()) -> branch.emitNotice(Notice.ABORT_AFTER_COMMIT);
            default -> branch.emit();
        };
    }

    private static boolean isAbortedMember(Reply.StateReported peer, List<Member> members) {
        return peer.state() == BranchState.ABORTED
                && members.stream().anyMatch(member -> member.participant().equals(peer.branch()));
    }

    private BranchStep onPreCommitTimeout() {
        return branch.condition() instanceof PreCommitted c
                ? branch.with(new PreCommitted(c.work(), c.members(), c.unverified(), true), branch.operation())
                        .emit()
                : branch.emit();
    }

    // Completion events.

    /**
     * Handles the end of a unit of work. If the work can still commit, the deferred operation resumes. Otherwise the
     * branch is rolled back before that operation responds.
     */
    private BranchStep onUnitEnded(BranchEvent.UnitEnded report) {
        Work work = branch.work();
        if (work == null || !work.running()) {
            throw new IllegalStateException("No unit of work is running in " + branch);
        }
        PendingOperation waiting = branch.operation();
        String rollbackReason = findRollbackReason(report);
        branch = branch.with(new Working(work.withUnitEnded()), null);
        if (rollbackReason != null) {
            return branch.abandon(waiting != null ? waiting : PendingOperation.of(new LocalAbort()), rollbackReason);
        }
        return waiting != null ? resume(waiting) : branch.emit();
    }

    /** Returns the reason why the branch must roll back now that the unit has ended, or null if it can continue. */
    private @Nullable String findRollbackReason(BranchEvent.UnitEnded report) {
        if (branch.explanation() != null) {
            return branch.explanation();
        }
        if (!report.succeeded()) {
            return AbortTexts.withDetail(AbortTexts.WORK_FAILED, report.explanation());
        }
        if (branch.overdue()) {
            return AbortTexts.TIMED_OUT;
        }
        return branch.belowHorizon() ? AbortTexts.BELOW_HORIZON : null;
    }

    private BranchStep onPrepareEnded(BranchEvent.PrepareEnded report, PendingOperation operation) {
        String reason = AbortTexts.withDetail(AbortTexts.PREPARE_FAILED, report.explanation());
        return switch (report.result()) {
            case PREPARED -> reportVote(operation, new Prepared(branch.work(), false, branch.seenTerm()), Vote.YES);
            case READ_ONLY ->
                branch.protocol().allowsShortcuts()
                        ? reportVote(operation, new Unknown(null), Vote.READ_ONLY)
                        : branch.abandon(operation, reason);
            case FAILED -> branch.abandon(operation, reason);
            case UNKNOWN ->
                branch.withReasonIfAbsent(reason)
                        .with(new Unknown(branch.work()), operation)
                        .readFacts(operation, false);
        };
    }

    private BranchStep reportVote(PendingOperation operation, BranchCondition condition, Vote vote) {
        branch = branch.with(condition, null);
        return operation.cause() instanceof IncomingMessage
                ? branch.vote(vote, null)
                : branch.emit(new BranchAction.ReportVote(vote));
    }

    /** Handles the end of a commit. An error proves neither success nor failure, so the facts are read (rule P4). */
    private BranchStep onCommitEnded(BranchEvent.CommitEnded report, PendingOperation operation) {
        if (report.certain()) {
            return resumeIn(
                    new Committed(branch.condition() instanceof PreCommitted c ? c.members() : List.of()), operation);
        }
        branch = operation.stage() == Stage.COMMITTING_ONE_PHASE
                ? branch.withReasonIfAbsent(
                        AbortTexts.withDetail(AbortTexts.ONE_PHASE_COMMIT_FAILED, report.explanation()))
                : branch;
        return branch.markUncertain(branch.work()).readFacts(operation, false);
    }

    /** Continues after the commit decision was persisted, or reads the facts if the result is uncertain. */
    private BranchStep onDecisionPersisted(boolean durable, PendingOperation operation) {
        return durable
                ? resumeIn(preCommittedState(branch.membersOfDecision(operation)), operation)
                : branch.markUncertain(null).readFacts(operation, false);
    }

    /** Continues after a rollback. The state is now uncertain, so a YES vote is never resent from memory. */
    private BranchStep onRollbackEnded(PendingOperation operation) {
        branch = branch.markUncertain(null);
        if (branch.belowHorizon()) {
            return branch.endAsExpired(operation.cause());
        }
        // A COMMIT refers to a different branch than the work that was rolled back, so do not write a tombstone.
        return operation.isCommitRequest() ? branch.readFacts(operation, false) : branch.writeTombstone(operation);
    }

    private BranchStep onTombstoneEnded(BranchEvent.TombstoneResult result, PendingOperation operation) {
        return switch (result) {
            case STANDS -> resumeIn(new Aborted(), operation);
            // Under THREE_PHASE, read the members that may have been persisted before the commit.
            case COMMITTED ->
                branch.protocol().preCommits()
                        ? branch.readFacts(operation, false)
                        : resumeIn(new Committed(), operation);
            case KEY_HELD ->
                operation.executesAbortDecision() && operation.attempts() < ParticipantBranch.MAX_ATTEMPTS
                        ? branch.rollBack(operation.nextAttempt())
                        : branch.giveUp(operation);
            case UNKNOWN -> branch.giveUp(operation);
        };
    }

    private BranchStep onFactsRead(BranchEvent.FactsRead report, PendingOperation operation) {
        return switch (report.facts()) {
            case NONE -> onNoFacts(operation.withEmptyRead());
            case FORGOTTEN -> {
                branch = branch.markBelowHorizon();
                yield onNoFacts(operation);
            }
            case PREPARED -> resumeIn(preparedState(report.token(), report.calls(), false), operation);
            case PRE_COMMITTED -> resumeIn(preCommittedState(report.members()), operation);
            case COMMITTED -> resumeIn(new Committed(report.members()), operation);
            case ABORTED -> resumeIn(new Aborted(), operation);
            case UNREADABLE -> branch.giveUp(operation);
        };
    }

    private Prepared preparedState(@Nullable String token, @Nullable Integer calls, boolean uncertain) {
        Work remembered = branch.work();
        return new Prepared(
                remembered == null && calls != null ? new Work(token, calls, true, false) : remembered,
                uncertain,
                branch.condition() instanceof Prepared known ? known.votedTerm() : Prepared.UNKNOWN_TERM);
    }

    private PreCommitted preCommittedState(List<Member> members) {
        boolean waited = branch.condition() instanceof PreCommitted c && c.preCommitTimedOut();
        return new PreCommitted(branch.work(), members, false, waited);
    }

    // Resuming an operation after a completion event.

    /** Stores a state that is now certain, and resumes the operation's original request from that state. */
    private BranchStep resumeIn(BranchCondition condition, PendingOperation operation) {
        branch = (condition instanceof Aborted ? branch : branch.withoutReason()).with(condition, null);
        return resume(operation);
    }

    private BranchStep resume(PendingOperation operation) {
        return switch (operation.cause()) {
            case IncomingMessage incoming -> new MessageTable(branch).handle(operation, incoming.message());
            case Learned learned -> applyOutcome(operation, learned.committed());
            case VoteRequest c -> branch.emit(new BranchAction.ReportVote(branch.isInDoubt() ? Vote.YES : Vote.NO));
            case FailedLookup lookup -> continueWithoutCoordinator(operation, lookup.coordinatorReachable());
            case Expired c when branch.isInDoubt() -> branch.emitNotice(Notice.EXPIRED_IN_DOUBT);
            default -> branch.emit(); // No caller is waiting for a response.
        };
    }

    /** Continues an operation after a read found no trace of the branch in the resource. */
    private BranchStep onNoFacts(PendingOperation operation) {
        branch = branch.with(branch.condition(), null);
        if (branch.belowHorizon() && !branch.holdsLiveWork()) {
            return branch.endAsExpired(operation.cause());
        }
        MessageTable table = new MessageTable(branch);
        return switch (operation.cause()) {
            case IncomingMessage incoming -> table.handleWithoutFacts(operation, incoming.message());
            case Learned learned when learned.committed() -> table.commitWithoutFacts(operation);
            case Learned learned -> branch.abandon(operation, AbortTexts.COORDINATOR_ABORTED);
            case VoteRequest c -> branch.abandon(operation, AbortTexts.PREPARE_FAILED);
            case WorkRequest c -> branch.abandon(operation, AbortTexts.WORK_NOT_CONTINUED);
            case LocalAbort c -> branch.abandon(operation, AbortTexts.TIMED_OUT);
            case FailedLookup c -> branch.emit();
            case Expired c -> branch.with(new Unknown(null), null).emit();
        };
    }
}
