package io.assent.protocol.participant;

import io.assent.protocol.Member;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchCondition.Aborted;
import io.assent.protocol.participant.BranchCondition.Committed;
import io.assent.protocol.participant.BranchCondition.PreCommitted;
import io.assent.protocol.participant.BranchCondition.Prepared;
import io.assent.protocol.participant.BranchCondition.Unknown;
import io.assent.protocol.participant.BranchCondition.Working;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.PendingOperation.Alone;
import io.assent.protocol.participant.PendingOperation.Asked;
import io.assent.protocol.participant.PendingOperation.Expired;
import io.assent.protocol.participant.PendingOperation.Learned;
import io.assent.protocol.participant.PendingOperation.LeftAlone;
import io.assent.protocol.participant.PendingOperation.Stage;
import io.assent.protocol.participant.PendingOperation.VoteAsked;
import io.assent.protocol.participant.PendingOperation.WorkAsked;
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

            case BranchEvent.WorkRequested e -> new WorkEvents(branch).workRequested(e);
            case BranchEvent.WorkBegan e -> new WorkEvents(branch).workBegan(e, operationAt(Stage.OPENING));
            case BranchEvent.WorkNotBegun e -> {
                operationAt(Stage.OPENING);
                yield new WorkEvents(branch).workNotBegun(e.obstacle());
            }
            case BranchEvent.VoteRequested e -> new WorkEvents(branch).voteRequested();
            case BranchEvent.WorkAbandoned e -> new WorkEvents(branch).workAbandoned();

            case BranchEvent.DeadlinePassed e -> deadlinePassed();
            case BranchEvent.HorizonPassed e -> horizonPassed();
            case BranchEvent.FoundPrepared e -> foundPrepared(e);
            case BranchEvent.OutcomeLearned e -> outcomeLearned(e.outcome());
            case BranchEvent.NoFactLearned e -> noFactLearned(e.anybodyAnswered());
            case BranchEvent.PeerAnswered e -> peerAnswered(e.term(), e.state());
            case BranchEvent.PatienceEnded e -> patienceEnded();

            case BranchEvent.UnitEnded e -> unitEnded(e);
            case BranchEvent.PrepareEnded e -> prepareEnded(e, operationAt(Stage.PREPARING));
            case BranchEvent.CommitEnded e -> commitEnded(e, operationAt(Stage.COMMITTING, Stage.COMMITTING_ONE_PHASE));
            case BranchEvent.KnownWritten e -> knownWritten(e.durable(), operationAt(Stage.WRITING_KNOWN));
            case BranchEvent.RollbackEnded e -> rollbackEnded(operationAt(Stage.ROLLING_BACK));
            case BranchEvent.TombstoneEnded e -> tombstoneEnded(e.result(), operationAt(Stage.WRITING_TOMBSTONE));
            case BranchEvent.FactsRead e -> factsRead(e, operationAt(Stage.READING_FACTS));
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

    private BranchStep deadlinePassed() {
        branch = branch.outOfTime();
        PendingOperation busy = branch.operation();
        if (busy != null) {
            return busy.stage() == Stage.AWAITING_WORK ? branch.abandon(busy, AbortTexts.TIME_IS_UP) : branch.say();
        }
        if (!branch.holdsLiveWork() || branch.isRunning()) {
            return branch.say(); // A prepared branch never decides on its own, even after the deadline.
        }
        PendingOperation alone = PendingOperation.of(new Alone());
        return branch.condition() instanceof Working
                ? branch.abandon(alone, AbortTexts.TIME_IS_UP)
                : branch.readFacts(alone, false);
    }

    private BranchStep horizonPassed() {
        branch = branch.forgottenElsewhere();
        if (branch.operation() != null) {
            return branch.say();
        }
        if (branch.isInDoubt()) {
            return branch.readFacts(PendingOperation.of(new Expired()), false);
        }
        return branch.condition() instanceof Working && !branch.isRunning()
                ? branch.abandon(PendingOperation.of(new Alone()), AbortTexts.BELOW_HORIZON)
                : branch.say();
    }

    // Recovery of in-doubt branches.

    private BranchStep foundPrepared(BranchEvent.FoundPrepared found) {
        return branch.operation() == null && branch.condition() instanceof Unknown
                ? branch.with(
                                prepared(
                                        found.token(),
                                        found.calls(),
                                        branch.protocol().preCommits()),
                                null)
                        .say()
                : branch.say();
    }

    private BranchStep outcomeLearned(LookupOutcome outcome) {
        if (branch.operation() != null || !branch.isInDoubt()) {
            return branch.say();
        }
        return switch (outcome) {
            case COMMITTED -> obey(PendingOperation.of(new Learned(true)), true);
            case ABORTED -> obey(PendingOperation.of(new Learned(false)), false);
            case PENDING -> branch.say();
            case EXPIRED -> branch.readFacts(PendingOperation.of(new Expired()), false);
        };
    }

    /**
     * Acts on an outcome that was learned from a lookup or a peer. A pre-committed branch does not commit while other
     * members may still be unaware of the decision. It waits until no coordinator can still be waiting for them.
     */
    private BranchStep obey(PendingOperation operation, boolean committed) {
        return switch (branch.condition()) {
            case Prepared c ->
                committed ? branch.obeyCommit(operation) : branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case PreCommitted c when !committed -> branch.note(Notice.ABORT_AFTER_PRE_COMMIT);
            case PreCommitted c -> c.patienceEnded() ? branch.commitPrepared(operation) : branch.say();
            case Committed c -> committed ? branch.say() : branch.note(Notice.ABORT_AFTER_COMMIT);
            case Aborted c -> committed ? branch.note(Notice.COMMIT_AFTER_ABORT) : branch.say();
            case Unknown c -> branch.say();
            case Working c -> branch.say();
        };
    }

    /** Handles a failed lookup by reading the facts first, because another instance may have learned the decision. */
    private BranchStep noFactLearned(boolean anybodyAnswered) {
        return branch.operation() == null
                        && branch.isInDoubt()
                        && branch.protocol().preCommits()
                ? branch.readFacts(PendingOperation.of(new LeftAlone(anybodyAnswered)), false)
                : branch.say();
    }

    /**
     * Continues when no coordinator supplies the outcome. A pre-committed branch may commit. A prepared branch may
     * query its peers, but never decides on its own (rules T1, T2).
     */
    private BranchStep leftAlone(PendingOperation operation, boolean anybodyAnswered) {
        return switch (branch.condition()) {
            case PreCommitted c when c.patienceEnded() || !anybodyAnswered -> branch.commitPrepared(operation);
            case Prepared c when branch.overdue() || !anybodyAnswered -> askPeers(c.votedTerm());
            default -> branch.say();
        };
    }

    private BranchStep askPeers(long votedTerm) {
        List<Member> peers = branch.members().stream()
                .filter(member -> !member.participant().equals(branch.participant()))
                .toList();
        // If the terms differ, a later leader is active or the members at the time of the vote are unknown.
        return votedTerm != branch.seenTerm() || peers.isEmpty()
                ? branch.say()
                : branch.say(new BranchAction.AskPeers(peers, votedTerm));
    }

    /**
     * Acts on the state that a peer reported.
     *
     * <p>A commit counts only if this branch is a member of the decision (rule T4), and a peer that is uncertain proves
     * nothing. The reply is ignored if the query used the member list of a term other than the latest known one.
     */
    private BranchStep peerAnswered(long term, Reply.StateReported peer) {
        boolean counts = branch.operation() == null
                && branch.protocol().preCommits()
                && branch.condition() instanceof Prepared c
                && c.votedTerm() == term
                && branch.seenTerm() == term;
        if (!counts) {
            return branch.say();
        }
        return switch (peer.state()) {
            case COMMITTED, PRE_COMMITTED ->
                peer.participants().contains(branch.participant())
                        ? branch.writeKnown(PendingOperation.of(new Learned(true)))
                        : branch.say();
            case ABORTED -> branch.abandon(PendingOperation.of(new Learned(false)), AbortTexts.PEER_ABORTED);
            case NOT_VOTED, PREPARED, UNKNOWN -> branch.say();
        };
    }

    private BranchStep patienceEnded() {
        return branch.condition() instanceof PreCommitted c
                ? branch.with(new PreCommitted(c.work(), c.members(), c.doubted(), true), branch.operation())
                        .say()
                : branch.say();
    }

    // Completion events.

    /**
     * Handles the end of a unit of work. If the work can still commit, the deferred operation resumes. Otherwise the
     * branch is rolled back before that operation responds.
     */
    private BranchStep unitEnded(BranchEvent.UnitEnded report) {
        Work work = branch.work();
        if (work == null || !work.running()) {
            throw new IllegalStateException("No unit of work is running in " + branch);
        }
        PendingOperation waiting = branch.operation();
        String obstacle = obstacleTo(report);
        branch = branch.with(new Working(work.ended()), null);
        if (obstacle != null) {
            return branch.abandon(waiting != null ? waiting : PendingOperation.of(new Alone()), obstacle);
        }
        return waiting != null ? resume(waiting) : branch.say();
    }

    /** Returns the reason why the branch must roll back now that the unit has ended, or null if it can continue. */
    private @Nullable String obstacleTo(BranchEvent.UnitEnded report) {
        if (branch.why() != null) {
            return branch.why();
        }
        if (!report.good()) {
            return AbortTexts.explained(AbortTexts.WORK_FAILED, report.why());
        }
        if (branch.overdue()) {
            return AbortTexts.TIME_IS_UP;
        }
        return branch.belowHorizon() ? AbortTexts.BELOW_HORIZON : null;
    }

    private BranchStep prepareEnded(BranchEvent.PrepareEnded report, PendingOperation operation) {
        String why = AbortTexts.explained(AbortTexts.NOT_PREPARED, report.why());
        return switch (report.result()) {
            case PREPARED -> voted(operation, new Prepared(branch.work(), false, branch.seenTerm()), Vote.YES);
            case READ_ONLY ->
                branch.protocol().allowsShortcuts()
                        ? voted(operation, new Unknown(null), Vote.READ_ONLY)
                        : branch.abandon(operation, why);
            case FAILED -> branch.abandon(operation, why);
            case UNKNOWN ->
                branch.because(why).with(new Unknown(branch.work()), operation).readFacts(operation, false);
        };
    }

    private BranchStep voted(PendingOperation operation, BranchCondition condition, Vote vote) {
        branch = branch.with(condition, null);
        return operation.cause() instanceof Asked
                ? branch.vote(vote, null)
                : branch.say(new BranchAction.ReportVote(vote));
    }

    /** Handles the end of a commit. An error proves neither success nor failure, so the facts are read (rule P4). */
    private BranchStep commitEnded(BranchEvent.CommitEnded report, PendingOperation operation) {
        if (report.certain()) {
            return settled(
                    new Committed(branch.condition() instanceof PreCommitted c ? c.members() : List.of()), operation);
        }
        branch = operation.stage() == Stage.COMMITTING_ONE_PHASE
                ? branch.because(AbortTexts.explained(AbortTexts.NOT_COMMITTED, report.why()))
                : branch;
        return branch.doubted(branch.work()).readFacts(operation, false);
    }

    /** Continues after the commit decision was persisted, or reads the facts if the result is uncertain. */
    private BranchStep knownWritten(boolean durable, PendingOperation operation) {
        return durable
                ? settled(preCommitted(branch.membersOfDecision(operation)), operation)
                : branch.doubted(null).readFacts(operation, false);
    }

    /** Continues after a rollback. The state is now uncertain, so a YES vote is never repeated from memory. */
    private BranchStep rollbackEnded(PendingOperation operation) {
        branch = branch.doubted(null);
        if (branch.belowHorizon()) {
            return branch.expired(operation.cause());
        }
        // A COMMIT refers to a different branch than the work that was rolled back, so do not write a tombstone.
        return operation.obeysCommit() ? branch.readFacts(operation, false) : branch.bury(operation);
    }

    private BranchStep tombstoneEnded(BranchEvent.TombstoneResult result, PendingOperation operation) {
        return switch (result) {
            case STANDS -> settled(new Aborted(), operation);
            // Under THREE_PHASE, read the members that may have been persisted before the commit.
            case COMMITTED ->
                branch.protocol().preCommits()
                        ? branch.readFacts(operation, false)
                        : settled(new Committed(), operation);
            case KEY_HELD ->
                operation.obeysAbort() && operation.tries() < ParticipantBranch.TRIES
                        ? branch.rollBack(operation.triedAgain())
                        : branch.giveUp(operation);
            case UNKNOWN -> branch.giveUp(operation);
        };
    }

    private BranchStep factsRead(BranchEvent.FactsRead report, PendingOperation operation) {
        return switch (report.facts()) {
            case NONE -> foundNothing(operation.scannedEmpty());
            case FORGOTTEN -> {
                branch = branch.forgottenElsewhere();
                yield foundNothing(operation);
            }
            case PREPARED -> settled(prepared(report.token(), report.calls(), false), operation);
            case PRE_COMMITTED -> settled(preCommitted(report.members()), operation);
            case COMMITTED -> settled(new Committed(report.members()), operation);
            case ABORTED -> settled(new Aborted(), operation);
            case UNREADABLE -> branch.giveUp(operation);
        };
    }

    private Prepared prepared(@Nullable String token, @Nullable Integer calls, boolean doubted) {
        Work remembered = branch.work();
        return new Prepared(
                remembered == null && calls != null ? new Work(token, calls, true, false) : remembered,
                doubted,
                branch.condition() instanceof Prepared known ? known.votedTerm() : Prepared.NOBODY);
    }

    private PreCommitted preCommitted(List<Member> members) {
        boolean waited = branch.condition() instanceof PreCommitted c && c.patienceEnded();
        return new PreCommitted(branch.work(), members, false, waited);
    }

    // Resuming an operation after a completion event.

    /** Stores a state that is now certain, and resumes the operation's original request from that state. */
    private BranchStep settled(BranchCondition condition, PendingOperation operation) {
        branch = (condition instanceof Aborted ? branch : branch.afresh()).with(condition, null);
        return resume(operation);
    }

    private BranchStep resume(PendingOperation operation) {
        return switch (operation.cause()) {
            case Asked asked -> new MessageTable(branch).answer(operation, asked.message());
            case Learned learned -> obey(operation, learned.committed());
            case VoteAsked c -> branch.say(new BranchAction.ReportVote(branch.isInDoubt() ? Vote.YES : Vote.NO));
            case LeftAlone left -> leftAlone(operation, left.anybodyAnswered());
            case Expired c when branch.isInDoubt() -> branch.note(Notice.EXPIRED_IN_DOUBT);
            default -> branch.say(); // No caller is waiting for a response.
        };
    }

    /** Continues an operation after a read found no trace of the branch in the resource. */
    private BranchStep foundNothing(PendingOperation operation) {
        branch = branch.with(branch.condition(), null);
        if (branch.belowHorizon() && !branch.holdsLiveWork()) {
            return branch.expired(operation.cause());
        }
        MessageTable table = new MessageTable(branch);
        return switch (operation.cause()) {
            case Asked asked -> table.answerWithoutFacts(operation, asked.message());
            case Learned learned when learned.committed() -> table.commitWithoutFacts(operation);
            case Learned learned -> branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case VoteAsked c -> branch.abandon(operation, AbortTexts.NOT_PREPARED);
            case WorkAsked c -> branch.abandon(operation, AbortTexts.COULD_NOT_GO_ON);
            case Alone c -> branch.abandon(operation, AbortTexts.TIME_IS_UP);
            case LeftAlone c -> branch.say();
            case Expired c -> branch.with(new Unknown(null), null).say();
        };
    }
}
