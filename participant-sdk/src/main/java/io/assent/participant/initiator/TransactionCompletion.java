package io.assent.participant.initiator;

import io.assent.participant.BranchMember;
import io.assent.participant.BranchRefusedException;
import io.assent.participant.CompletionCallbacks;
import io.assent.participant.ContextState;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.DistributedDeadlockException;
import io.assent.participant.LocalBranches;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailedCall;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.AbortLabel;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.OrderComparator;
import org.springframework.transaction.HeuristicCompletionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.util.ClassUtils;

/** Commits or aborts one transaction that this service has initiated, and runs its callbacks. */
final class TransactionCompletion {

    /** How long after the deadline the outcome is still requested. */
    private static final Duration COMMIT_GRACE_PERIOD = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(DistributedTransactions.class);

    private final CoordinatorClient coordinators;
    private final LocalBranches local;
    private final ObservationRegistry observations;
    private final TransactionContext context;
    private final ContextState state;
    private final String initiator;
    private int status = TransactionSynchronization.STATUS_UNKNOWN;
    private boolean completing;

    /** Whether a commit or abort request may have been sent. */
    private boolean requested;

    TransactionCompletion(
            CoordinatorClient coordinators,
            LocalBranches local,
            ObservationRegistry observations,
            TransactionContext context,
            @Nullable String initiator) {
        this.initiator = initiator == null || initiator.isEmpty() ? "initiator" : initiator;
        this.coordinators = coordinators;
        this.local = local;
        this.observations = observations;
        this.context = context;
        this.state = ContextState.of(context);
    }

    /** Completes a transaction whose work threw the given exception. */
    void complete(Predicate<Throwable> rollbackOn, Throwable failure) {
        abortIfVictim(failure);
        abortIfEndedByDeadline(failure);
        try {
            if (rollbackOn.test(failure)) {
                abort(abortMessage(failure));
                attachFirstCause(failure);
            } else {
                complete();
            }
        } catch (RuntimeException e) {
            e.addSuppressed(failure);
            throw e;
        }
    }

    /** Completes a transaction whose work did not fail. */
    void complete() {
        beforeCommit();
        abortIfVictim(null);
        beforeCompletion();
        state.rejectCallsInFlight();
        if (!context.isRollbackOnly() && context.idIfBegun().isPresent()) {
            prepareLocally();
        }
        state.end();
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        TransactionId transaction = context.idIfBegun().orElse(null);
        if (reason != null) {
            abort(abortMessage(null));
            if (!state.isRollbackDeliberate()) {
                throw new TransactionAbortedException(transaction, reason);
            }
        } else if (transaction != null) {
            commit(transaction);
        } else {
            status = TransactionSynchronization.STATUS_COMMITTED;
        }
    }

    /** Gives every victim the same exception, wherever its wait was cancelled, so that a retry can select it. */
    private void abortIfVictim(@Nullable Throwable failure) {
        if (state.isDeadlockVictim()) {
            String message = context.rollbackOnlyReason().orElseThrow().message();
            abort(abortMessage(null));
            throw new DistributedDeadlockException(
                    message + ". The transaction has aborted and can be retried.", failure);
        }
    }

    /** Reports the timeout instead of the data access exception that it has caused (rule P15). */
    private void abortIfEndedByDeadline(Throwable failure) {
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (reason != null
                && reason.code() == AbortReason.Code.TIMEOUT
                && NestedExceptionUtils.getRootCause(failure) instanceof BranchRefusedException) {
            abort(abortMessage(null));
            throw new TransactionAbortedException(context.idIfBegun().orElse(null), reason, failure);
        }
    }

    /**
     * Names the first failure, which is that of a call to another service or else this service's own.
     *
     * @param thrown the exception that aborts the transaction, or null if it is only marked rollback-only
     */
    private String abortMessage(@Nullable Throwable thrown) {
        AbortReason reason = context.rollbackOnlyReason().orElse(AbortReason.of(AbortReason.Code.INITIATOR));
        String text = thrown == null ? reason.message() : thrown.toString();
        FailedCall call = state.outgoing().causeOfAbort(thrown).orElse(null);
        if (call != null) {
            return call.label().before(call.explanation() != null ? call.explanation() : text);
        }
        String failure = reason.code() == AbortReason.Code.INITIATOR
                ? "rollback-only"
                : reason.code().name();
        if (thrown != null && reason.code() != AbortReason.Code.TIMEOUT) {
            failure = ClassUtils.getShortName(thrown.getClass());
        }
        return new AbortLabel(initiator, failure).before(text);
    }

    /**
     * Adds a called service's explanation to the application's exception, which may only report a retry or a status. An
     * exception that is thrown repeatedly must not grow.
     */
    private void attachFirstCause(Throwable thrown) {
        FailedCall call = state.outgoing().causeOfAbort(thrown).orElse(null);
        if (call != null && call.explanation() != null && thrown.getSuppressed().length == 0) {
            thrown.addSuppressed(new TransactionAbortedException(
                    context.idIfBegun().orElse(null),
                    new AbortReason(
                            AbortReason.Code.INITIATOR, null, call.label().before(call.explanation()))));
        }
    }

    private void beforeCommit() {
        if (state.synchronizations().isEmpty() || context.isRollbackOnly()) {
            return;
        }
        try {
            TransactionContext.Scope entered = local.enter(context);
            try (entered) {
                // A callback may register further ones.
                for (int next = 0; next < state.synchronizations().size(); ) {
                    List<TransactionSynchronization> all = state.synchronizations();
                    sorted(all.subList(next, all.size())).forEach(callback -> callback.beforeCommit(false));
                    next = all.size();
                }
            }
        } catch (RuntimeException | Error e) {
            abortIfVictim(e);
            abort(abortMessage(e));
            throw e;
        }
    }

