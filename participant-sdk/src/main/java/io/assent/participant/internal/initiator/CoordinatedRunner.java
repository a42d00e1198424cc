package io.assent.participant.internal.initiator;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the work of {@link DistributedTransactions} in a transaction at the coordinators. It joins the thread's
 * transaction, or initiates a new one and lets {@link TransactionCompletion} end it.
 *
 * <p>A new transaction passes through nested steps, from the outside in:
 *
 * <ol>
 *   <li>{@link #initiateOutermost} waits until the service admits another initiating thread. A thread that is already
 *       in a distributed transaction skips this step.
 *   <li>{@link #initiate} checks any idempotency key, and creates the context.
 *   <li>{@link #runObserved} creates the observation.
 *   <li>{@link #runBound} binds the context to the thread.
 *   <li>{@link #runAndComplete} commits or aborts after the work.
 *   <li>{@link #runInLocalScope} sets up the thread for the service's own branches, and runs the work.
 * </ol>
 *
 * @param local the service's own branches
 * @param initiator the name of the service, or null
 */
record CoordinatedRunner(
        CoordinatorClient coordinators,
        LocalBranches local,
        @Nullable String initiator,
        ObservationRegistry observations)
        implements TransactionRunner {

    private static final int MAX_INITIATOR_LENGTH = 64;

    CoordinatedRunner {
        if (initiator != null && initiator.length() > MAX_INITIATOR_LENGTH) {
            initiator = initiator.substring(0, MAX_INITIATOR_LENGTH);
        }
    }

    @Override
    public <T extends @Nullable Object> T run(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable {
        TransactionContext existing = TransactionContext.current();
        if (existing == null) {
            return initiateOutermost(settings, key, work);
        }
        if (settings.propagation() == Propagation.REQUIRES_NEW) {
            return initiate(settings, key, work);
        }
        if (key != null) {
            throw new IllegalTransactionStateException(settings.name() + " has an idempotency key but would join an"
                    + " existing transaction, where the key has no effect. Give the key to the method that begins the"
                    + " transaction."
                    + existing.idIfBegun()
                            .map(id -> " (transaction " + id + ")")
                            .orElse(""));
        }
        InitiatorLog.joined(settings, existing);
        return join(existing, settings, work);
    }

    private <T extends @Nullable Object> T initiateOutermost(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable {
        if (settings.propagation() != Propagation.REQUIRES_NEW) {
            // A caller may have a transaction or saga that it has not propagated. The new transaction would survive
            // that caller's abort, so this report lets the SDK log a warning.
            WriteWatch.report("begins its own transaction");
        }
        // Initiators must leave some request threads free for the requests that complete their transactions.
        TransactionContext.Scope admitted = local.admitInitiator(settings.timeout());
        try (admitted) {
            // In an after-commit callback, Spring's finished transaction is still bound, and must not be joined.
            Runnable resume = ThreadTransaction.suspendIfEnded();
            TransactionContext.Scope suspended = resume::run;
            try (suspended) {
                return initiate(settings, key, work);
            }
        }
    }

    /**
     * Runs the work in the thread's transaction. As in Spring, a failure does not end that transaction, but can mark it
     * rollback-only.
     */
    private <T extends @Nullable Object> T join(
            TransactionContext context, TransactionSettings settings, DistributedTransactions.Work<T> work)
            throws Throwable {
        TransactionContext.Scope inOwnBranches = local.join(context);
        TransactionContext.Scope asInnerMethod = ContextState.of(context).join();
        try {
            return work.run(context);
        } catch (Throwable failure) {
            if (settings.rollbackOn().test(failure)) {
                markFailed(ContextState.of(context), settings.name() + " failed: " + FailureText.of(failure));
            }
            throw failure;
        } finally {
            asInnerMethod.close();
            inOwnBranches.close();
        }
    }

    /**
     * Marks the transaction rollback-only. An optional call postpones the mark as long as it can still respond with an
     * error, because the call's work may yet be undone without an abort.
     */
    private static void markFailed(ContextState state, String message) {
        AbortReason reason = new AbortReason(AbortReason.Code.INITIATOR, null, message);
        boolean postponed = state.incoming().deferAbort(reason);
        if (!postponed) {
            state.setRollbackOnly(reason);
        }
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // A stored result is read as the type that the work declares.
    private <T extends @Nullable Object> T initiate(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable {
        rejectInsideLocalTransaction(settings);
        if (key == null) {
            return runObserved(contextThatBeginsOnFirstUse(settings), settings, work, () -> {});
        }
        // The transaction begins before the work, because the work must not run if the key has already committed.
        KeyedTransaction keyed =
                new KeyedTransaction(coordinators, local, beginRequest(settings), key, settings.timeout());
        return switch (keyed.begin()) {
            case KeyedTransaction.Committed earlier -> (T) keyed.resultOf(earlier);
            case KeyedTransaction.Begun(TransactionId id) -> {
                TransactionContext context = contextOf(id, settings);
                yield runObserved(
                        context, settings, in -> keyed.returned(work.run(in)), () -> keyed.beforePrepare(context));
            }
        };
    }

    /**
     * Runs the work and completes its transaction, within an observation.
     *
     * @param beforePrepare runs after all of the application's work, unless the transaction is rollback-only
     */
    private <T extends @Nullable Object> T runObserved(
            TransactionContext context,
            TransactionSettings settings,
            DistributedTransactions.Work<T> work,
            Runnable beforePrepare)
            throws Throwable {
        TransactionCompletion completion =
                new TransactionCompletion(coordinators, local, observations, context, initiator, beforePrepare);
        Observation observation = Observation.createNotStarted("assent.transaction", observations)
                .contextualName("transaction " + settings.name())
                .lowCardinalityKeyValue("protocol", settings.protocol().name().toLowerCase(Locale.ROOT));
        return observation.observeChecked(() -> {
            try {
                return runBound(context, settings, work, completion);
            } finally {
                context.idIfBegun()
                        .ifPresent(id -> observation.highCardinalityKeyValue("assent.transaction.id", id.toString()));
            }
        });
    }

    private TransactionContext contextThatBeginsOnFirstUse(TransactionSettings settings) {
        return newContext(settings, () -> {
            TransactionId id = coordinators.begin(beginRequest(settings), Deadline.in(settings.timeout()));
            InitiatorLog.began(settings, id);
            return id;
        });
    }

    private static TransactionContext contextOf(TransactionId id, TransactionSettings settings) {
        InitiatorLog.began(settings, id);
        TransactionContext context = newContext(settings, () -> id);
        // The first call of id() starts the timeout, which thus excludes any wait for a transaction with the same key.
        TransactionId _ = context.id();
        return context;
    }

    private static TransactionContext newContext(TransactionSettings settings, Supplier<TransactionId> begin) {
        return ContextState.initiated(settings.protocol(), settings.timeout(), settings.repeatableCalls(), begin);
    }

    /** Binds the transaction to this thread until it has ended, and then runs the callbacks for its outcome. */
    private <T extends @Nullable Object> T runBound(
            TransactionContext context,
            TransactionSettings settings,
            DistributedTransactions.Work<T> work,
            TransactionCompletion completion)
            throws Throwable {
        TransactionContext.Scope bound = context.bind();
        try {
            return runAndComplete(context, settings, work, completion);
        } catch (Throwable failure) {
            // The completion itself may have failed, which would leave the branches open until the deadline.
            completion.abortUnlessCompleted(failure);
            throw failure;
        } finally {
            ContextState.of(context).end();
            bound.close();
            completion.afterCompletion();
        }
    }

    /** Runs the work, and then commits or aborts. */
    private <T extends @Nullable Object> T runAndComplete(
            TransactionContext context,
            TransactionSettings settings,
            DistributedTransactions.Work<T> work,
            TransactionCompletion completion)
            throws Throwable {
        T result;
        try {
            result = runInLocalScope(context, work);
        } catch (Throwable failure) {
            completion.completeAfterException(failure, settings.rollbackOn());
            throw failure;
        }
        completion.commitUnlessRollbackOnly();
        return result;
    }

    private <T extends @Nullable Object> T runInLocalScope(
            TransactionContext context, DistributedTransactions.Work<T> work) throws Throwable {
        TransactionContext.Scope entered = local.enter(context);
        try {
            return work.run(context);
        } finally {
            // A failure to close must replace the work's exception. Try-with-resources would only suppress that
            // failure, and the rollback rules for the work's exception could then let the transaction commit.
            entered.close();
        }
    }

    private static void rejectInsideLocalTransaction(TransactionSettings settings) {
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("The distributed transaction " + settings.name()
                    + " would begin inside a local transaction, whose changes would commit independently."
                    + " Add @DistributedTransactional to the outermost @Transactional method."
                    + ThreadTransaction.RULE_HINT);
        }
    }

    private BeginRequest beginRequest(TransactionSettings settings) {
        Map<String, @Nullable String> labels =
                settings.labels().isEmpty() ? null : new HashMap<String, @Nullable String>(settings.labels());
        return new BeginRequest(
                settings.protocol().name(), settings.timeout().toString(), settings.name(), initiator, labels);
    }
}
