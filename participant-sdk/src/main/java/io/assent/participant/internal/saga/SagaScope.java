package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.context.MistakenDisconnects;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaPropagation;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a saga method, or work that is passed to {@code Sagas}, in a new saga. The saga closes if the work succeeds, and
 * is cancelled otherwise. If the thread already has a saga, that is the <i>parent</i>, and the new saga is nested in
 * it.
 *
 * @param key the business key by which operators find the saga, or null
 * @param propagation {@code MANDATORY} makes the saga an <i>attempt</i>, as in {@code Sagas.attempt}. An attempt
 *     requires a parent, which can continue after the attempt has failed and has been compensated.
 */
record SagaScope(String name, @Nullable String key, Duration timeout, SagaPropagation propagation) {

    /**
     * The ID of the {@link Doubt} that keeps a parent from closing if one of its attempts has not been compensated. A
     * successful retry resolves the doubt that has its call's ID, but no call has this one.
     */
    private static final String UNCOMPENSATED = "uncompensated";

    private static final Logger LOG = LoggerFactory.getLogger(SagaScope.class);

    @FunctionalInterface
    interface Work<T extends @Nullable Object, E extends Throwable> {
        T run() throws E;
    }

    static SagaScope of(SagaDefinition definition, SagaPropagation propagation) {
        return new SagaScope(definition.name(), definition.key(), definition.timeout(), propagation);
    }

    /**
     * Returns an {@code isError} that is always false, for work that cannot return an error status as a controller can.
     */
    static Predicate<@Nullable Object> failsOnlyByThrowing() {
        return result -> false;
    }

    /**
     * Runs the work.
     *
     * @param isError whether a result reports a failure
     */
    <T extends @Nullable Object, E extends Throwable> T run(
            SagaLifecycle sagas, Work<T, E> work, Predicate<@Nullable Object> isError) throws E {
        // In an after-commit callback, Spring still has the ended transaction bound to the thread. It is suspended, so
        // that the saga does not take it for an enclosing transaction.
        SagaContext.Scope suspended = ThreadTransaction.suspendIfEnded()::run;
        try (suspended) {
            return beginAndRun(sagas, work, isError);
        }
    }

    private <T extends @Nullable Object, E extends Throwable> T beginAndRun(
            SagaLifecycle sagas, Work<T, E> work, Predicate<@Nullable Object> isError) throws E {
        SagaContext parent = SagaContext.current();
        checkCallSite(parent);
        long startedAt = System.nanoTime();
        SagaContext saga = sagas.begin(name, key, timeout);
        SagaWork sagaWork = SagaWork.beginInitiator(saga, parent, sagas.tokenOf(saga));
        try {
            return runAndEnd(sagas, saga, work, isError);
        } catch (Throwable failure) {
            MistakenDisconnects.record(failure);
            if (Duration.ofNanos(System.nanoTime() - startedAt).compareTo(timeout) > 0) {
                // The timeout may be the real cause. A step that is called too late responds with 409, which looks like
                // a rejection by the application.
                LOG.warn(
                        "A saga has failed after its timeout expired: saga={} name={} timeout={}", saga, name, timeout);
            }
            awaitCompensationsOfAttempt(sagas, saga, failure);
            throw failure;
        } finally {
            sagaWork.end();
        }
    }

    private <T extends @Nullable Object, E extends Throwable> T runAndEnd(
            SagaLifecycle sagas, SagaContext saga, Work<T, E> work, Predicate<@Nullable Object> isError) throws E {
        T result;
        boolean failed;
        SagaContext.Scope bound = saga.bind();
        try (bound) {
            result = work.run();
            SagaMethods.requireFinished(result, "The saga " + saga + " (\"" + name + "\")");
            failed = isError.test(result);
        } catch (Throwable failure) {
            LraClient.cancelQuietly(() -> sagas.cancel(saga, "exception", FailureText.of(failure)), saga, failure);
            throw failure;
        }
        if (failed) {
            // A controller that reports a failure must not keep the steps. MicroProfile LRA has the same rule.
            sagas.cancel(saga, "error-response", "The method responded with an error status");
            awaitCompensationsOfAttempt(sagas, saga, null);
        } else {
            sagas.closeChecked(saga);
        }
        return result;
    }

    /**
     * Waits until the cancelled saga has been compensated, if it is an attempt. The parent may go on to do the same
     * work in another way, such as booking the same room, and a late compensation would undo that work.
     *
     * <p>If the compensation fails or does not finish in time, this method adds a doubt that keeps the parent from
     * closing, and throws. Later attempts of that parent then need not wait.
     *
     * @param failure the exception that has cancelled the saga, or null if the work has returned an error status
     */
    private void awaitCompensationsOfAttempt(SagaLifecycle sagas, SagaContext saga, @Nullable Throwable failure) {
        SagaContext parent = SagaContext.current();
        if (propagation != SagaPropagation.MANDATORY || parent == null) {
            return;
        }
        if (!SagaWork.of(parent).hasDoubt(UNCOMPENSATED) && !sagas.awaitCompensations(saga)) {
            Doubt doubt = Doubt.Kind.UNCOMPENSATED
                    .about(Doubt.Subject.nestedSaga(saga))
                    .asCertain();
            SagaWork.of(parent).addOrReplaceDoubt(UNCOMPENSATED, doubt);
            throw new SagaException(
                    "The saga " + parent + " cannot continue, because " + doubt.cause() + ". " + doubt.remedy(),
                    failure);
        }
    }

    /**
     * Rejects an attempt without a parent, and a saga inside a transaction that could roll back after the saga has
     * closed. A nested saga may run in a local transaction, as a call to another service may, because the parent can
     * still compensate its steps.
     */
    private void checkCallSite(@Nullable SagaContext parent) {
        if (parent == null && propagation == SagaPropagation.MANDATORY) {
            throw new SagaRequiredException("\"" + name + "\" requires an enclosing saga, but this thread"
                    + " has none. Call it in a saga. On another thread, bind the SagaContext first.");
        }
        if (TransactionContext.current() != null) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" cannot run inside a distributed"
                    + " transaction, which could abort after the saga has closed. Make that transaction a step of the"
                    + " saga, with @SagaStep on its method.");
        }
        if (parent == null && isInWritingTransaction()) {
            throw new IllegalTransactionStateException("The saga \"" + name + "\" cannot run inside a transaction,"
                    + " which could roll back after the saga has closed. Begin the saga outside the transaction, and"
                    + " make that transaction a step. If the method has @Saga only to serve callers without a saga, replace"
                    + " that with @SagaStep(outside = LOCAL).");
        }
    }

    private static boolean isInWritingTransaction() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }
}
