package io.assent.participant.internal.initiator;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.DistributedDeadlockException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.AbortLabel;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Commits or aborts one transaction that this service has initiated, and runs its {@link InitiatorCallbacks}.
 *
 * <p>{@link CoordinatedRunner} calls {@link #commitUnlessRollbackOnly} if the initiating method returns, and {@link
 * #completeAfterException} if it throws. Any exception then leads to {@link #abortUnlessCompleted}, and {@link
 * #afterCompletion} always comes last. All of this happens on the initiating thread.
 *
 * <p>A transaction without an idempotency key obtains its ID on first use. If it has none by the time it completes, no
 * commit or abort request is sent.
 */
final class TransactionCompletion {

    /** How long after the deadline the outcome is still requested. */
    private static final Duration COMMIT_GRACE_PERIOD = Duration.ofSeconds(10);

    /** Limits the retries of {@link #lookUp}. It is short, because the caller waits although the commit is known. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(DistributedTransactions.class);

    private final CoordinatorClient coordinators;
    private final LocalBranches local;
    private final ObservationRegistry observations;
    private final TransactionContext context;
    private final ContextState state;
    private final InitiatorCallbacks callbacks;

    /** Stores the idempotency key, if there is one. An exception aborts the transaction. */
    private final Runnable beforePrepare;

    /** The service's name in the messages that operators see. */
    private final String initiator;

    /**
     * The outcome as far as it is known, for the callbacks. It stays unknown if only a part of the transaction has
     * taken effect (see {@link MixedOutcomes}).
     */
    private int status = TransactionSynchronization.STATUS_UNKNOWN;

    /** Whether a commit or abort request may have been sent. */
    private boolean outcomeRequested;

    TransactionCompletion(
            CoordinatorClient coordinators,
            LocalBranches local,
            ObservationRegistry observations,
            TransactionContext context,
            @Nullable String initiator,
            Runnable beforePrepare) {
        this.beforePrepare = beforePrepare;
        this.initiator = initiator == null || initiator.isEmpty() ? "initiator" : initiator;
        this.coordinators = coordinators;
        this.local = local;
        this.observations = observations;
        this.context = context;
        this.state = ContextState.of(context);
        this.callbacks = new InitiatorCallbacks(context, local);
    }

    /**
     * Completes a transaction whose work has thrown an exception. As in Spring, the rollback rules may let it commit.
     * If this method returns, the caller rethrows {@code failure}. An exception from this method replaces
     * {@code failure}.
     */
    void completeAfterException(Throwable failure, Predicate<Throwable> rollbackOn) {
        abortAndThrowIfDeadlockVictim(failure);
        abortAndThrowIfEndedByDeadline(failure);
        try {
            if (rollbackOn.test(failure)) {
                abortBecauseOf(failure);
                AbortMessages.attachFailedCall(context, failure);
            } else {
                commitUnlessRollbackOnly();
            }
        } catch (RuntimeException e) {
            e.addSuppressed(failure);
            throw e;
        }
    }

    /**
     * Commits the transaction, or aborts it if it is or becomes rollback-only. After an abort, this method throws,
     * unless the initiating method has asked for the rollback.
     */
    void commitUnlessRollbackOnly() {
        finishWork();
        AbortReason rollbackOnlyReason = context.rollbackOnlyReason().orElse(null);
        TransactionId transaction = context.idIfBegun().orElse(null);
        if (rollbackOnlyReason != null) {
            abortAsMarked();
            if (!state.isRollbackDeliberate()) {
                throw new TransactionAbortedException(transaction, rollbackOnlyReason);
            }
        } else if (transaction != null) {
            commit(transaction);
        } else {
            status = TransactionSynchronization.STATUS_COMMITTED; // It never began, so there is nothing to commit.
        }
    }

    /**
     * Runs the callbacks that precede a commit, prepares this service's own branches, and stops accepting calls. Each
     * of these steps can still make the transaction rollback-only, so the choice between commit and abort comes after.
     */
    private void finishWork() {
        runBeforeCommitCallbacks();
        state.incoming().rejection().ifPresent(state::abort); // The application has caught it, and lacks that work.
        abortAndThrowIfDeadlockVictim(/* failure= */ null);
        callbacks.beforeCompletion();
        state.outgoing().abortIfInFlight();
        if (!context.isRollbackOnly()) {
            beforePrepare.run();
        }
        if (!context.isRollbackOnly() && context.idIfBegun().isPresent()) {
            prepareOwnBranches();
        }
        state.end();
    }

    /**
     * Aborts the transaction if it was chosen to break a deadlock. The exception does not depend on the service in
     * which the lock wait was cancelled, so that the application can retry on one exception type.
     */
    private void abortAndThrowIfDeadlockVictim(@Nullable Throwable failure) {
        if (state.isDeadlockVictim()) {
            String message = context.rollbackOnlyReason().orElseThrow().message();
            abortAsMarked();
            throw new DistributedDeadlockException(
                    message + ". The transaction has aborted and can be retried.", failure);
        }
    }

    /**
     * Reports a timeout if the deadline has caused the failure. At the deadline, the SDK rejects a branch's further
     * statements (rule P15), so the application would otherwise see a data access exception.
     */
    private void abortAndThrowIfEndedByDeadline(Throwable failure) {
        AbortReason reason = context.rollbackOnlyReason().orElse(null);
        if (reason != null
                && reason.code() == AbortReason.Code.TIMEOUT
                && NestedExceptionUtils.getRootCause(failure) instanceof BranchRefusedException) {
            abortAsMarked();
            throw new TransactionAbortedException(context.idIfBegun().orElse(null), reason, failure);
        }
    }

    /** A callback that throws aborts the transaction. */
    private void runBeforeCommitCallbacks() {
        if (callbacks.isEmpty() || context.isRollbackOnly()) {
            return;
        }
        try {
            callbacks.beforeCommit();
        } catch (RuntimeException | Error e) {
            abortAndThrowIfDeadlockVictim(e);
            abortBecauseOf(e);
            throw e;
        }
    }

    /** Aborts if the completion itself has failed before it could request a commit or an abort. */
    void abortUnlessCompleted(Throwable failure) {
        // A transaction that never began has an outcome without a request.
        boolean hasOutcome = status != TransactionSynchronization.STATUS_UNKNOWN;
        if (!outcomeRequested && !hasOutcome) {
            abortBecauseOf(failure);
        }
    }

    /** Runs the callbacks for the outcome. The transaction must no longer be bound to the thread. */
    void afterCompletion() {
        InitiatorLog.ended(context, status);
        callbacks.afterCompletion(status);
    }

    private void prepareOwnBranches() {
        try {
            state.workedLocally(local.prepare(context));
        } catch (RuntimeException e) {
            LOG.warn("Failed to prepare the initiator's own branch: transaction={}", context.idIfBegun(), e);
            state.setRollbackOnly(new AbortReason(
                    AbortReason.Code.VOTE_NO,
                    null,
                    "the initiator's own branch could not be prepared: " + FailureText.of(e)));
        }
    }

    /** Requests the commit. Returns only if the transaction has committed. */
    private void commit(TransactionId transaction) {
        Deadline until = context.deadline().plus(COMMIT_GRACE_PERIOD);
        InitiatorLog.requestingCommit(context);
        outcomeRequested = true;
        try {
            TransactionView committed =
                    observe("commit", () -> coordinators.commit(transaction, state.commitMembers(), until));
            checkBranches(transaction, committed);
            status = TransactionSynchronization.STATUS_COMMITTED;
        } catch (TransactionAbortedException e) {
            status = TransactionSynchronization.STATUS_ROLLED_BACK;
            local.rollBack(context);
            throw e.reason().code() == AbortReason.Code.DEADLOCK
                    ? new DistributedDeadlockException(String.valueOf(e.getMessage()), e)
                    : AbortExplanation.explain(e, context, coordinators);
        } catch (CoordinatorRefusedException e) {
            resolveRejectedCommit(transaction, e, until);
        }
    }

    /** Fails for a heuristic outcome, and tells this service's unfinished branches what the initiator was told. */
    private void checkBranches(TransactionId transaction, TransactionView committed) {
        MixedOutcomes.throwIfUnresolved(committed);
        for (BranchView branch : committed.branches()) {
            if ("PREPARED".equals(branch.state()) || "PRE_COMMITTED".equals(branch.state())) {
                local.expectCommit(transaction, branch.participant());
            }
        }
    }

    /**
     * Determines the outcome after a coordinator has rejected the commit request. The rejection does not prove that the
     * transaction has aborted: an earlier commit request may have succeeded although its response was lost. This method
     * therefore sends an abort request, whose response reveals the outcome. It returns only if the transaction has
     * committed with the branches that this initiator has listed.
     */
    private void resolveRejectedCommit(
            TransactionId transaction, CoordinatorRefusedException rejection, Deadline until) {
        Outcome outcome = abortAfterRejection(transaction, until);
        if (outcome == Outcome.ABORTED) {
            status = TransactionSynchronization.STATUS_ROLLED_BACK;
            local.rollBack(context);
            throw rejection;
        }
        boolean committedWithOtherBranches = rejection.type().orElse(null) == ProblemType.BRANCH_MISMATCH;
        if (committedWithOtherBranches) {
            throw MixedOutcomes.committedByAnotherClient(
                    transaction, state, rejection.problem().current());
        }
        lookUp(transaction).ifPresent(committed -> checkBranches(transaction, committed));
        status = TransactionSynchronization.STATUS_COMMITTED;
    }

    /**
     * Reads a committed transaction, because the response to the abort request does not list heuristic outcomes.
     * Returns empty if the read fails, which does not make the commit uncertain.
     */
    private Optional<TransactionView> lookUp(TransactionId transaction) {
        try {
            return Optional.of(coordinators.get(transaction, Deadline.in(LOOKUP_TIMEOUT)));
        } catch (RuntimeException e) {
            LOG.warn("Failed to check a committed transaction for heuristic outcomes: transaction={}", transaction, e);
            return Optional.empty();
        }
    }

    private Outcome abortAfterRejection(TransactionId transaction, Deadline until) {
        InitiatorLog.requestingAbort(context);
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

    /** Aborts for the reason that has made the transaction rollback-only. */
    private void abortAsMarked() {
        abort(AbortMessages.describe(context, initiator, null));
    }

    private void abortBecauseOf(Throwable failure) {
        abort(AbortMessages.describe(context, initiator, failure));
    }

    /** Aborts on a best-effort basis. Anything that cannot be reached aborts when the transaction times out. */
    private void abort(String message) {
        callbacks.beforeCompletion();
        try {
            local.rollBack(context);
        } catch (RuntimeException | Error e) {
            LOG.warn("Failed to roll back the initiator's own branch: transaction={}", context.idIfBegun(), e);
        }
        state.end();
        outcomeRequested = true;
        TransactionId transaction = context.idIfBegun().orElse(null);
        if (transaction != null) {
            Outcome outcome = requestAbort(transaction, message);
            if (outcome == Outcome.COMMITTED) {
                throw MixedOutcomes.committedByAnotherClient(transaction, state, /* decided= */ null);
            }
        }
        status = TransactionSynchronization.STATUS_ROLLED_BACK;
    }

    /** Returns the outcome, or null if the request has failed. */
    private @Nullable Outcome requestAbort(TransactionId transaction, String message) {
        InitiatorLog.requestingAbort(context);
        try {
            return observe(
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
            return null;
        }
    }
}
