package io.assent.protocol.participant;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchCondition.Aborted;
import io.assent.protocol.participant.BranchCondition.Committed;
import io.assent.protocol.participant.BranchCondition.PreCommitted;
import io.assent.protocol.participant.BranchCondition.Prepared;
import io.assent.protocol.participant.BranchCondition.Unknown;
import io.assent.protocol.participant.BranchCondition.Working;
import io.assent.protocol.participant.PendingOperation.IncomingMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles a protocol message for a branch according to table 1.7.
 *
 * <p>Each row of the table (a branch state) is a method, and each column (a message type) is a case in that method. If
 * the state is uncertain, the {@link Facts} are read first, and the message is then handled in the state that they
 * show.
 */
final class MessageTable {

    /** The number of empty reads required before concluding that the resource has no trace of a branch (rule P4). */
    private static final int REQUIRED_EMPTY_READS = 3;

    private final ParticipantBranch branch;

    MessageTable(ParticipantBranch branch) {
        this.branch = branch;
    }

    /**
     * Handles an incoming message.
     *
     * <p>Only PREPARE is checked against the highest known term, because a deposed leader must not collect votes
     * (rule P6). A late COMMIT or ABORT from a deposed leader is deliberately obeyed: it was sent after the outcome was
     * decided (L6), and an outcome never changes (I2).
     */
    BranchStep receive(Message message) {
        if (!message.transaction().equals(branch.transaction())
                || !message.branch().equals(branch.participant())) {
            throw new IllegalArgumentException("The message is for another branch: " + message);
        }
        if (message instanceof Message.Prepare && message.term() < branch.seenTerm()) {
            return branch.emitNotice(Notice.STALE_TERM);
        }
        PendingOperation pending = branch.operation();
        if ((pending != null && !pending.awaitsUnit()) || isInvalid(message)) {
            return branch.emitNotice(Notice.UNANSWERED);
        }
        boolean fromPeer = message instanceof Message.Inquire inquiry && inquiry.from() != null;
        ParticipantBranch updated = fromPeer ? branch : branch.withLeaderTerm(message.term(), message.members());
        PendingOperation operation = PendingOperation.of(new IncomingMessage(effectiveMessage(message)));
        return branch.condition().unverified()
                ? updated.readFacts(operation, false)
                : new MessageTable(updated).handle(operation, effectiveMessage(message));
    }

    /**
     * Returns whether the message is invalid and must be ignored. PRE_COMMIT and peer queries (rule T1) require a
     * protocol that pre-commits. COMMIT and PRE_COMMIT must list the members. One-phase commit is not allowed when
     * acceptors decide the outcome (Q7).
     */
    private static boolean isInvalid(Message message) {
        return switch (message) {
            case Message.Prepare m -> false;
            case Message.PreCommit m -> m.members().isEmpty() || !m.protocol().preCommits();
            case Message.Commit m -> m.members().isEmpty();
            case Message.CommitOnePhase m -> m.protocol().asksAcceptors();
            case Message.Abort m -> false;
            case Message.Inquire m -> m.from() != null && !m.protocol().preCommits();
        };
    }

    /** Converts COMMIT or PRE_COMMIT to ABORT if this branch is not a member of the decision (rule L2). */
    private Message effectiveMessage(Message message) {
        boolean commitDecision = message instanceof Message.Commit || message instanceof Message.PreCommit;
        boolean member =
                message.members().stream().anyMatch(m -> m.participant().equals(branch.participant()));
        return commitDecision && !member
                ? new Message.Abort(branch.transaction(), branch.participant(), message.term())
                : message;
    }

    /** Handles the message according to the branch's current state. */
    BranchStep handle(PendingOperation operation, Message message) {
        return switch (branch.condition()) {
            case Unknown c -> branch.readFacts(operation, true);
            case Working c -> whenWorking(operation, c.work(), message);
            case Prepared c -> whenPrepared(operation, c, message);
            case PreCommitted c -> whenPreCommitted(operation, c, message);
            case Committed c -> whenCommitted(c, message);
            case Aborted c -> whenAborted(message);
        };
    }

    /** Handles the message after a read found no trace of the branch in the resource. */
    BranchStep handleWithoutFacts(PendingOperation operation, Message message) {
        return branch.isInDoubt() ? whenPreparedBranchMissing(operation, message) : whenNotVoted(operation, message);
    }

    // One method per row of the table.

