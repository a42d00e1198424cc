package io.assent.protocol.participant;

import io.assent.protocol.Member;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An input to the state machine of a branch.
 *
 * <p>The caller must finish processing one message or request, including the completion events of its actions, before
 * it delivers the next. Only {@link MessageReceived}, {@link DeadlinePassed} and {@link HorizonPassed} may be delivered
 * at any time, even while a unit of work is running.
 */
public sealed interface BranchEvent {

    /** A protocol message arrived from a coordinator or a peer. */
    record MessageReceived(Message message) implements BranchEvent {}

    /**
     * A unit of work requests permission to run in the branch. The response is {@link BranchAction.GrantWork} or
     * {@link BranchAction.RefuseWork}. Units of one branch run sequentially, so the caller must first wait for a
     * running unit to end.
     *
     * @param token the token of the live branch that the caller expects, or null if it knows of none
     * @param newCall whether this is the first unit of its business call; the branch counts calls, not units (rule L8)
     * @param writing false only for a unit that is declared read-only under TWO_PHASE (rule P3)
     */
    record WorkRequested(@Nullable String token, boolean newCall, boolean writing) implements BranchEvent {}

    /**
     * {@link BranchAction.BeginWork} succeeded.
     *
     * @param token a new random token for the opened branch, or null if the resource cannot lose work in a restart;
     *     ignored if the branch was already open
     * @param calls the call count that the resource has persisted, or 0 if it keeps none; ignored if the branch was
     *     already open
     */
    record WorkBegan(@Nullable String token, int calls) implements BranchEvent {}

    /** {@link BranchAction.BeginWork} failed. If the action opened a branch, it has closed it without any effect. */
    record WorkNotBegun(Obstacle obstacle) implements BranchEvent {}

    /** The reason why work could not begin. */
    enum Obstacle {
        /** The branch row cannot be inserted because the tombstone exists. */
        TOMBSTONE,
        /** The branch row cannot be inserted because the branch has already committed. */
        COMMITTED,
        /** The branch row cannot be inserted because another connection holds its key. */
        KEY_HELD,
        /** The transaction is at or below a horizon stored in the resource, so its branch row may have been deleted. */
        FORGOTTEN,
        /** The resource failed or has no capacity left. */
        FAILED
    }

    /**
     * The running unit of work has ended.
     *
     * @param succeeded false if the work must not commit because it failed, was cancelled or was marked rollback-only, or
     *     because a resource error may have left it incomplete (rule P10)
     * @param explanation a human-readable reason why the work must not commit; null if it may commit or the reason is unknown
     */
    record UnitEnded(boolean succeeded, @Nullable String explanation) implements BranchEvent {

        /** Creates the event without a reason. */
        public UnitEnded(boolean succeeded) {
            this(succeeded, null);
        }
    }

    /** The last business call requested the vote ahead of PREPARE. The response is {@link BranchAction.ReportVote}. */
    record VoteRequested() implements BranchEvent {}

    /** This instance abandons the branch's unprepared work. The event is ignored if the branch has none. */
    record WorkAbandoned(AbandonReason reason) implements BranchEvent {}

    /** The reasons for abandoning unprepared work. */
    enum AbandonReason {
        /** The instance is shutting down. */
        SHUTDOWN,
        /** A lookup has shown that the transaction has ended without the branch (rule P12). */
        TRANSACTION_ENDED
    }

    /**
     * {@link BranchAction.EndAndPrepare} completed.
     *
     * @param explanation the resource's error message, or null
     */
    record PrepareEnded(PrepareResult result, @Nullable String explanation) implements BranchEvent {

        /** Creates the event without an error message. */
        public PrepareEnded(PrepareResult result) {
            this(result, null);
        }
    }

    /** The result of a prepare (rule P1). */
    enum PrepareResult {
        /** The resource has durably guaranteed that it can commit the branch. */
        PREPARED,
        /** The branch made no changes. It has ended, and its connection has been released. */
        READ_ONLY,
        /** The branch is definitely not prepared and never will be. */
        FAILED,
        /** An error or a timeout left the result uncertain. */
        UNKNOWN
    }

