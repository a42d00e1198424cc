package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request that waits for the loop, and the future of who waits for its answer. */
sealed interface Request {

    /** Completed by the loop only. */
    CompletableFuture<LeaderAnswer> answer();

    /** A request about one transaction. */
    sealed interface OfTransaction extends Request {
        TransactionId id();

        /** The branches that the initiator saw: if the outcome is abort, each of them has to hear of it. */
        default List<CommitMember> named() {
            return List.of();
        }

        /** What it is to the role. */
        CoordinatorEvent event();

        /** Until when its answer waits once the role accepted it; null: it is answered at once. */
        default Group.@Nullable Await await() {
            return null;
        }
    }

    record Begin(Group.Begin begin, CompletableFuture<LeaderAnswer> answer) implements Request {}

    /** Somebody asks for the outcome of a transaction that this node cannot tell: it is to be found out. */
    record Settle(TransactionId id, CompletableFuture<LeaderAnswer> answer) implements Request {}

    record Barrier(CompletableFuture<LeaderAnswer> answer) implements Request {}

    record Enlist(TransactionId id, Member member, int most, CompletableFuture<LeaderAnswer> answer)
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
            CompletableFuture<LeaderAnswer> answer)
            implements OfTransaction {
        @Override
        public List<CommitMember> named() {
            return branches == null ? List.of() : branches;
        }

        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.CommitRequested(branches);
        }
    }

    record Resolve(TransactionId id, Group.Resolution told, CompletableFuture<LeaderAnswer> answer)
            implements OfTransaction {
        @Override
        public CoordinatorEvent.Resolved event() {
            return new CoordinatorEvent.Resolved(told.participant(), told.outcome(), told.operator());
        }
    }

    record Abort(TransactionId id, AbortReason reason, List<CommitMember> named, CompletableFuture<LeaderAnswer> answer)
            implements OfTransaction {
        @Override
        public CoordinatorEvent event() {
            return new CoordinatorEvent.AbortRequested(reason, named);
        }

        @Override
        public Group.Await await() {
            return Group.Await.DECISION;
        }
    }
}