    private BranchStep whenNotVoted(PendingOperation operation, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.PreCommit m -> branch.emitNotice(Notice.PRE_COMMIT_BEFORE_VOTE);
            case Message.Commit m -> commitWithoutFacts(operation);
            case Message.CommitOnePhase m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.COORDINATOR_ABORTED);
            case Message.Inquire m -> handleInquiryBeforeVote(operation, m);
        };
    }

    private BranchStep whenWorking(PendingOperation operation, Work work, Message message) {
        return switch (message) {
            case Message.Prepare m ->
                work.matches(m.token(), m.calls())
                        ? branch.prepare(operation)
                        : branch.abandon(operation, AbortTexts.describeMismatch(work, m.token(), m.calls()));
            case Message.PreCommit m -> branch.emitNotice(Notice.PRE_COMMIT_BEFORE_VOTE);
            case Message.Commit m -> handleCommitOfLiveWork(operation, work);
            case Message.CommitOnePhase m -> handleOnePhaseCommit(operation, work, m);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.COORDINATOR_ABORTED);
            case Message.Inquire m -> handleInquiryBeforeVote(operation, m);
        };
    }

    private BranchStep whenPrepared(PendingOperation operation, Prepared condition, Message message) {
        Work work = condition.work();
        return switch (message) {
            case Message.Prepare m ->
                matchesWork(work, m.token(), m.calls())
                        ? voteYesAgain(condition, m)
                        : branch.vote(Vote.NO, AbortTexts.staysPrepared(work, m.token(), m.calls()));
            case Message.PreCommit m -> branch.persistDecision(operation);
            case Message.Commit m -> branch.executeCommitDecision(operation);
            case Message.CommitOnePhase m ->
                matchesWork(work, m.token(), m.calls())
                        ? branch.commitPrepared(operation)
                        : branch.abandon(operation, AbortTexts.describeMismatch(work, m.token(), m.calls()));
            case Message.Abort m -> branch.executeAbortDecision(operation);
            case Message.Inquire m -> branch.reportState(BranchState.PREPARED, List.of());
        };
    }

    /** Handles a message after the commit decision was persisted. A conflicting message is either late or erroneous. */
    private BranchStep whenPreCommitted(PendingOperation operation, PreCommitted condition, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.vote(Vote.YES, null);
            // A decision that was learned from a lookup has no members yet, so store them now.
            case Message.PreCommit m ->
                condition.members().isEmpty() ? branch.persistDecision(operation) : acknowledge();
            case Message.Commit m -> branch.commitPrepared(operation);
            case Message.CommitOnePhase m -> branch.emitNotice(Notice.ONE_PHASE_AFTER_PRE_COMMIT);
            case Message.Abort m -> branch.emitNotice(Notice.ABORT_AFTER_PRE_COMMIT);
            case Message.Inquire m -> branch.reportState(BranchState.PRE_COMMITTED, condition.members());
        };
    }

    private BranchStep whenCommitted(Committed condition, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.emitNotice(Notice.LATE_PREPARE);
            case Message.PreCommit m -> acknowledge();
            case Message.Commit m -> acknowledge();
            case Message.CommitOnePhase m -> reportOutcome(Outcome.COMMITTED, null);
            case Message.Abort m -> reportHeuristic(HeuristicKind.COMMIT, Notice.ABORT_AFTER_COMMIT);
            case Message.Inquire m -> branch.reportState(BranchState.COMMITTED, condition.members());
        };
    }

    private BranchStep whenAborted(Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.vote(Vote.NO, AbortTexts.rolledBack(branch.explanation()));
            case Message.PreCommit m -> branch.emitNotice(Notice.COMMIT_AFTER_ABORT);
            case Message.Commit m -> reportHeuristic(HeuristicKind.ROLLBACK, Notice.COMMIT_AFTER_ABORT);
            case Message.CommitOnePhase m ->
                reportOutcome(Outcome.ABORTED, AbortTexts.rolledBack(branch.explanation()));
            case Message.Abort m -> acknowledge();
            case Message.Inquire m -> branch.reportState(BranchState.ABORTED, List.of());
        };
    }

    /**
     * Handles a message for a branch that was prepared but has left no trace in the resource.
     *
     * <p>Nothing is concluded from the missing data. A message that contains an outcome is applied. A fencing INQUIRE
     * attempts to write the tombstone, whose key reveals whether the branch is prepared, committed or rolled back.
     */
    private BranchStep whenPreparedBranchMissing(PendingOperation operation, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.endWithoutResult(operation.cause());
            case Message.PreCommit m -> branch.endWithoutResult(operation.cause());
            case Message.Commit m -> commitWithoutFacts(operation);
            case Message.CommitOnePhase m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.COORDINATOR_ABORTED);
            case Message.Inquire m ->
                m.fence() ? branch.writeTombstone(operation) : branch.endWithoutResult(operation.cause());
        };
    }

    // Table cells that need more than one line.

    /**
     * Handles INQUIRE for a branch that has not voted. A fencing leader or a peer will act on the reply, so the branch
     * aborts first to make the reply final.
     */
    private BranchStep handleInquiryBeforeVote(PendingOperation operation, Message.Inquire inquiry) {
        return inquiry.fence() || inquiry.from() != null
                ? branch.abandon(operation, AbortTexts.FENCED)
                : branch.reportState(BranchState.NOT_VOTED, List.of());
    }

    private BranchStep handleOnePhaseCommit(PendingOperation operation, Work work, Message.CommitOnePhase message) {
        if (!work.matches(message.token(), message.calls())) {
            return branch.abandon(operation, AbortTexts.describeMismatch(work, message.token(), message.calls()));
        }
        return work.writing()
                ? branch.commitOnePhase(operation)
                : branch.abandon(operation, AbortTexts.READ_ONLY_ONE_PHASE);
    }

    /**
     * Handles COMMIT for a branch that has live, unprepared work.
     *
     * <p>Writing work holds the key of the branch row, so this participant cannot have voted and the message is an
     * error. Read-only work does not hold the key, and a late duplicate of a call may have opened it next to a prepared
     * or committed branch. It is safe to roll that work back and read the state of the other branch from the resource.
     */
    private BranchStep handleCommitOfLiveWork(PendingOperation operation, Work work) {
        if (work.writing()) {
            return branch.emitNotice(Notice.COMMIT_BEFORE_VOTE);
        }
        return work.running() ? branch.emitNotice(Notice.UNANSWERED) : branch.rollBackLive(operation);
    }

    /** Handles a commit outcome, from a message or a lookup, for a branch that has left no trace in the resource. */
    BranchStep commitWithoutFacts(PendingOperation operation) {
        if (branch.belowHorizon()) {
            // The transaction has been forgotten, so any remaining live work is obsolete.
            return branch.rollBackLive(operation);
        }
        if (operation.emptyScans() < REQUIRED_EMPTY_READS) {
            return branch.readFacts(operation, true);
        }
        MessageTable reset = new MessageTable(branch.with(new Unknown(null), null));
        return operation.cause() instanceof IncomingMessage
                ? reset.reportHeuristic(HeuristicKind.HAZARD, Notice.COMMIT_WITHOUT_FACTS)
                : reset.branch.emitNotice(Notice.COMMIT_WITHOUT_FACTS);
    }

    /**
     * Resends a YES vote. If this instance does not know in which terms the branch voted, it still gains no peers,
     * because an earlier leader may have listed different members.
     */
    private BranchStep voteYesAgain(Prepared condition, Message.Prepare prepare) {
        boolean termKnown = condition.votedTerm() != Prepared.UNKNOWN_TERM;
        Prepared voted = new Prepared(
                condition.work(), condition.unverified(), termKnown ? prepare.term() : Prepared.UNKNOWN_TERM);
        return branch.with(voted, branch.operation()).vote(Vote.YES, null);
    }

    /**
     * Returns whether the message refers to exactly this work (rule L8).
     *
     * <p>A recovered branch whose work is unknown never matches, even if the message has no token. The branch may have
     * had a token before the restart, in which case it would have voted NO on the same message.
     */
    private static boolean matchesWork(@Nullable Work work, @Nullable String token, @Nullable Integer calls) {
        return work != null && work.matches(token, calls);
    }

    private BranchStep acknowledge() {
        return branch.reply(new Reply.Acknowledged(branch.transaction(), branch.participant()));
    }

    private BranchStep reportOutcome(Outcome outcome, @Nullable String reason) {
        return branch.reply(new Reply.OutcomeReported(branch.transaction(), branch.participant(), outcome, reason));
    }

    private BranchStep reportHeuristic(HeuristicKind kind, Notice notice) {
        return branch.emit(
                new BranchAction.Reply(new Reply.Heuristic(branch.transaction(), branch.participant(), kind)),
                new BranchAction.ReportNotice(notice));
    }
}
