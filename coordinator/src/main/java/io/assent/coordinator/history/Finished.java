package io.assent.coordinator.history;

import io.assent.coordinator.leader.Listed;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.state.HeuristicOutcome;
import java.util.List;

/** A transaction that has ended, and what happened to it. */
record Finished(Transaction transaction, Timeline timeline) {

    /** Whether somebody may ask why it went as it did. */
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
        return transaction.completedAt() - transaction.decidedAt() >= Situation.SLOW_MILLIS
                || transaction.deadline() != 0 && transaction.decidedAt() > transaction.deadline();
    }

    /** What is known to have happened: a later leader does not tell here that an operator has resolved a branch. */
    Timeline told() {
        boolean settled = transaction.heuristics().stream().allMatch(HeuristicOutcome::resolved);
        return new Timeline(timeline.events(), timeline.complete() && settled);
    }

    /** As a search looks at it. */
    Listed listed() {
        return new Listed(transaction.id(), bornAt(), () -> Situation.ended(transaction, List.of()));
    }

    long bornAt() {
        return Listed.bornAt(transaction.createdAt(), transaction.decidedAt());
    }
}