    /**
     * {@link BranchAction.CommitPrepared} or {@link BranchAction.CommitOnePhase} completed.
     *
     * @param certain whether the resource confirmed the commit; an error is never treated as success (rule P4)
     * @param explanation the resource's error message, or null
     */
    record CommitEnded(boolean certain, @Nullable String explanation) implements BranchEvent {

        /** Creates the event without an error message. */
        public CommitEnded(boolean certain) {
            this(certain, null);
        }
    }

    /**
     * {@link BranchAction.RollBackLive} or {@link BranchAction.RollBack} completed, successfully or not. A branch that
     * survived the rollback is detected later, because it still holds the tombstone's key.
     */
    record RollbackEnded() implements BranchEvent {}

    /** {@link BranchAction.WriteTombstone} completed. */
    record TombstoneEnded(TombstoneResult result) implements BranchEvent {}

    /** The result of inserting a tombstone (rule P2). */
    enum TombstoneResult {
        /** The tombstone was inserted or already existed. */
        STANDS,
        /** The branch has committed, and its row occupies the key. */
        COMMITTED,
        /** Another connection still holds the key, so the branch is live or prepared. */
        KEY_HELD,
        /** It is uncertain whether the tombstone was written. */
        UNKNOWN
    }

    /**
     * {@link BranchAction.ReadFacts} completed.
     *
     * @param token the token of the prepared branch if the resource persisted it, otherwise null
     * @param calls the call count of the prepared branch if the resource persisted it, otherwise null
     * @param members the members stored with the commit decision (F4), otherwise an empty list
     */
    record FactsRead(
            Facts facts, @Nullable String token, @Nullable Integer calls, List<Member> members) implements BranchEvent {

        public FactsRead {
            members = List.copyOf(members);
        }

        /** Creates the event without a token, a call count or members. */
        public static FactsRead of(Facts facts) {
            return new FactsRead(facts, null, null, List.of());
        }
    }

    /**
     * The resource listed the branch as prepared at startup or during a recovery scan. The parameters are as in
     * {@link FactsRead}. The event is ignored if this instance already knows the branch's state or is operating on it.
     */
    record FoundPrepared(@Nullable String token, @Nullable Integer calls) implements BranchEvent {}

    /** A coordinator responded to an outcome lookup. The outcome applies to this branch, not to the transaction. */
    record OutcomeLearned(LookupOutcome outcome) implements BranchEvent {}

    /** The result of an outcome lookup for a branch. */
    enum LookupOutcome {
        COMMITTED,
        ABORTED,
        /** The queried node does not know the outcome yet. The lookup must be retried. */
        PENDING,
        /** The transaction is at or below the horizon, and no coordinator knows its outcome any more. */
        EXPIRED
    }

    /**
     * Every coordinator was queried in turn, and none returned the outcome of this branch.
     *
     * @param coordinatorReachable whether at least one coordinator was reachable and responded with PENDING
     */
    record OutcomeNotLearned(boolean coordinatorReachable) implements BranchEvent {}

    /**
     * A peer replied to {@link BranchAction.QueryPeers} (THREE_PHASE).
     *
     * @param term the term given in the query
     */
    record PeerReplied(long term, Reply.StateReported state) implements BranchEvent {}

    /**
     * The branch has been pre-committed on this instance for twice the coordinator's PRE_COMMIT timeout. Every
     * reachable member has received the decision by now.
     */
    record PreCommitTimedOut() implements BranchEvent {}

    /**
     * {@link BranchAction.WriteKnown} completed.
     *
     * @param durable whether the decision is known to have been persisted
     */
    record KnownWritten(boolean durable) implements BranchEvent {}

    /** The transaction's deadline has passed, according to this process's monotonic clock. */
    record DeadlinePassed() implements BranchEvent {}

    /** The transaction is now at or below a horizon that the participant has persisted (rule P7). */
    record HorizonPassed() implements BranchEvent {}
}
