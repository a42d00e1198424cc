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
 * What an event does to a branch; every event comes in here. A message is judged by {@link MessageTable}, a wish of the
 * business method's side by {@link WorkEvents}. What they begin, {@link ParticipantBranch} names; its reports come back
 * here and lead on, until whoever asked is answered. Lives as long as one event.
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

    /** The operation whose report this is. */
    private PendingOperation operationAt(Stage... stages) {
        PendingOperation operation = branch.operation();
        if (operation == null || !List.of(stages).contains(operation.stage())) {
            throw new IllegalStateException("Nothing is " + List.of(stages) + " in " + branch);
        }
        return operation;
    }

    // Time and horizons.

    private BranchStep deadlinePassed() {
        branch = branch.outOfTime();
        PendingOperation busy = branch.operation();
        if (busy != null) {
            return busy.stage() == Stage.AWAITING_WORK ? branch.abandon(busy, AbortTexts.TIME_IS_UP) : branch.say();
        }
        if (!branch.holdsLiveWork() || branch.isRunning()) {
            return branch.say(); // What is prepared never decides alone, however late it is.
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

    // What a branch in doubt finds out by itself.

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
     * What is told by a look-up or a peer. That the decision is commit is not yet the word to show it where others may not
     * know of it. When no coordinator can still be waiting for them, it is.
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

    /** Another instance may have learned what this one does not know, so the facts are read before anything is done. */
    private BranchStep noFactLearned(boolean anybodyAnswered) {
        return branch.operation() == null
                        && branch.isInDoubt()
                        && branch.protocol().preCommits()
                ? branch.readFacts(PendingOperation.of(new LeftAlone(anybodyAnswered)), false)
                : branch.say();
    }

    /** Who knows the decision may act on it; who does not asks the peers, and decides nothing (rules T1, T2). */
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
        // Another term: a later leader is at work, or who took part when it voted is not known here.
        return votedTerm != branch.seenTerm() || peers.isEmpty()
                ? branch.say()
                : branch.say(new BranchAction.AskPeers(peers, votedTerm));
    }

    /**
     * What a peer knows counts only for a branch that is in the decision (rule T4); what it does not know, not at all. An
     * answer to a question about other members than those of the present leader counts for nothing.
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

    // Reports.

    /** What waits for the unit goes on when the work is whole; otherwise the branch is rolled back, and then it is answered. */
    private BranchStep unitEnded(BranchEvent.UnitEnded report) {
        Work work = branch.work();
        if (work == null || !work.running()) {
            throw new IllegalStateException("No unit of work runs in " + branch);
        }
        PendingOperation waiting = branch.operation();
        String obstacle = obstacleTo(report);
        branch = branch.with(new Working(work.ended()), null);
        if (obstacle != null) {
            return branch.abandon(waiting != null ? waiting : PendingOperation.of(new Alone()), obstacle);
        }
        return waiting != null ? resume(waiting) : branch.say();
    }

    /** What keeps the work from going on now that the unit has ended; null when nothing does. */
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

    /** No error is read as success or failure: the facts tell (rule P4). */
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

    /** What is written down stands, or the facts tell whether it does. */
    private BranchStep knownWritten(boolean durable, PendingOperation operation) {
        return durable
                ? settled(preCommitted(branch.membersOfDecision(operation)), operation)
                : branch.doubted(null).readFacts(operation, false);
    }

    /** Whether the branch is gone is for the facts to tell from now on; YES is not repeated from memory. */
    private BranchStep rollbackEnded(PendingOperation operation) {
        branch = branch.doubted(null);
        if (branch.belowHorizon()) {
            return branch.expired(operation.cause());
        }
        // What is told to commit buries nothing: another branch than the one that was rolled back is meant.
        return operation.obeysCommit() ? branch.readFacts(operation, false) : branch.bury(operation);
    }

    private BranchStep tombstoneEnded(BranchEvent.TombstoneResult result, PendingOperation operation) {
        return switch (result) {
            case STANDS -> settled(new Aborted(), operation);
            // What was written down before the commit is read, if anything was.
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

    // How an operation goes on after a report.

    /** The condition is certain now: whatever the operation was, its cause is answered from there. */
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
            default -> branch.say(); // Nobody waits for an answer.
        };
    }

    /** The facts hold nothing of this branch. */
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
