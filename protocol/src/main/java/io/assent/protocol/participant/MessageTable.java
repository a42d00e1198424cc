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
import io.assent.protocol.participant.PendingOperation.Asked;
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
    private static final int SCANS_TO_BELIEVE = 3;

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
            return branch.note(Notice.STALE_TERM);
        }
        PendingOperation busy = branch.operation();
        if (busy != null && !busy.awaitsUnit() || isNotForUs(message)) {
            return branch.note(Notice.UNANSWERED);
        }
        boolean ofPeer = message instanceof Message.Inquire inquiry && inquiry.from() != null;
        ParticipantBranch heard = ofPeer ? branch : branch.heard(message.term(), message.members());
        PendingOperation operation = PendingOperation.of(new Asked(meaningOf(message)));
        return branch.condition().doubted()
                ? heard.readFacts(operation, false)
                : new MessageTable(heard).answer(operation, meaningOf(message));
    }

    /**
     * Returns whether the message is invalid and must be ignored. PRE_COMMIT and peer queries (rule T1) require a
     * protocol that pre-commits. COMMIT and PRE_COMMIT must list the members. One-phase commit is not allowed when
     * acceptors decide the outcome (Q7).
     */
    private static boolean isNotForUs(Message message) {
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
    private Message meaningOf(Message message) {
        boolean tellsCommit = message instanceof Message.Commit || message instanceof Message.PreCommit;
        boolean member =
                message.members().stream().anyMatch(m -> m.participant().equals(branch.participant()));
        return tellsCommit && !member
                ? new Message.Abort(branch.transaction(), branch.participant(), message.term())
                : message;
    }

    /** Handles the message according to the branch's current state. */
    BranchStep answer(PendingOperation operation, Message message) {
        return switch (branch.condition()) {
            case Unknown c -> branch.readFacts(operation, true);
            case Working c -> working(operation, c.work(), message);
            case Prepared c -> prepared(operation, c, message);
            case PreCommitted c -> preCommitted(operation, c, message);
            case Committed c -> committed(c, message);
            case Aborted c -> aborted(message);
        };
    }

    /** Handles the message after a read found no trace of the branch in the resource. */
    BranchStep answerWithoutFacts(PendingOperation operation, Message message) {
        return branch.isInDoubt() ? gone(operation, message) : notVoted(operation, message);
    }

    // One method per row of the table.

    private BranchStep notVoted(PendingOperation operation, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.PreCommit m -> branch.note(Notice.PRE_COMMIT_BEFORE_VOTE);
            case Message.Commit m -> commitWithoutFacts(operation);
            case Message.CommitOnePhase m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case Message.Inquire m -> inquiryBeforeVote(operation, m);
        };
    }

    private BranchStep working(PendingOperation operation, Work work, Message message) {
        return switch (message) {
            case Message.Prepare m ->
                work.isMeantBy(m.token(), m.calls())
                        ? branch.prepare(operation)
                        : branch.abandon(operation, AbortTexts.otherWork(work, m.token(), m.calls()));
            case Message.PreCommit m -> branch.note(Notice.PRE_COMMIT_BEFORE_VOTE);
            case Message.Commit m -> commitOfLiveWork(operation, work);
            case Message.CommitOnePhase m -> onePhase(operation, work, m);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case Message.Inquire m -> inquiryBeforeVote(operation, m);
        };
    }

    private BranchStep prepared(PendingOperation operation, Prepared condition, Message message) {
        Work work = condition.work();
        return switch (message) {
            case Message.Prepare m ->
                isMeant(work, m.token(), m.calls())
                        ? repeatedYes(condition, m)
                        : branch.vote(Vote.NO, AbortTexts.staysPrepared(work, m.token(), m.calls()));
            case Message.PreCommit m -> branch.writeKnown(operation);
            case Message.Commit m -> branch.obeyCommit(operation);
            case Message.CommitOnePhase m ->
                isMeant(work, m.token(), m.calls())
                        ? branch.commitPrepared(operation)
                        : branch.abandon(operation, AbortTexts.otherWork(work, m.token(), m.calls()));
            case Message.Abort m -> branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case Message.Inquire m -> branch.state(BranchState.PREPARED, List.of());
        };
    }

    /** Handles a message after the commit decision was persisted. A conflicting message is either late or erroneous. */
    private BranchStep preCommitted(PendingOperation operation, PreCommitted known, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.vote(Vote.YES, null);
            // A decision that was learned from a lookup has no members yet, so store them now.
            case Message.PreCommit m -> known.members().isEmpty() ? branch.writeKnown(operation) : acknowledge();
            case Message.Commit m -> branch.commitPrepared(operation);
            case Message.CommitOnePhase m -> branch.note(Notice.ONE_PHASE_AFTER_PRE_COMMIT);
            case Message.Abort m -> branch.note(Notice.ABORT_AFTER_PRE_COMMIT);
            case Message.Inquire m -> branch.state(BranchState.PRE_COMMITTED, known.members());
        };
    }

    private BranchStep committed(Committed known, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.note(Notice.LATE_PREPARE);
            case Message.PreCommit m -> acknowledge();
            case Message.Commit m -> acknowledge();
            case Message.CommitOnePhase m -> outcome(Outcome.COMMITTED, null);
            case Message.Abort m -> heuristic(HeuristicKind.COMMIT, Notice.ABORT_AFTER_COMMIT);
            case Message.Inquire m -> branch.state(BranchState.COMMITTED, known.members());
        };
    }

    private BranchStep aborted(Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.vote(Vote.NO, AbortTexts.rolledBack(branch.why()));
            case Message.PreCommit m -> branch.note(Notice.PRE_COMMIT_BEFORE_VOTE);
            case Message.Commit m -> heuristic(HeuristicKind.ROLLBACK, Notice.COMMIT_AFTER_ABORT);
            case Message.CommitOnePhase m -> outcome(Outcome.ABORTED, AbortTexts.rolledBack(branch.why()));
            case Message.Abort m -> acknowledge();
            case Message.Inquire m -> branch.state(BranchState.ABORTED, List.of());
        };
    }

    /**
     * Handles a message for a branch that was prepared but has left no trace in the resource.
     *
     * <p>Nothing is concluded from the missing data. A message that carries an outcome is obeyed. A fencing INQUIRE
     * attempts to write the tombstone, whose key reveals whether the branch is prepared, committed or rolled back.
     */
    private BranchStep gone(PendingOperation operation, Message message) {
        return switch (message) {
            case Message.Prepare m -> branch.unanswered(operation.cause());
            case Message.PreCommit m -> branch.unanswered(operation.cause());
            case Message.Commit m -> commitWithoutFacts(operation);
            case Message.CommitOnePhase m -> branch.abandon(operation, AbortTexts.NO_LIVE_BRANCH);
            case Message.Abort m -> branch.abandon(operation, AbortTexts.ABORT_WAS_TOLD);
            case Message.Inquire m -> m.fence() ? branch.bury(operation) : branch.unanswered(operation.cause());
        };
    }

    // Table cells that need more than one line.

    /**
     * Handles INQUIRE for a branch that has not voted. A fencing leader or a peer will act on the reply, so the branch
     * aborts first to make the reply final.
     */
    private BranchStep inquiryBeforeVote(PendingOperation operation, Message.Inquire inquiry) {
        return inquiry.fence() || inquiry.from() != null
                ? branch.abandon(operation, AbortTexts.FENCED)
                : branch.state(BranchState.NOT_VOTED, List.of());
    }

    private BranchStep onePhase(PendingOperation operation, Work work, Message.CommitOnePhase message) {
        if (!work.isMeantBy(message.token(), message.calls())) {
            return branch.abandon(operation, AbortTexts.otherWork(work, message.token(), message.calls()));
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
    private BranchStep commitOfLiveWork(PendingOperation operation, Work work) {
        if (work.writing()) {
            return branch.note(Notice.COMMIT_BEFORE_VOTE);
        }
        return work.running() ? branch.note(Notice.UNANSWERED) : branch.rollBackLive(operation);
    }

    /** Handles a commit outcome, from a message or a lookup, for a branch that has left no trace in the resource. */
    BranchStep commitWithoutFacts(PendingOperation operation) {
        if (branch.belowHorizon()) {
            // The transaction has been forgotten, so any remaining live work is obsolete.
            return branch.rollBackLive(operation);
        }
        if (operation.emptyScans() < SCANS_TO_BELIEVE) {
            return branch.readFacts(operation, true);
        }
        MessageTable nothing = new MessageTable(branch.with(new Unknown(null), null));
        return operation.cause() instanceof Asked
                ? nothing.heuristic(HeuristicKind.HAZARD, Notice.COMMIT_WITHOUT_FACTS)
                : nothing.branch.note(Notice.COMMIT_WITHOUT_FACTS);
    }

    /**
     * Repeats a YES vote. If this instance does not know in which terms the branch voted, it still gains no peers,
     * because an earlier leader may have listed different members.
     */
    private BranchStep repeatedYes(Prepared condition, Message.Prepare prepare) {
        boolean known = condition.votedTerm() != Prepared.NOBODY;
        Prepared voted = new Prepared(condition.work(), condition.doubted(), known ? prepare.term() : Prepared.NOBODY);
        return branch.with(voted, branch.operation()).vote(Vote.YES, null);
    }

    /**
     * Returns whether the message refers to exactly this work (rule L8).
     *
     * <p>A recovered branch whose work is unknown never matches, even if the message has no token. The branch may have
     * had a token before the restart, in which case it would have voted NO on the same message.
     */
    private static boolean isMeant(@Nullable Work work, @Nullable String token, @Nullable Integer calls) {
        return work != null && work.isMeantBy(token, calls);
    }

    private BranchStep acknowledge() {
        return branch.reply(new Reply.Acknowledged(branch.transaction(), branch.participant()));
    }

    private BranchStep outcome(Outcome outcome, @Nullable String reason) {
        return branch.reply(new Reply.OutcomeReported(branch.transaction(), branch.participant(), outcome, reason));
    }

    private BranchStep heuristic(HeuristicKind kind, Notice notice) {
        return branch.say(
                new BranchAction.Reply(new Reply.Heuristic(branch.transaction(), branch.participant(), kind)),
                new BranchAction.Note(notice));
    }
}
