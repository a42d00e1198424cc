package io.assent.coordinator.leader;

import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.TransactionStatus;
import org.jspecify.annotations.Nullable;

/** Builds a leader's responses from the applied state and from the transactions that it holds in memory. */
final class StateResponses {

    private final GroupReader reader;

    StateResponses(GroupReader reader) {
        this.reader = reader;
    }

    /** Returns the response to a begin request with an idempotency key, given the result of applying its record. */
    LeaderResponse forKeyedBegin(TransactionEntry entry, ApplyResult result) {
        return switch (result) {
            case ApplyResult.KeyOf other -> forDuplicateBegin(other.transaction(), other.sameDigest());
            case ApplyResult.OwnedBy owner -> LeaderResponse.Plain.LEADER_CHANGED;
            case ApplyResult.Known known ->
                switch (known) {
                    case SLOT_ELSEWHERE -> LeaderResponse.Plain.SLOT_ELSEWHERE;
                    case DEAD, EXPIRED -> LeaderResponse.Plain.LEADER_CHANGED;
                    case APPLIED, COMMITTED, ABORTED, ONE_PHASE -> new LeaderResponse.Shown(entry.toView(), true);
                };
        };
    }

    /** Returns the response to a begin request whose idempotency key already identifies a transaction. */
    LeaderResponse forDuplicateBegin(TransactionId id, boolean sameDigest) {
        if (id.group() != reader.state().group()) {
            return new LeaderResponse.KeyAtHome(id.group());
        }
        return sameDigest ? currentView(id) : new LeaderResponse.KeyTaken(id);
    }

    /**
     * Returns the current view of a transaction. If there is none, returns a retryable response, unless the transaction
     * was lost in a restore.
     */
    LeaderResponse currentView(TransactionId id) {
        Transaction transaction = reader.show(id);
        if (transaction != null) {
            return new LeaderResponse.Shown(transaction, false);
        }
        // The key may come from a backup in which its transaction was undecided. Beginning that transaction again could
        // apply its effects twice (D4).
        return !reader.state().isOfThisIncarnation(id) && reader.state().read(id) instanceof TransactionStatus.Expired
                ? LeaderResponse.Plain.EXPIRED
                : LeaderResponse.Plain.LEADER_CHANGED;
    }

    /** Returns the response to a request for a transaction that is neither in the table nor open in the log. */
    LeaderResponse forRequest(Request.OfTransaction request) {
        OutcomeReader.Result outcome = reader.outcome(request.id());
        return switch (outcome.status()) {
            case PENDING -> LeaderResponse.Plain.LEADER_CHANGED;
            case EXPIRED -> LeaderResponse.Plain.EXPIRED;
            case NEVER_ISSUED -> LeaderResponse.Plain.NEVER_ISSUED;
            case COMMITTED, ABORTED -> {
                Transaction view = reader.show(request.id());
                Transaction transaction = view == null ? Transaction.finished(request.id(), outcome) : view;
                RequestRefusal rejection = rejectionOf(request, outcome, transaction);
                yield rejection == null
                        ? new LeaderResponse.Shown(transaction, false)
                        : new LeaderResponse.Rejected(rejection, transaction);
            }
        };
    }

    private static @Nullable RequestRefusal rejectionOf(
            Request.OfTransaction request, OutcomeReader.Result known, Transaction transaction) {
        boolean committed = transaction.outcome() == Outcome.COMMITTED;
        return switch (request) {
            case Request.Enlist enlist -> RequestRefusal.NOT_ACTIVE;
            case Request.Release release -> null;
            case Request.Abort abort -> committed ? RequestRefusal.ALREADY_COMMITTED : null;
            case Request.Resolve resolve ->
                isResolved(resolve.event(), known, transaction) ? null : RequestRefusal.NOTHING_TO_RESOLVE;
            case Request.Commit commit ->
                known.committedWithOtherBranches(commit.branches()) ? RequestRefusal.BRANCH_MISMATCH : null;
        };
    }

    /** Returns whether a resolution is consistent with the retained state, so that a retry gets the same response. */
    private static boolean isResolved(
            CoordinatorEvent.Resolved resolution, OutcomeReader.Result known, Transaction transaction) {
        boolean alreadyResolved = transaction.heuristics().stream()
                .anyMatch(h -> h.resolved() && h.participant().equals(resolution.participant()));
        boolean isMember = (transaction.outcome() == Outcome.ABORTED // An abort retains no member list.
                        && transaction.branches().isEmpty())
                || transaction.branches().stream().anyMatch(b -> b.participant().equals(resolution.participant()))
                || known.members().stream().anyMatch(m -> m.participant().equals(resolution.participant()));
        return alreadyResolved || (isMember && resolution.outcome() == transaction.outcome());
    }
}
