package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.SagaKeyResolver.Admitted;
import io.assent.participant.internal.saga.SagaKeyResolver.AlreadyClosed;
import io.assent.participant.saga.SagaAlreadyClosedException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * One call of a saga with an idempotency key. {@link SagaKeyResolver} finds the saga, and the call's work then runs in
 * it as one <i>execution</i>. Earlier executions may have run in the same saga, or may still be running. This class
 * passes itself to a {@link SagaScope}, in order to replace the way in which the scope starts and ends its saga.
 *
 * <p>Nothing is replayed. The work simply runs again, and each finished step returns its stored result and its
 * {@linkplain StepReceipts receipt}. All executions mark their steps with the same token, which they derive from the
 * saga. They also close <i>strictly</i>: the coordinator demands a receipt for every step. A saga therefore closes only
 * if one execution has seen every step of all executions (rule S19). If the executions differ, the saga is cancelled,
 * and the next call starts a new one.
 *
 * <p>An instance is confined to the calling thread.
 */
final class KeyedSaga implements SagaLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(KeyedSaga.class);

    private final LraClient client;
    private final SagaDefinition definition;

    /**
     * Makes other calls with the key wait before they resume the saga. Null unless this call has begun an execution.
     */
    private SagaKeys.@Nullable Lease lease;

    /** Whether the saga may still be active, because the request to close or cancel it has an unknown outcome. */
    private boolean mayBeActive;

    /**
     * The key's saga, once it is known that another call has closed it. {@link #begin} finds that out before the work
     * runs, and {@link #end} if the saga has closed while the work was running.
     */
    private @Nullable SagaContext closedByAnother;

    /** How a call ends if another call has closed the key's saga. The other call's result is not stored. */
    enum IfAlreadyClosed {

        /** Throws {@link SagaAlreadyClosedException}, because the caller expects a result. */
        THROW,

        /** Succeeds, because the caller expects none. */
        RETURN_NULL
    }

    /**
     * Thrown by {@link #begin} so that the {@link SagaScope} does not run the work. {@link #runInScope} catches it, so
     * the application never sees it.
     */
    private static final class SkipWork extends RuntimeException {

        SkipWork() {
            super("The saga has already closed", null, true, false);
        }
    }

    KeyedSaga(SagaLifecycle sagas, SagaDefinition definition) {
        if (!(sagas instanceof LraClient own)) {
            throw new IllegalStateException("The saga \"" + definition.name() + "\" has an idempotency key, which"
                    + " needs a coordinator and the SDK's own Sagas bean. Remove assent.enabled=false and any"
                    + " replacement of that bean, and use @AssentTest in a test.");
        }
        this.client = own;
        this.definition = definition;
    }

    /**
     * Runs the work in the key's saga, and returns its result. If another call has closed that saga, before or during
     * this call, the operation has already succeeded. This call then ends as {@code ifClosed} says, even if its own
     * work has failed.
     */
    <T extends @Nullable Object, E extends Throwable> @Nullable T run(
            SagaScope.Work<T, E> work, Predicate<@Nullable Object> isError, IfAlreadyClosed ifClosed) throws E {
        T result;
        try {
            result = runInScope(work, isError);
        } finally {
            endLease();
        }
        if (closedByAnother == null) {
            return result;
        }
        if (ifClosed == IfAlreadyClosed.THROW) {
            throw new SagaAlreadyClosedException("The saga " + closedByAnother + " has already closed with this"
                    + " idempotency key, and its result is not available. Catch this exception and report success.");
        }
        return null;
    }

    /**
     * Runs the scope, which calls {@link #begin}, the work, and then {@link #closeChecked} or {@link #cancel}. If those
     * have set {@link #closedByAnother}, this method suppresses any exception, and its result has no meaning.
     */
    private <T extends @Nullable Object, E extends Throwable> @Nullable T runInScope(
            SagaScope.Work<T, E> work, Predicate<@Nullable Object> isError) throws E {
        try {
            return SagaScope.of(definition, SagaPropagation.NESTED).run(this, work, isError);
        } catch (Throwable failure) {
            if (closedByAnother == null || failure instanceof Error) {
                throw failure;
            }
            boolean workHasRun = lease != null; // Otherwise begin() has thrown SkipWork.
            if (workHasRun) {
                LOG.info("An execution has failed, but another has closed its saga: saga={}", closedByAnother, failure);
            }
            return null;
        }
    }

    private void endLease() {
        if (lease == null) {
            return;
        }
        if (mayBeActive) {
            lease.expireNow();
        } else {
            lease.stopRenewing();
        }
    }

    @Override
    public Sagas sagas() {
        return client;
    }

    /**
     * Finds or starts the key's saga, and begins an execution in it. The scope takes the arguments from the same
     * {@link #definition} that this object has.
     *
     * @throws SkipWork if another call has closed that saga
     */
    @Override
    public SagaContext begin(String name, @Nullable String key, Duration timeout) {
        rejectEnclosingSaga(name);
        LraClient.checkStart(name, timeout, /* parent= */ null);
        SagaKeys keys = client.keys();
        SagaKeyResolver resolver = new SagaKeyResolver(keys, client.requests(), definition);
        return switch (resolver.resolve()) {
            case Admitted admitted -> {
                SagaContext saga = admitted.row().saga();
                lease = keys.beginLease(admitted.row());
                client.observer().entered(saga);
                yield saga;
            }
            case AlreadyClosed closed -> {
                closedByAnother = closed.saga();
                client.observer().entered(closed.saga());
                throw new SkipWork();
            }
        };
    }

    private static void rejectEnclosingSaga(String name) {
        if (SagaContext.current() != null) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" has an idempotency key, but would be"
                    + " nested in the saga " + SagaContext.current() + ", which could cancel it after it has closed."
                    + " Give the key to the top-level saga. For independent work, use SagaContext.suspend().");
        }
    }

    @Override
    public String tokenOf(SagaContext saga) {
        return StepReceipts.sharedToken(saga);
    }

    @Override
    public void closeChecked(SagaContext saga) {
        end(saga, () -> client.closeWith(saga, () -> closeStrictly(saga)));
    }

    /** Closes the saga if this execution has seen all its steps. Otherwise cancels it, and throws. */
    private SagaStatus closeStrictly(SagaContext saga) {
        SagaWork work = SagaWork.of(saga);
        Map<String, String> receipts = work.receipts().asHeader();
        List<Doubt> doubts = work.doubts();
        Doubt certain = Doubt.firstCertain(doubts).orElse(null);
        if (certain != null) {
            throw client.cancelBecause(saga, certain);
        }
        return switch (client.requests().closeStrictly(saga, receipts)) {
            case LraRequests.Ended ended -> ended.status();
            case LraRequests.HiddenStep step ->
                throw client.cancelBecause(saga, step.participant().explainMissingReceiptWithKey(doubts));
            case LraRequests.SurplusStep step ->
                throw client.cancelBecause(saga, step.participant().explainSurplus());
            case LraRequests.Unchecked unchecked -> throw client.cancelBecause(saga, explain(unchecked));
        };
    }

    private static Doubt explain(LraRequests.Unchecked unchecked) {
        return Doubt.certainOf(
                "it has an idempotency key, and " + unchecked.reason() + " its steps",
                "Upgrade the coordinators, and let any proxy forward the route strict-close.");
    }

    @Override
    public void cancel(SagaContext saga, String cause, String text) {
        end(saga, () -> client.cancel(saga, cause, text));
    }

    /** Runs a request that closes or cancels the saga, and notes for {@link #run} how that has ended. */
    private void end(SagaContext saga, Runnable request) {
        try {
            request.run();
        } catch (SagaEndedException closed) {
            // The request tried to cancel the saga, but found it closed. That counts as a success only if the saga has
            // had another execution, which may have closed it. If this is the only execution, a participant has closed
            // the saga early, and the later steps are missing.
            boolean onlyExecution = lease != null && !lease.hasOtherExecutions();
            if (onlyExecution) {
                throw closed;
            }
            closedByAnother = saga;
        } catch (SagaOutcomeUnknownException e) {
            mayBeActive = true;
            throw e;
        }
    }
}
