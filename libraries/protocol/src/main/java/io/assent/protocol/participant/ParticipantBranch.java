package io.assent.protocol.participant;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchCondition.PreCommitted;
import io.assent.protocol.participant.BranchCondition.Prepared;
import io.assent.protocol.participant.BranchCondition.Unknown;
import io.assent.protocol.participant.PendingOperation.Cause;
import io.assent.protocol.participant.PendingOperation.IncomingMessage;
import io.assent.protocol.participant.PendingOperation.Stage;
import io.assent.protocol.participant.PendingOperation.VoteRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of one branch on one participant instance. An instance of this record is immutable and is
 * replaced on every event. State that must survive a restart is stored in the resource (see {@link Facts}); after a
 * restart, every branch starts as {@link #unknown}.
 *
 * <p>The branch follows presumed abort with durable votes (Mohan, Lindsay, Obermarck 1986). In addition, an abort
 * writes a tombstone, which makes a late prepare or late work fail. A prepared branch never decides on its own: it
 * commits or rolls back when it learns the decision from a coordinator or, under THREE_PHASE, from a peer. A
 * pre-committed branch may commit on its own, because the decision is final.
 *
 * <p>This record provides the individual operations. {@link ParticipantRole} selects the operation for each event.
 *
 * @param transaction the transaction id
 * @param participant the participant id, which is also the branch id
 * @param condition the known state of the branch
 * @param operation the operation in progress, or null
 * @param seenTerm the highest leader term seen so far, initially 0 (rule P6)
 * @param members the members most recently listed by a leader, ignoring lists from stale terms; empty if unknown
 * @param overdue whether the deadline has passed
 * @param belowHorizon whether the transaction is at or below a horizon (rule P7)
 * @param explanation the first human-readable reason why the branch must roll back or has rolled back, or null if there is none
 */
public record ParticipantBranch(
        TransactionId transaction,
        String participant,
        BranchCondition condition,
        @Nullable PendingOperation operation,
        long seenTerm,
        List<Member> members,
        boolean overdue,
        boolean belowHorizon,
        @Nullable String explanation) {

    /**
     * The maximum number of attempts at a commit or rollback within one operation. After that the message receives no
     * reply, and its sender retries it.
     */
    static final int MAX_ATTEMPTS = 3;

    public ParticipantBranch {
        members = List.copyOf(members);
    }

    /** Creates a branch about which this instance knows nothing. */
    public static ParticipantBranch unknown(TransactionId transaction, String participant, boolean belowHorizon) {
        return unknown(transaction, participant, belowHorizon, null);
    }

    /**
     * Creates a branch about which this instance knows only why it was rolled back.
     *
     * @param explanation the reason for the earlier rollback, or null; it is used only in messages, and the state is still read
     *     from the resource
     */
    public static ParticipantBranch unknown(
            TransactionId transaction, String participant, boolean belowHorizon, @Nullable String explanation) {
        return new ParticipantBranch(
                transaction, participant, new Unknown(null), null, 0, List.of(), false, belowHorizon, explanation);
    }

    /**
     * Processes an event and returns the next state with the actions to execute.
     *
     * @throws IllegalStateException if the caller breaks the contract by reporting a completion that the branch does
     *     not expect, or by requesting work while a unit is running
     * @throws IllegalArgumentException if the event is a message for another branch
     */
    public BranchStep on(BranchEvent event) {
        return new ParticipantRole(this).on(event);
    }

    /** Returns whether the branch is prepared and not yet completed. The caller must keep looking up its outcome. */
    public boolean isInDoubt() {
        return condition instanceof Prepared || condition instanceof PreCommitted;
    }

    /** Returns whether the branch's connection, if it has one, is still needed. */
    public boolean holdsConnection() {
        return operation != null || holdsLiveWork() || isInDoubt();
    }

    /** Returns whether this object can be discarded because all relevant state is in the resource. */
    public boolean mayBeDropped() {
        return !holdsConnection();
    }

    /** Returns the live or prepared work, with which the caller identifies the branch to the initiator, or null. */
    public @Nullable Work work() {
        return condition.work();
    }

    boolean holdsLiveWork() {
        return !isInDoubt() && work() != null;
    }

    boolean isRunning() {
        Work work = work();
        return work != null && work.running();
    }

    Protocol protocol() {
        return transaction.protocol();
    }

    // Operations that start an action. Its completion is reported as an event.

    BranchStep begin(PendingOperation next, BranchAction action) {
        return new BranchStep(with(condition, next), List.of(action));
    }

    /**
     * Prepares the branch. If a unit of work is running, waits for it first, because it may still succeed and the vote
     * must cover it (rule L8).
     */
    BranchStep prepare(PendingOperation next) {
        return isRunning() ? awaitWork(next) : begin(next.at(Stage.PREPARING), new BranchAction.EndAndPrepare());
    }

    BranchStep commitOnePhase(PendingOperation next) {
        return isRunning()
                ? awaitWork(next)
                : begin(next.at(Stage.COMMITTING_ONE_PHASE), new BranchAction.CommitOnePhase());
    }

    /** Acts on a coordinator's commit decision. Under THREE_PHASE, the decision is first persisted for the peers. */
    BranchStep executeCommitDecision(PendingOperation next) {
        return protocol().preCommits() ? persistDecision(next) : commitPrepared(next);
    }

    /**
     * Acts on a coordinator's abort of a prepared branch. Under THREE_PHASE, the facts are read first, because another
     * instance or an earlier process may have persisted a commit decision that the rollback would hide (rule P16).
     */
    BranchStep executeAbortDecision(PendingOperation next) {
        return protocol().preCommits() && next.stage() != Stage.READING_FACTS
                ? readFacts(next, false)
                : abandon(next, AbortTexts.COORDINATOR_ABORTED);
    }

    BranchStep commitPrepared(PendingOperation next) {
        return next.attempts() >= MAX_ATTEMPTS
                ? giveUp(next)
                : begin(next.nextAttempt().at(Stage.COMMITTING), new BranchAction.CommitPrepared());
    }

    BranchStep persistDecision(PendingOperation next) {
        return next.attempts() >= MAX_ATTEMPTS
                ? giveUp(next)
                : begin(
                        next.nextAttempt().at(Stage.WRITING_KNOWN),
                        new BranchAction.WriteKnown(membersOfDecision(next)));
    }

    /**
     * Returns the members to persist with the commit decision, or an empty list if they are not known for certain.
     *
     * <p>A lookup does not return the members, and a list received before a restart or from an earlier leader may
     * differ from the decision. Reporting such a list could let a peer commit although it is not a member (rule T4).
     */
    List<Member> membersOfDecision(PendingOperation decided) {
        if (decided.cause() instanceof IncomingMessage incoming) {
            return incoming.message().members();
        }
        return condition instanceof Prepared c && c.votedTerm() == seenTerm ? members : List.of();
    }

    BranchStep readFacts(PendingOperation next, boolean again) {
        return begin(next.at(Stage.READING_FACTS), new BranchAction.ReadFacts(again));
    }

    /**
     * Rolls back the branch and writes the tombstone before responding (rule P2).
     *
     * @param reason a human-readable reason for the rollback
     */
    BranchStep abandon(PendingOperation next, String reason) {
        return withReasonIfAbsent(reason).rollBack(next);
    }

    /** Rolls back the branch. A running unit of work owns the connection, so it is cancelled and awaited first. */
    BranchStep rollBack(PendingOperation next) {
        if (isRunning()) {
            return awaitUnitEnd(next);
        }
        if (isInDoubt() || next.executesAbortDecision()) {
            return begin(next.at(Stage.ROLLING_BACK), new BranchAction.RollBack());
        }
        return holdsLiveWork() ? rollBackLive(next) : writeTombstone(next);
    }

    BranchStep rollBackLive(PendingOperation next) {
        return begin(next.at(Stage.ROLLING_BACK), new BranchAction.RollBackLive());
    }

    /**
     * Writes the tombstone without rolling back. The insert fails on its key if the branch is prepared or committed.
     */
    BranchStep writeTombstone(PendingOperation next) {
        return begin(next.at(Stage.WRITING_TOMBSTONE), new BranchAction.WriteTombstone());
    }

    /**
     * Defers an operation until the running unit ends. It replaces an operation that is already deferred, because the
     * later message comes from a newer leader or supersedes the earlier request.
     */
    private BranchStep awaitWork(PendingOperation next) {
        return operation == null || operation.stage() == Stage.AWAITING_WORK
                ? with(condition, next.at(Stage.AWAITING_WORK)).emit()
                : emitNotice(Notice.UNANSWERED);
    }

    private BranchStep awaitUnitEnd(PendingOperation next) {
        if (operation == null || operation.stage() == Stage.AWAITING_WORK) {
            return begin(next.at(Stage.AWAITING_UNIT_END), new BranchAction.CancelUnit());
        }
        return next.executesAbortDecision()
                ? with(condition, next.at(Stage.AWAITING_UNIT_END)).emit()
                : emitNotice(Notice.UNANSWERED);
    }

    // Replies and notices.

    BranchStep emit(BranchAction... actions) {
        return new BranchStep(this, List.of(actions));
    }

    BranchStep emitNotice(Notice notice) {
        return emit(new BranchAction.ReportNotice(notice));
    }

    BranchStep reply(Reply reply) {
        return emit(new BranchAction.Reply(reply));
    }

    BranchStep vote(Vote vote, @Nullable String reason) {
        return reply(new Reply.Voted(transaction, participant, vote, reason));
    }

    BranchStep reportState(BranchState state, List<Member> known) {
        List<String> names = known.stream().map(Member::participant).toList();
        return reply(new Reply.StateReported(transaction, participant, state, names));
    }

    BranchStep giveUp(PendingOperation pending) {
        return with(condition, null).endWithoutResult(pending.cause());
    }

    /** Ends an operation whose result is uncertain. The sender of a message is expected to retry. */
    BranchStep endWithoutResult(Cause cause) {
        return switch (cause) {
            case IncomingMessage incoming
            when incoming.message() instanceof Message.Inquire -> reportState(BranchState.UNKNOWN, List.of());
            case IncomingMessage incoming -> emitNotice(Notice.UNANSWERED);
            case VoteRequest incoming -> emit(new BranchAction.ReportVote(Vote.NO));
            default -> emit(); // No caller is waiting for a response.
        };
    }

    /** Ends an operation for a transaction that is at or below a horizon and has left no trace (rule P7). */
    BranchStep endAsExpired(Cause cause) {
        ParticipantBranch reset = with(new Unknown(null), null);
        return switch (cause) {
            case IncomingMessage incoming -> reset.reply(new Reply.Expired(transaction, participant));
            case VoteRequest incoming -> reset.emit(new BranchAction.ReportVote(Vote.NO));
            default -> reset.emit(); // No caller is waiting for a response.
        };
    }

    // Copy methods.

    ParticipantBranch with(BranchCondition newCondition, @Nullable PendingOperation newOperation) {
        return new ParticipantBranch(
                transaction,
                participant,
                newCondition,
                newOperation,
                seenTerm,
                members,
                overdue,
                belowHorizon,
                explanation);
    }

    /**
     * Marks the state as uncertain. {@code unprepared} is the work that a branch that is not in doubt may still hold.
     */
    ParticipantBranch markUncertain(@Nullable Work unprepared) {
        BranchCondition uncertain = switch (condition) {
            case Prepared c -> new Prepared(c.work(), true, c.votedTerm());
            case PreCommitted c -> new PreCommitted(c.work(), c.members(), true, c.preCommitTimedOut());
            default -> new Unknown(unprepared);
        };
        return with(uncertain, operation);
    }

    /** Records the reason for a rollback, unless one is already recorded. */
    ParticipantBranch withReasonIfAbsent(String reason) {
        return explanation != null ? this : withReason(reason);
    }

    /** Clears the rollback reason, which belongs to an earlier attempt and does not apply to the current branch. */
    ParticipantBranch withoutReason() {
        return withReason(null);
    }

    private ParticipantBranch withReason(@Nullable String newReason) {
        return new ParticipantBranch(
                transaction, participant, condition, operation, seenTerm, members, overdue, belowHorizon, newReason);
    }

    /** Records a leader's term, and its member list unless a higher term has been seen. */
    ParticipantBranch withLeaderTerm(long term, List<Member> listed) {
        List<Member> known = listed.isEmpty() || term < seenTerm ? members : listed;
        long highest = Math.max(term, seenTerm);
        return new ParticipantBranch(
                transaction, participant, condition, operation, highest, known, overdue, belowHorizon, explanation);
    }

    ParticipantBranch markOverdue() {
        return new ParticipantBranch(
                transaction, participant, condition, operation, seenTerm, members, true, belowHorizon, explanation);
    }

    ParticipantBranch markBelowHorizon() {
        return new ParticipantBranch(
                transaction, participant, condition, operation, seenTerm, members, overdue, true, explanation);
    }
}
