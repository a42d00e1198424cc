package io.assent.participant.internal.saga;

import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.participant.internal.context.CurrentCall;
import io.assent.participant.internal.context.ThreadBinding;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.saga.Doubt.Subject;
import io.assent.participant.internal.saga.LraRequests.CloseResult;
import io.assent.participant.internal.saga.TrackedCall.Success;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * The SDK's {@link Sagas} bean, which starts and ends sagas for the application. {@link LraRequests} sends the
 * requests, which follow the MicroProfile LRA protocol.
 *
 * <p>This class closes a saga only if the application has seen the result of every step, and otherwise cancels it. Two
 * kinds of evidence reveal a <i>hidden step</i>, whose result the application has not seen. A {@link Doubt} records a
 * call whose effect may differ from its result, as after a timeout. A {@linkplain StepReceipts receipt} returns with
 * the result of each step, so that a coordinator can detect a missing one. The package comment explains both.
 */
public final class LraClient implements Sagas, SagaLifecycle {

    /** The cause that operators see if a doubt has cancelled a saga. */
    private static final String HIDDEN_STEP = "hidden-step";

    private static final int MAX_NAME_LENGTH = 128;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(365);
    private static final Logger LOG = LoggerFactory.getLogger(LraClient.class);

    private final LraRequests requests;
    private final SagaObserver observer;
    private final RequestSessions sessions;
    private final Supplier<SagaKeys> keys;

    /**
     * Creates the client of an application.
     *
     * @param keys supplies the {@link SagaKeys} lazily. It is not called until a saga has an idempotency key
     */
    public LraClient(TextRequests requests, SagaObserver observer, RequestSessions sessions, Supplier<SagaKeys> keys) {
        this.requests = new LraRequests(requests);
        this.observer = observer;
        this.sessions = sessions;
        this.keys = keys;
    }

    LraRequests requests() {
        return requests;
    }

    SagaObserver observer() {
        return observer;
    }

    RequestSessions sessions() {
        return sessions;
    }

    SagaKeys keys() {
        return keys.get();
    }