    /** Runs the callbacks that precede a commit and an abort alike, once. As in Spring, a failure is only logged. */
    private void beforeCompletion() {
        boolean first = !completing;
        completing = true;
        if (!first || state.synchronizations().isEmpty()) {
            return;
        }
        TransactionContext.Scope entered = local.enter(context);
        try (entered) {
            for (TransactionSynchronization callback : sorted(state.synchronizations())) {
                try {
                    callback.beforeCompletion();
                } catch (RuntimeException | Error e) {
                    LOG.error("A beforeCompletion callback failed: transaction={}", context.idIfBegun(), e);
                }
            }
        }
    }

    /** Aborts after a failure that has kept the completion from requesting any outcome. */
    void abortUnlessRequested(Throwable failure) {
        if (!requested && status == TransactionSynchronization.STATUS_UNKNOWN) {
            abort(abortMessage(failure));
        }
    }

    /** Runs the callbacks for the outcome. The transaction must no longer be bound to the thread. */
    void afterCompletion() {
        CompletionCallbacks.run(
                sorted(state.synchronizations()), status, context.idIfBegun().orElse(null));
    }

    private static List<TransactionSynchronization> sorted(List<TransactionSynchronization> callbacks) {
        return callbacks.stream().sorted(OrderComparator.INSTANCE).toList();
    }

    private void prepareLocally() {
        try {
            state.workedLocally(local.prepare(context));
        } catch (RuntimeException e) {
            LOG.warn("Failed to prepare the initiator's own branch: transaction={}", context.idIfBegun(), e);
            state.setRollbackOnly(new AbortReason(
                    AbortReason.Code.VOTE_NO, null, "the initiator's own branch could not be prepared: " + e));
        }
    }

    private void commit(TransactionId transaction) {
        Deadline until = context.deadline().plus(COMMIT_GRACE_PERIOD);
        requested = true;
        try {
            TransactionView committed =
                    observe("commit", () -> coordinators.commit(transaction, state.commitMembers(), until));
            state.committed();
            reportHeuristics(committed);
            status = TransactionSynchronization.STATUS_COMMITTED;
        } catch (TransactionAbortedException e) {
            status = TransactionSynchronization.STATUS_ROLLED_BACK;
            local.rollBack(context);
            throw e.reason().code() == AbortReason.Code.DEADLOCK
                    ? new DistributedDeadlockException(String.valueOf(e.getMessage()), e)
                    : AbortExplanation.explain(e, context, coordinators);
        } catch (CoordinatorRefusedException e) {
            Outcome outcome = abortAfterRejection(transaction, until);
            if (outcome == Outcome.ABORTED) {
                status = TransactionSynchronization.STATUS_ROLLED_BACK;
                local.rollBack(context);
                throw e;
            }
            if (e.type().orElse(null) == ProblemType.BRANCH_MISMATCH) {
                throw committedByAnotherClient(transaction, e.problem().current());
            }
            status = TransactionSynchronization.STATUS_COMMITTED;
        }
    }

    /** An earlier commit request may have succeeded although its response was lost. The abort request reveals that. */
    private Outcome abortAfterRejection(TransactionId transaction, Deadline until) {
        try {
            return coordinators.abort(
                    transaction,
                    new AbortLabel(initiator, "commit rejected").before("the commit request was rejected"),
                    state.commitMembers(),
                    until);
        } catch (CoordinatorRefusedException e) {
            throw new OutcomeUnknownException(
                    transaction,
                    coordinators.coordinators(),
                    "a coordinator rejected both the commit and the abort request (" + e.getMessage() + ")",
                    e);
        }
    }

    private <T> T observe(String operation, Supplier<T> request) {
        return Observation.createNotStarted("assent." + operation, observations)
                .contextualName(operation)
                .observe(request);
    }

    /** Fails if a branch has ended differently from the transaction and no operator has resolved that. */
    static void reportHeuristics(TransactionView transaction) {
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
     * Creates the exception for a commit that another client requested, as any client that knows the id can. Branches
     * that its request did not list are rolled back (L2).
     */
    private RuntimeException committedByAnotherClient(TransactionId transaction, @Nullable TransactionView decided) {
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

    private static RuntimeException mixedOutcome(String transaction, String outcome, String detail) {
        return new HeuristicCompletionException(
                HeuristicCompletionException.STATE_MIXED,
                new IllegalStateException("Transaction " + transaction + " " + outcome + ", " + detail));
    }

    /** Aborts on a best-effort basis. Anything that cannot be reached aborts when the transaction times out. */
    private void abort(String message) {
        beforeCompletion();
        try {
            local.rollBack(context);
        } catch (RuntimeException | Error e) {
            LOG.warn("Failed to roll back the initiator's own branch: transaction={}", context.idIfBegun(), e);
        }
        state.end();
        requested = true;
        context.idIfBegun().ifPresent(transaction -> {
            Outcome outcome = null;
            try {
                outcome = observe(
                        "abort",
                        () -> state.isDeadlockVictim()
                                ? coordinators.abortAsVictim(
                                        transaction, message, state.commitMembers(), context.deadline())
                                : coordinators.abort(transaction, message, state.commitMembers(), context.deadline()));
            } catch (RuntimeException e) {
                LOG.warn(
                        "The abort request failed. The transaction will abort when it times out: transaction={}",
                        transaction,
                        e);
            }
            if (outcome == Outcome.COMMITTED) {
                throw committedByAnotherClient(transaction, null);
            }
        });
        status = TransactionSynchronization.STATUS_ROLLED_BACK;
    }
}
