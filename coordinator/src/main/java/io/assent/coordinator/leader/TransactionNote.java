package io.assent.coordinator.leader;

import io.assent.coordinator.leader.Transaction.Branch;
import io.assent.coordinator.leader.Transaction.Description;
import io.assent.coordinator.leader.Transaction.Resolution;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.HeuristicOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated details with which an operator repairs a transaction. The protocols' own records lack them, and no
 * outcome depends on them. Times are in epoch milliseconds, or 0 if unknown.
 *
 * @param abort the details of an abort, or null if the transaction had not aborted or was expected to finish at once
 */
record TransactionNote(
        TransactionId id,
        Description description,
        long createdAt,
        long deadline,
        List<HeuristicOutcome> heuristics,
        List<Resolution> resolutions,
        @Nullable Abort abort) {

    /** The details of an abort, of which the log has at most the outcome. */
    record Abort(@Nullable AbortReason reason, long at, List<Branch> branches) {}

    /** Creates the note of a transaction. It omits the delivery attempts, which would change it constantly. */
    static TransactionNote of(Transaction view, boolean withAbort) {
        List<Branch> branches = view.branches().stream()
                .map(each -> new Branch(
                        each.participant(),
                        each.endpoint(),
                        each.fallbackEndpoint(),
                        each.state(),
                        each.vote(),
                        0,
                        null))
                .toList();
        return new TransactionNote(
                view.id(),
                view.description(),
                view.createdAt(),
                view.deadline(),
                view.heuristics(),
                view.resolutions(),
                withAbort && view.outcome() == Outcome.ABORTED
                        ? new Abort(view.reason(), view.decidedAt(), branches)
                        : null);
    }

    /** Returns whether the note outlasts its transaction, because it records an intervention or a heuristic outcome. */
    boolean isRetained() {
        return !heuristics.isEmpty() || !resolutions.isEmpty() || (abort != null && isByOperator(abort.reason()));
    }

    static boolean isByOperator(@Nullable AbortReason reason) {
        return reason != null && reason.code() == AbortReason.Code.OPERATOR;
    }

    /** Returns whether the transaction has aborted, and a branch may still hold locks. */
    boolean hasUnconfirmedRollback() {
        return abort != null && abort.branches().stream().anyMatch(Branch::awaitsRollback);
    }

    /** Adds these details to a view that lacks them. The view's own state is newer, and takes precedence. */
    Transaction addTo(Transaction view) {
        Abort aborted = view.outcome() == Outcome.ABORTED ? abort : null;
        List<HeuristicOutcome> allHeuristics = new ArrayList<>(view.heuristics());
        for (HeuristicOutcome noted : heuristics) {
            // The log keeps a heuristic outcome until it is resolved, perhaps by a leader that writes no notes.
            if (allHeuristics.stream().noneMatch(each -> each.participant().equals(noted.participant()))) {
                allHeuristics.add(new HeuristicOutcome(noted.participant(), noted.kind(), true));
            }
        }
        return new Transaction(
                view.id(),
                view.state(),
                view.outcome(),
                aborted == null ? view.reason() : aborted.reason(),
                allHeuristics,
                aborted == null || !view.branches().isEmpty() ? view.branches() : aborted.branches(),
                description,
                view.term(),
                createdAt == 0 ? view.createdAt() : createdAt,
                deadline == 0 ? view.deadline() : deadline,
                aborted == null ? view.decidedAt() : aborted.at(),
                view.completedAt(),
                view.resolutions().isEmpty() ? resolutions : view.resolutions());
    }
}
