package io.assent.participant.initiator;

import io.assent.participant.ContextState;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Begins or joins a transaction at the coordinators, and runs work in it. */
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
            if (settings.propagation() != Propagation.REQUIRES_NEW) {
                WriteWatch.report("begins its own transaction");
            }
            TransactionContext.Scope admitted = local.admitInitiator(settings.timeout());
            try (admitted) {
                TransactionContext.Scope suspended = ThreadTransaction.suspendIfEnded()::run;
                try (suspended) {
                    return initiate(settings, key, work);
                }
            }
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
        return join(existing, settings, work);
    }

    private <T extends @Nullable Object> T join(
            TransactionContext context, TransactionSettings settings, DistributedTransactions.Work<T> work)
            throws Throwable {
        TransactionContext.Scope entered = local.join(context);
        TransactionContext.Scope joined = ContextState.of(context).join();
        try {
            return work.run(context);
        } catch (Throwable failure) {
            if (settings.rollbackOn().test(failure)) {
                AbortReason reason =
                        new AbortReason(AbortReason.Code.INITIATOR, null, settings.name() + " failed: " + failure);
                if (!ContextState.of(context).incoming().deferAbort(reason)) {
                    ContextState.of(context).setRollbackOnly(reason);
                }
            }
            throw failure;
        } finally {
            joined.close();
            entered.close();
        }
    }

    private <T extends @Nullable Object> T initiate(
            TransactionSettings settings, @Nullable IdempotencyKey key, DistributedTransactions.Work<T> work)
            throws Throwable {
        rejectInsideLocalTransaction(settings);
        // A keyed transaction begins before the work, and its timeout does not include the wait for a duplicate.
        TransactionId keyed = key == null ? null : begin(settings, key);
        TransactionContext context = ContextState.initiated(
                settings.protocol(),
                settings.timeout(),
                settings.repeatableCalls(),
                () -> keyed != null ? keyed : begin(settings, null));
        if (keyed != null) {
            TransactionId unused = context.id();
        }
        Observation observation = Observation.createNotStarted("assent.transaction", observations)
                .contextualName("transaction " + settings.name())
                .lowCardinalityKeyValue("protocol", settings.protocol().name().toLowerCase(Locale.ROOT));
        return observation.observeChecked(() -> {
            try {
                return runAndComplete(context, settings, work);
            } finally {
                context.idIfBegun()
                        .ifPresent(id -> observation.highCardinalityKeyValue("assent.transaction.id", id.toString()));
            }
        });
    }

    private <T extends @Nullable Object> T runAndComplete(
            TransactionContext context, TransactionSettings settings, DistributedTransactions.Work<T> work)
            throws Throwable {
        TransactionCompletion completion =
                new TransactionCompletion(coordinators, local, observations, context, initiator);
        TransactionContext.Scope bound = context.bind();
        try {
            T result;
            try {
                result = runInLocalScope(context, work);
            } catch (Throwable failure) {
                completion.complete(settings.rollbackOn(), failure);
                throw failure;
            }
            completion.complete();
            return result;
        } catch (Throwable failure) {
            completion.abortUnlessRequested(failure);
            throw failure;
        } finally {
            ContextState.of(context).end();
            bound.close();
            completion.afterCompletion();
        }
    }

    private <T extends @Nullable Object> T runInLocalScope(
            TransactionContext context, DistributedTransactions.Work<T> work) throws Throwable {
        TransactionContext.Scope entered = local.enter(context);
        try {
            return work.run(context);
        } finally {
            entered.close(); // Its failure must replace an exception that would let the transaction commit.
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

    private TransactionId begin(TransactionSettings settings, @Nullable IdempotencyKey key) {
        Map<String, @Nullable String> labels =
                settings.labels().isEmpty() ? null : new HashMap<String, @Nullable String>(settings.labels());
        BeginRequest request = new BeginRequest(
                settings.protocol().name(), settings.timeout().toString(), settings.name(), initiator, labels);
        return key == null
                ? coordinators.begin(request, Deadline.in(settings.timeout()))
                : new KeyedTransactions(coordinators).begin(request, key, settings.timeout());
    }
}