    /**
     * Checks the settings of a new saga.
     *
     * @throws IllegalArgumentException if one is out of range
     */
    static void checkSettings(String name, Duration timeout) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("The name of a saga must have 1 to " + MAX_NAME_LENGTH + " characters.");
        }
        if (timeout.compareTo(MIN_TIMEOUT) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException(
                    "The timeout of a saga must be between 100ms and 365d, but is " + timeout + ".");
        }
    }

    @Override
    public String start(String name, Duration timeout) {
        return start(name, "", timeout);
    }

    @Override
    public String start(String name, String key, Duration timeout) {
        SagaContext parent = SagaContext.current();
        checkStart(name, timeout, parent);
        SagaContext saga = requests.start(name, key, timeout, parent);
        observer.entered(saga);
        return saga.url();
    }

    /** Checks that the current thread may start or resume a saga. */
    static void checkStart(String name, Duration timeout, @Nullable SagaContext parent) {
        checkSettings(name, timeout);
        if (parent != null) {
            SagaTask.requireNotAbandoned(parent);
            return;
        }
        rejectUnpropagatedRequest(name);
        if (!ThreadBinding.SAGA.isSuspended()) {
            // BoundaryFilter warns about this independent saga if the request's caller has an unsent transaction.
            WriteWatch.report("starts its own saga");
        }
    }

    @Override
    public Sagas sagas() {
        return this;
    }

    /**
     * Returns whether this thread serves a request from a service that runs a saga, but has not propagated that saga
     * with the request. The thread's work would then survive the cancellation of that saga.
     */
    static boolean hasCallerWithUnsentSaga() {
        return !ThreadBinding.SAGA.isSuspended()
                && SagaCall.UNPROPAGATED.equals(CurrentCall.findHeader(SagaCall.HEADER));
    }

    private static void rejectUnpropagatedRequest(String name) {
        if (hasCallerWithUnsentSaga()) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" cannot start, because the calling"
                    + " service has a saga that it did not send, and this one would survive its cancellation. List this"
                    + " host in the caller's assent.propagation.hosts. For independent work, make the call within"
                    + " SagaContext.suspend().");
        }
    }

    @Override
    public <T extends @Nullable Object> T execute(SagaDefinition definition, Supplier<T> work) {
        return execute(KeyedCall.of(definition, /* expectsResult= */ true, null), work);
    }

    @Override
    public <T extends @Nullable Object> T executeAndStore(
            SagaDefinition definition, Class<T> resultType, Supplier<T> work) {
        ResultCodec result = ResultCodec.ofCall(resultType, definition.name());
        return execute(KeyedCall.of(definition, /* expectsResult= */ true, result), work);
    }

    @Override
    public void executeWithoutResult(SagaDefinition definition, Runnable work) {
        Supplier<@Nullable Void> action = () -> {
            work.run();
            return null;
        };
        this.<@Nullable Void>execute(KeyedCall.of(definition, /* expectsResult= */ false, null), action);
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // The result is the work's own, or is read as its declared type.
    private <T extends @Nullable Object> T execute(KeyedCall call, Supplier<T> work) {
        if (call.definition().idempotencyKey() == null) {
            return SagaScope.of(call.definition(), SagaPropagation.NESTED)
                    .<T, RuntimeException>run(this, work::get, SagaScope.failsOnlyByThrowing());
        }
        return (T) new KeyedSaga(this, call).<RuntimeException>run(work::get, SagaScope.failsOnlyByThrowing());
    }

    @Override
    public <T extends @Nullable Object> T attempt(Supplier<T> work) {
        // The nested saga gets the longest possible timeout, so that only its parent's timeout limits it.
        return new SagaScope("Sagas.attempt", null, MAX_TIMEOUT, SagaPropagation.MANDATORY)
                .<T, RuntimeException>run(this, work::get, SagaScope.failsOnlyByThrowing());
    }

    @Override
    public <T extends @Nullable Object> T call(String saga, Supplier<T> work) {
        SagaContext context = SagaContext.of(saga);
        SagaContext current = SagaContext.current();
        if (current != null && current.id().equals(context.id())) {
            return work.get(); // The enclosing method or request accounts for this work.
        }
        SagaWork sagaWork = SagaWork.beginInitiator(context, null, StepReceipts.newToken());
        T result;
        SagaContext.Scope bound = context.bind();
        try (bound) {
            result = work.get();
        }
        Optional<Doubt> doubt = findDoubt(context, sagaWork);
        if (doubt.isPresent()) {
            throw cancelBecause(context, doubt.get());
        }
        return result;
    }

    /**
     * Returns the reason to cancel a saga after a {@link #call}, if there is one.
     *
     * <p>If the work has no doubts, a coordinator checks its receipts. If it has any, even one that is not {@linkplain
     * Doubt#certain certain}, the saga must be cancelled. It would otherwise stay open, and a request that has timed
     * out could add a step after the check.
     */
    private Optional<Doubt> findDoubt(SagaContext saga, SagaWork work) {
        Map<String, String> receipts = work.receipts().asHeader();
        List<Doubt> doubts = work.doubts();
        if (doubts.isEmpty()) {
            return requests.findHiddenStep(saga, receipts).map(step -> step.explainMissingReceipt(List.of()));
        }
        Doubt first = doubts.getFirst();
        return Optional.of(first.certain() ? first : first.asUnverifiable("its step could still join the open saga"));
    }

    /** Closes a saga without presenting receipts, because each {@link #call} has presented its own. */
    @Override
    public void close(String saga) {
        SagaContext context = SagaContext.of(saga);
        closeOrThrow(context, List.of(), () -> requests.closeWithoutReceipts(context));
    }

    @Override
    public void closeChecked(SagaContext saga) {
        SagaWork work = SagaWork.of(saga);
        Map<String, String> receipts = work.receipts().asHeader();
        List<Doubt> doubts = work.doubts();
        Doubt certain = Doubt.firstCertain(doubts).orElse(null);
        if (certain != null) {
            SagaCancelledException failure = certain.toException(saga);
            cancelQuietly(() -> cancel(saga, HIDDEN_STEP, certain.cause()), saga, failure);
            throw failure;
        }
        if (doubts.isEmpty()) {
            closeOrThrow(saga, doubts, () -> requests.close(saga, receipts));
        } else {
            // A call in doubt may have reached any participant, even one that returns no receipts. A strict close
            // checks all participants, not only this initiator's steps (rule S15).
            closeOrThrow(saga, doubts, () -> requests.closeStrictly(saga, receipts));
        }
    }

    /**
     * Sends a close request. If a coordinator leaves the saga open because of its receipts, cancels the saga and throws.
     * The cancellation re-enters {@link #end}, whose outer call then ends with that exception.
     */
    private void closeOrThrow(SagaContext saga, List<Doubt> doubts, Supplier<CloseResult> request) {
        closeWith(saga, () -> cancelUnlessEnded(saga, request.get(), doubts));
    }

    /** Runs a request that closes the saga and returns its status. Throws if the saga is cancelled. */
    void closeWith(SagaContext saga, Supplier<SagaStatus> request) {
        SagaStatus status = end(saga, "close", request);
        if (status.isCancelled()) {
            throw new SagaCancelledException("The saga " + saga + " was cancelled before it could close, and its"
                    + " status is " + status + ". The console shows the reason. If that is its timeout, raise it.");
        }
        logIfFailed(saga, status);
    }

    /** Returns the status of a saga that has ended. If the close request has left it open, cancels it and throws. */
    private SagaStatus cancelUnlessEnded(SagaContext saga, CloseResult result, List<Doubt> doubts) {
        return switch (result) {
            case LraRequests.Ended ended -> ended.status();
            case LraRequests.HiddenStep step ->
                throw cancelBecause(saga, step.participant().explainMissingReceipt(doubts));
            case LraRequests.SurplusStep step ->
                throw cancelBecause(saga, step.participant().explainSurplus());
            // Only a strict close has this result, and only a saga with a doubt is closed strictly.
            case LraRequests.Unchecked unchecked -> cancelUnchecked(saga, doubts.getFirst(), unchecked.reason());
        };
    }

    /**
     * Cancels a saga after a strict close that no coordinator has checked, and throws.
     *
     * <p>This method returns only if the cancellation finds the saga closed. An earlier attempt of the close request
     * has then reached a coordinator that supports the check.
     *
     * @param reason the start of a clause, such as "the coordinator is too old to check"
     */
    private SagaStatus cancelUnchecked(SagaContext saga, Doubt doubt, String reason) {
        SagaCancelledException cancelled;
        try {
            cancelled = cancelBecause(saga, doubt.asUnverifiable(reason + " whether it has reached a step"));
        } catch (SagaEndedException closed) {
            return SagaStatus.CLOSING;
        }
        throw cancelled;
    }

    @Override
    public void cancel(String saga) {
        cancel(SagaContext.of(saga), "requested", "");
    }

    @Override
    public void cancel(SagaContext saga, String cause, String text) {
        SagaStatus status = end(saga, "cancel", () -> requests.cancel(saga, cause, text));
        if (status.isClosed()) {
            throw new SagaEndedException(
                    "The saga " + saga + " cannot be cancelled, because it has closed. Its steps stay in effect.");
        }
        logIfFailed(saga, status);
    }

    /** Cancels the saga, and returns the exception for the application. */
    SagaCancelledException cancelBecause(SagaContext saga, Doubt doubt) {
        cancel(saga, HIDDEN_STEP, doubt.cause());
        return doubt.toException(saga);
    }

    /**
     * Cancels a saga after a failure, even on an interrupted thread. An exception from the cancellation is logged, and
     * added to {@code failure} as a suppressed exception.
     */
    static void cancelQuietly(Runnable cancellation, SagaContext saga, Throwable failure) {
        Interrupts.postponed(() -> {
            try {
                cancellation.run();
            } catch (RuntimeException e) {
                LOG.warn(
                        "Failed to cancel a saga. If it is still active, its timeout will cancel it: saga={}", saga, e);
                failure.addSuppressed(e);
            }
            return failure; // The result is unused.
        });
    }

    @Override
    public boolean awaitCompensations(SagaContext saga) {
        // An interrupt may be the reason why the work has failed.
        return Interrupts.postponed(() -> awaitCompensations(saga, Deadline.in(requests.timeout())));
    }

    private boolean awaitCompensations(SagaContext saga, Deadline until) {
        try {
            SagaStatus status = status(saga.url()).orElse(null);
            while (status == SagaStatus.CANCELLING && !until.isOver()) {
                Thread.sleep(POLL_INTERVAL);
                status = status(saga.url()).orElse(null);
            }
            return status != SagaStatus.CANCELLING && status != SagaStatus.FAILED_TO_CANCEL;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (CoordinatorUnavailableException | SagaException e) {
            LOG.warn("Failed to get the status of a cancelled saga: saga={}", saga, e);
            return false;
        }
    }

    private static void logIfFailed(SagaContext saga, SagaStatus status) {
        if (status == SagaStatus.FAILED_TO_CLOSE || status == SagaStatus.FAILED_TO_CANCEL) {
            LOG.error("A saga needs an operator: saga={} status={}", saga, status);
        }
    }

    /**
     * Runs a request that closes or cancels the saga, and updates the two things that depend on its outcome: the parent
     * of a nested saga, and the thread's persistence contexts.
     *
     * @param operation "close" or "cancel"
     * @param request sends the request and returns the saga's status. If a close request leaves the saga open, this
     *     supplier cancels the saga, through a nested call of this method, and throws
     */
    private SagaStatus end(SagaContext saga, String operation, Supplier<SagaStatus> request) {
        observer.beforeEnd(saga);
        sessions.releaseConnections(); // The request waits for the saga's callbacks, which need connections.
        SagaContext parent = parentOf(saga);
        if (parent != null) {
            beforeNestedSagaEnds(parent, saga, operation);
        }
        SagaStatus status;
        try {
            status = request.get();
        } catch (RuntimeException e) {
            sessions.clear(); // The saga may be cancelled, so compensations may change the rows of the entities.
            throw e;
        }
        if (parent != null) {
            afterNestedSagaEnded(parent, saga, status);
        }
        updateEntities(status);
        return status;
    }

    /**
     * Detaches or reloads the thread's entities if the saga is cancelled. An entity that was loaded before a
     * compensation is outdated, and writing it would revert that compensation.
     */
    private void updateEntities(SagaStatus status) {
        if (status == SagaStatus.CANCELLING) {
            sessions.clear(); // Compensations are still running, so reloaded entities would become outdated too.
        } else if (status.isCancelled()) {
            sessions.refresh();
        }
    }

    /**
     * Adds a doubt to the parent, which remains if the request to end the nested saga fails. Without the doubt, the
     * application could catch that failure, and close the parent without knowing whether the steps of the nested saga
     * are in effect.
     */
    private static void beforeNestedSagaEnds(SagaContext parent, SagaContext nested, String operation) {
        SagaWork work = SagaWork.of(parent);
        work.addOrReplaceDoubt(nested.id(), Doubt.Kind.END_FAILED.about(Subject.nestedSaga(nested), operation));
    }

    /** Resolves the parent's doubt. For the parent, a closed nested saga counts as a successful call. */
    private static void afterNestedSagaEnded(SagaContext parent, SagaContext nested, SagaStatus status) {
        SagaWork work = SagaWork.of(parent);
        if (status.isClosed()) {
            // The caller must learn that a retry of this request would run the nested saga's steps again.
            work.add(CallEffect.NESTED);
            List<String> receipts = SagaWork.of(nested).receipts().all();
            Success success = receipts.isEmpty() ? Success.WITHOUT_RECEIPT : Success.WITH_RECEIPT;
            // If the result is lost, there is no retry to allow for, because no later nested saga has the same ID.
            Runnable onLoss = () -> {};
            TrackedCall.addSuccess(parent, nested.id(), Subject.nestedSaga(nested), success, onLoss);
            work.receipts().addAll(receipts);
        } else {
            work.resolveDoubt(nested.id());
            SagaWork.of(nested).outgoingIds().releaseAll(); // The next nested saga reuses the IDs of its calls.
        }
    }

    /**
     * Returns the thread's current saga if the given saga is nested in it, or else null. The URL of a nested saga
     * contains the ID of its parent.
     */
    private static @Nullable SagaContext parentOf(SagaContext saga) {
        SagaContext current = SagaContext.current();
        if (current == null || current.id().equals(saga.id())) {
            return null;
        }
        return saga.url().contains(current.id()) ? current : null;
    }

    @Override
    public Optional<SagaStatus> status(String saga) {
        return requests.status(SagaContext.of(saga));
    }
}
