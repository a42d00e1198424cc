package io.assent.participant.internal.initiator;

import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.TransactionView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.HeuristicCompletionException;

/** Tells an initiator that only a part of its transaction has taken effect, with Spring's exception for that case. */
final class MixedOutcomes {

    private MixedOutcomes() {}

    /** Fails if a branch has ended differently from the transaction and no operator has resolved that. */
    static void throwIfUnresolved(TransactionView transaction) {
        List<HeuristicView> unresolved = transaction.heuristics().stream()
                .filter(heuristic -> !Boolean.TRUE.equals(heuristic.resolved()))
                .toList();
        if (!unresolved.isEmpty()) {
            throw mixedOutcome(
                    transaction.id(),
                    Outcome.ABORTED.name().equals(transaction.outcome()) ? "aborted" : "committed",
                    "but some branches have a different outcome and need an operator's attention: " + unresolved);
        }
    }

    /**
     * Creates the exception for a transaction that a client other than the initiator has committed. Any client that
     * knows the transaction's ID can request the commit. Branches that its commit request did not list are rolled back
     * (rule L2).
     *
     * @param decided the committed transaction, or null if the coordinator has not described it
     */
    static RuntimeException committedByAnotherClient(
            TransactionId transaction, ContextState state, @Nullable TransactionView decided) {
        List<String> participants =
                state.answerMembers().stream().map(BranchMember::participant).toList();
        String committedBranches = decided == null
                ? ""
                : " for "
                        + decided.branches().stream()
                                .map(BranchView::participant)
                                .toList();
        return mixedOutcome(
                transaction.toString(),
                "committed",
                "because another client requested the commit" + committedBranches
                        + ", while the initiator's calls created branches in " + participants
                        + ". An operator must reconcile their data. Grant the INITIATOR role only to services"
                        + " that need it.");
    }

    /** Creates the exception for a repeated call whose first attempt has left no trace in this service's database. */
    static RuntimeException missingInDatabase(TransactionId transaction, String participant) {
        return mixedOutcome(
                transaction.toString(),
                "committed",
                "with this idempotency key, but the database of \"" + participant + "\" does not have it. The work was"
                        + " not run. If that database was restored, reconcile the other services' data. Otherwise give"
                        + " each environment its own coordinators.");
    }

    /** Creates the exception for a repeated call whose first attempt has committed only in this service's database. */
    static RuntimeException onlyInDatabase(TransactionId transaction) {
        return mixedOutcome(
                transaction.toString(),
                "aborted",
                "but this service's database has committed it with this idempotency key. The work was not run. An"
                        + " operator must reconcile the services' data.");
    }

    private static RuntimeException mixedOutcome(String transaction, String outcome, String detail) {
        return new HeuristicCompletionException(
                HeuristicCompletionException.STATE_MIXED,
                new IllegalStateException("Transaction " + transaction + " " + outcome + ", " + detail));
    }
}
