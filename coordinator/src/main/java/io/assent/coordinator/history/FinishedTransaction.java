package io.assent.coordinator.history;

import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.state.HeuristicOutcome;
import java.util.List;

/** A finished transaction and its timeline, as stored in the history. */
record FinishedTransaction(Transaction transaction, Timeline timeline) {

    /**
     * Returns whether a transaction is likely to be investigated: it was aborted other than by its initiator, was
     * adopted, was slow, or had a heuristic outcome.
     */
    static boolean isNotable(Transaction transaction) {
        AbortReason reason = transaction.reason();
        boolean abortedByOthers = transaction.outcome() == Outcome.ABORTED
                && (reason == null || reason.code() != AbortReason.Code.INITIATOR);
        boolean adopted = transaction.term() != transaction.id().birthTerm();
        return abortedByOthers
                || adopted
                || isSlow(transaction)
                || !transaction.heuristics().isEmpty();
    }

    private static boolean isSlow(Transaction transaction) {
        if (transaction.decidedAt() == 0) { // An abort that an earlier version stored has no decision time.
            return transaction.deadline() != 0 && transaction.completedAt() > transaction.deadline();
        }
        return transaction.completedAt() - transaction.decidedAt() >= Situation.SLOW_MILLIS
                || (transaction.deadline() != 0 && transaction.decidedAt() > transaction.deadline());
    }

    /**
     * Returns the timeline, marked incomplete if a heuristic outcome is unresolved. A later leader may have recorded
     * the resolution without updating this entry.
     */
    Timeline reportedTimeline() {
        boolean allResolved = transaction.heuristics().stream().allMatch(HeuristicOutcome::resolved);
        return new Timeline(timeline.events(), timeline.complete() && allResolved);
    }

    /** Returns the transaction without the states that may be outdated, because a branch can confirm its rollback later. */
    Transaction reported() {
        return transaction.withBranches(transaction.branches().stream()
                .map(branch -> branch.awaitsRollback() ? branch.withState(Transaction.BranchState.UNKNOWN) : branch)
                .toList());
    }

    /** Returns the transaction in the form that searches use. */
    ListedTransaction toListed() {
        return new ListedTransaction(transaction.id(), beganAt(), () -> Situation.ended(reported(), List.of()));
    }

    long beganAt() {
        return ListedTransaction.bornAt(transaction.createdAt(), transaction.decidedAt());
    }
}
