package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.saga.SagaKeyResolver.Admitted;
import io.assent.participant.internal.saga.SagaKeyResolver.AlreadyClosed;
import io.assent.participant.internal.saga.SagaKeyResolver.AlreadyRejected;
import io.assent.participant.internal.saga.SagaKeyResolver.Resolution;
import io.assent.participant.internal.saga.SagaKeyResolver.Withdrawn;
import io.assent.participant.internal.saga.SagaKeyTable.Row;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.saga.SagaAlreadyClosedException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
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
 * <p>Before it closes the saga, or cancels it for a final exception, an execution stores its {@link SagaOutcome}. The
 * first outcome of a saga applies to all of its calls (rule S22).
 *
 * <p>An instance is confined to the calling thread.
 */
final class KeyedSaga implements SagaLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(KeyedSaga.class);

    private static final String NOT_FINAL =
            "Its exception is not final, because the saga had already ended or the database has failed."
                    + " A participant that rejects a step must not cancel the saga itself.";

    private final LraClient client;
    private final KeyedCall call;
    private final SagaKeys keys;
    private final String key;

    /** The saga in which this call's work runs, and its lease. Null unless this call has begun an execution. */
    private @Nullable Execution execution;

    /** The text of the work's result, if that is to be stored. */
    private @Nullable String resultText;

    /** Whether other calls should not wait for the lease, as when the saga may still be active after a failure. */
    private boolean givesUpLease;

    /** Whether the work has failed during a shutdown, and leaves its saga active as a crash would. */
    private boolean isLeftToOthers;

    /** Whether this call's own exception is the key's final outcome. */
    private boolean hasRejected;

    /** Whether the work has thrown a final exception, even one that could not be stored. */
    private boolean hasThrownFinal;

    /**
     * How another call has ended the operation, once that is known. {@link #begin} finds that out before the work runs,
     * and {@link #end} and {@link #storeOutcome} if it has happened while the work was running.
     */
    private @Nullable Resolution endedByAnother;

    private record Execution(SagaContext saga, SagaKeys.Lease lease) {}

    /**
     * Thrown by {@link #begin} so that the {@link SagaScope} does not run the work. {@link #run} catches it, so the
     * application never sees it.
     */
    private static final class SkipWork extends RuntimeException {

        SkipWork() {
            super("The call has already ended", null, true, false);
        }
    }

    KeyedSaga(SagaLifecycle sagas, KeyedCall call) {
        if (!(sagas instanceof LraClient own)) {
            throw new IllegalStateException(
                    "The saga \"" + call.definition().name() + "\" has an idempotency key, which"
                            + " needs a coordinator and the SDK's own Sagas bean. Remove assent.enabled=false and any"
                            + " replacement of that bean, and use @AssentTest in a test.");
        }
        this.client = own;
        this.call = call;
        this.keys = own.keys();
        String repeated = call.repeatedKey();
        this.key = repeated != null
                ? repeated
                : keys.hashOf(Objects.requireNonNull(call.definition().idempotencyKey()));
    }

    /**
     * Runs the work in the key's saga, and returns its result. If another call has ended the operation, before or
     * during this call, this call ends in the same way, even if its own work has failed.
     */
    @SuppressWarnings("unchecked") // Each exception is unchecked, or has a type that the work has thrown.
    <E extends Throwable> @Nullable Object run(
            SagaScope.Work<@Nullable Object, E> work, Predicate<@Nullable Object> isError) throws E {
        Object result = null;
        try {
            result = SagaScope.of(call.definition(), SagaPropagation.NESTED)
                    .<@Nullable Object, Throwable>run(this, () -> execute(work, isError), isError);
        } catch (Throwable failure) {
            if (endedByAnother == null || failure instanceof Error) {
                throw (E) afterFailure(failure);
            }
            if (execution != null) {
                LOG.info("An execution has failed, but another has ended its saga: saga={}", execution.saga(), failure);
            }
        } finally {
            endLease();
        }
        return switch (endedByAnother) {
            case AlreadyClosed(Row row) -> resultOfAnother(row);
            case AlreadyRejected(Row row, RejectedOutcome rejection) -> {
                finishQuietly(row.isWaiting(), row.saga());
                throw (E) call.finalExceptions().recreate(rejection);
            }
            case Withdrawn _ -> throw new SagaEndedException("The call has ended, and is not repeated.");
            case null, default -> ownResult(result, isError);
        };
    }

    private @Nullable Object execute(SagaScope.Work<@Nullable Object, ?> work, Predicate<@Nullable Object> isError)
            throws Throwable {
        Object result;
        try {
            result = work.run();
        } catch (Throwable failure) {
            isLeftToOthers = keys.isStopping() && (isWaiting() || ShutdownWatch.mayHaveCaused(failure));
            if (!isLeftToOthers && call.finalExceptions().include(failure.getClass())) {
                reject(failure);
            }
            throw failure;
        }
        ResultCodec codec = call.result();
        if (codec != null && !isError.test(result)) {
            resultText = codec.write(result);
        }
        return result;
    }

    /**
     * Stores a final exception, unless the saga has ended. A step that comes too late for its saga fails with status
     * 409, which the application can mistake for a rejection.
     */
    private void reject(Throwable failure) {
        SagaContext saga = Objects.requireNonNull(execution).saga();
        hasThrownFinal = true;
        try {
            hasRejected = client.requests().statusOfKey(saga).equals(Optional.of(SagaStatus.ACTIVE))
                    && keys.table().storeOutcome(key, saga, RejectedOutcome.of(failure));
        } catch (RuntimeException e) {
            LOG.warn("Failed to store a final exception, so the call is reported as in progress: saga={}", saga, e);
        }
    }

    /** Returns the exception for the caller. If the service will repeat the call, that must not suggest a failure. */
    private Throwable afterFailure(Throwable failure) {
        if (execution == null) {
            return failure;
        }
        SagaContext saga = execution.saga();
        if (hasRejected) {
            finishQuietly(isWaiting() && !givesUpLease, saga);
            return failure;
        }
        givesUpLease |= isWaiting(); // A call without a live lease is listed as waiting.
        if (call.arguments() == null) {
            return !hasThrownFinal || call.isRepeatedByService()
                    ? failure
                    : new SagaInProgressException(
                            "The saga \"" + call.definition().name() + "\" (" + saga
                                    + ") has failed. Retry with the same key. " + NOT_FINAL,
                            failure);
        }
        try {
            Interrupts.postponed(() -> {
                keys.postpone(key, failure);
                return failure; // The result is unused.
            });
        } catch (RuntimeException e) {
            LOG.warn("Failed to schedule a saga, which is resumed when its lease has expired: saga={}", saga, e);
        }
        return failure instanceof Error
                ? failure
                : new SagaInProgressException(
                        "An attempt of the saga \"" + call.definition().name() + "\" (" + saga + ") has failed, and the"
                                + " service will repeat it by itself. Report the call as accepted. "
                                + (hasThrownFinal
                                        ? NOT_FINAL
                                        : "If the cause is a permanent rejection, list that exception in finalFor."),
                        failure);
    }

    private boolean isWaiting() {
        return call.arguments() != null || call.isRepeatedByService();
    }

    private @Nullable Object ownResult(@Nullable Object result, Predicate<@Nullable Object> isError) {
        SagaContext saga = Objects.requireNonNull(execution).saga();
        if (isWaiting() && isError.test(result)) {
            // The caller must not receive an error while the service could still repeat the call.
            String problem = "The saga " + saga + " has responded with an error, but the service may repeat it.";
            try {
                if (!keys.waitingCalls().finishDurably(key, saga)) {
                    throw new SagaInProgressException(problem, null);
                }
            } catch (DataAccessException e) {
                throw new SagaInProgressException(problem, e);
            }
            LOG.info("A saga has responded with an error, so its call is not repeated: saga={}", saga);
        } else {
            finishQuietly(isWaiting(), saga);
        }
        return result;
    }

    private @Nullable Object resultOfAnother(Row row) {
        finishQuietly(row.isWaiting(), row.saga());
        ResultCodec codec = call.result();
        if (!call.expectsResult()) {
            return null;
        }
        if (codec != null && row.outcome() instanceof ReturnedOutcome(var _, String text) && text != null) {
            return codec.read(text);
        }
        throw new SagaAlreadyClosedException("The saga " + row.saga() + " has already closed with this idempotency"
                + " key, and its result is not stored. Catch this exception and report success.");
    }

    /** Ends a waiting call whose outcome is stored. After a failure, the service's next attempt finds that outcome. */
    private void finishQuietly(boolean isWaiting, SagaContext saga) {
        try {
            if (isWaiting) {
                keys.waitingCalls().finish(key, saga);
            }
        } catch (RuntimeException e) {
            LOG.warn("Failed to mark a saga's call as ended, which the service repeats later: saga={}", saga, e);
        }
    }

    private void endLease() {
        if (execution != null && givesUpLease) {
            execution.lease().expireNow();
        } else if (execution != null) {
            execution.lease().stopRenewing();
        }
    }

    @Override
    public Sagas sagas() {
        return client;
    }

    /**
     * Finds or starts the key's saga, and begins an execution in it. The scope takes the arguments from the same
     * definition that this object has.
     *
     * @throws SkipWork if another call has ended the operation
     */
    @Override
    public SagaContext begin(String name, @Nullable String businessKey, Duration timeout) {
        rejectEnclosingSaga(name);
        LraClient.checkStart(name, timeout, /* parent= */ null);
        Resolution resolution = new SagaKeyResolver(keys, client.requests(), call, key).resolve();
        if (resolution instanceof Admitted(SagaContext saga)) {
            execution = new Execution(saga, keys.beginLease(key, saga));
            client.observer().entered(saga);
            return saga;
        }
        switch (resolution) {
            case AlreadyClosed closed -> client.observer().entered(closed.row().saga());
            case AlreadyRejected rejected ->
                client.observer().entered(rejected.row().saga());
            default -> {}
        }
        endedByAnother = resolution;
        throw new SkipWork();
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
        Row adopted = storeOutcome(saga, work).orElse(null);
        SagaStatus status = switch (client.requests().closeStrictly(saga, receipts)) {
            case LraRequests.Ended ended -> ended.status();
            case LraRequests.HiddenStep step ->
                throw client.cancelBecause(saga, step.participant().explainMissingReceiptWithKey(doubts));
            case LraRequests.SurplusStep step ->
                throw client.cancelBecause(saga, step.participant().explainSurplus());
            case LraRequests.Unchecked unchecked -> throw client.cancelBecause(saga, explain(unchecked));
        };
        if (adopted != null && status.isClosed()) {
            endedByAnother = new AlreadyClosed(adopted);
        }
        return status;
    }

    /**
     * Stores that the work has returned. If that conflicts with the outcome of another execution, cancels the saga and
     * throws.
     *
     * @return the row, if it has another execution's result that this call must return too
     */
    private Optional<Row> storeOutcome(SagaContext saga, SagaWork work) {
        String steps = resultText == null
                ? ""
                : SagaKeys.hash(String.join(" ", new TreeSet<>(work.receipts().all())));
        Row row;
        try {
            boolean isFirst = keys.table().storeOutcome(key, saga, new ReturnedOutcome(steps, resultText));
            row = isFirst ? null : findRow(saga).orElse(null);
        } catch (RuntimeException e) {
            LraClient.cancelQuietly(() -> cancel(saga, "exception", FailureText.of(e)), saga, e);
            throw e;
        }
        return switch (row == null ? null : row.outcome()) {
            case ReturnedOutcome first
            when first.result() != null && !first.steps().equals(steps) ->
                throw client.cancelBecause(
                        saga,
                        Doubt.certainOf(
                                "an earlier execution has stored its result after other steps",
                                "Repeat the call, which then runs in a new saga."));
            case ReturnedOutcome first -> first.result() == null ? Optional.empty() : Optional.ofNullable(row);
            case RejectedOutcome rejection -> {
                client.cancel(saga, "exception", "An execution has failed with a final exception");
                endedByAnother = new AlreadyRejected(Objects.requireNonNull(row), rejection);
                throw new SkipWork();
            }
            case null -> Optional.empty(); // Unless this execution was first, the saga is cancelled or its key freed.
        };
    }

    private Optional<Row> findRow(SagaContext saga) {
        return keys.table().find(key).filter(row -> row.saga().id().equals(saga.id()));
    }

    private static Doubt explain(LraRequests.Unchecked unchecked) {
        return Doubt.certainOf(
                "it has an idempotency key, and " + unchecked.reason() + " its steps",
                "Upgrade the coordinators, and let any proxy forward the route strict-close.");
    }

    /** Cancels the saga, unless the shutdown may have caused the failure. Another instance can then resume it. */
    @Override
    public void cancel(SagaContext saga, String cause, String text) {
        if (isLeftToOthers) {
            givesUpLease = true;
            LOG.info("The application is stopping, and leaves a saga to be resumed: saga={}", saga);
        } else {
            end(saga, () -> client.cancel(saga, cause, text));
        }
    }

    /** Runs a request that closes or cancels the saga, and notes for {@link #run} how that has ended. */
    private void end(SagaContext saga, Runnable request) {
        try {
            request.run();
        } catch (SagaEndedException closed) {
            // The request tried to cancel the saga, but found it closed. That counts as a success only if another
            // execution has returned. Otherwise a participant has closed the saga early, and later steps are missing.
            Row row = findRow(saga).filter(Row::mayHaveReturned).orElse(null);
            if (row == null) {
                givesUpLease = true; // Lets a repeated call fail without waiting for the lease.
                throw closed;
            }
            endedByAnother = new AlreadyClosed(row);
        } catch (SagaOutcomeUnknownException e) {
            givesUpLease = true;
            throw e;
        }
    }
}
