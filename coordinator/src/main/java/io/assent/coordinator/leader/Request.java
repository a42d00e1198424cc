package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request queued for a group's event loop, together with the future for its response. */
sealed interface Request {

    /** Returns the future for the response. The event loop completes it, unless the request cannot be queued. */
    CompletableFuture<LeaderResponse> response();

    /** A request that concerns one existing transaction. */
    sealed interface OfTransaction extends Request {
        TransactionId id();

        /** Returns the branches that the initiator saw. Each must be notified if the transaction aborts. */
        default List<CommitMember> reportedBranches() {
            return List.of();
        }

        /** Returns the event that represents this request to the transaction's role. */
        CoordinatorEvent event();

        /**
         * Returns the point that the response waits for once the role has accepted the request, or null if it waits
         * only for the request's own log record, if any.
         */
        default Group.@Nullable Await await() {
            return null;
        }
    }

    record Begin(Group.Begin begin, CompletableFuture<LeaderResponse> response) implements Request {}

    /** A request to recover the outcome of a transaction that this node cannot determine from its own state. */
    record Settle(TransactionId id, CompletableFuture<LeaderResponse> response) implements Request {}

    /** An initiator's acknowledgement of the COMMIT in a response. Nobody waits for its response. */
    record Acknowledge(TransactionId id, String participant, CompletableFuture<LeaderResponse> response)
            implements Request {}

    /** A report of a branch that has met two outcomes. */
    record ReportHeuristic(LogRecord.HeuristicReported record, CompletableFuture<LeaderResponse> response)
            implements Request {}

    /** A report of a branch that has committed without a prompt COMMIT. */
    record ReportLateCommit(TransactionId id, String participant, CompletableFuture<LeaderResponse> response)
            implements Request {}

    record Barrier(CompletableFuture<LeaderResponse> response) implements Request {}

    record Pause(Group.Pause pause, CompletableFuture<LeaderResponse> response) implements Request {}

    record EndPause(long key, CompletableFuture<LeaderResponse> response) implements Request {}

    record Write(LogRecord.RowsChanged record, long term, boolean newWork, CompletableFuture<LeaderResponse> response)
            implements Request {}

    record Enlist(TransactionId id, Member member, int maxBranches, CompletableFuture<LeaderResponse> response)
            implements OfTransaction {
        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.Enlisted(member);
        }
    }

    record Commit(
            TransactionId id,
            @Nullable List<CommitMember> branches,
            Group.Await await,
            Group.@Nullable InlineCommit inline,
            CompletableFuture<LeaderResponse> response)
            implements OfTransaction {
        @Override
        public List<CommitMember> reportedBranches() {
            return branches == null ? List.of() : branches;
        }

        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.CommitRequested(branches);
        }
    }

    record Resolve(TransactionId id, Group.Resolution resolution, CompletableFuture<LeaderResponse> response)
            implements OfTransaction {
        @Override
        public CoordinatorEvent.Resolved event() {
            return new CoordinatorEvent.Resolved(resolution.participant(), resolution.outcome(), resolution.operator());
        }
    }

    /** A request to abort a leased transaction that its initiator has not used. */
    record Release(TransactionId id, CompletableFuture<LeaderResponse> response) implements OfTransaction {

        private static final AbortReason REASON =
                new AbortReason(AbortReason.Code.INITIATOR, null, "The transaction was leased but not used");

        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.AbortRequested(REASON, List.of());
        }
    }

    record Abort(
            TransactionId id,
            AbortReason reason,
            List<CommitMember> reportedBranches,
            CompletableFuture<LeaderResponse> response)
            implements OfTransaction {
        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.AbortRequested(reason, reportedBranches);
        }

        @Override
        public Group.Await await() {
            return Group.Await.DECISION;
        }
    }
}
