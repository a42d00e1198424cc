package io.assent.participant.internal.propagation.thread;

import io.assent.participant.saga.SagaContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * One call of a method that returns a future and has {@code @Async} or a Resilience4j annotation, made within a saga or
 * a transaction. {@link FutureAdvice} creates it, and {@link FallbackPropagation} notifies it of fallbacks.
 *
 * <p>The whole call, including any fallback, is one task, whose {@link Handoff} carries the saga and the transaction to
 * other threads. Each attempt to run the method is a part of that task. When a retry or a fallback replaces the result
 * of an attempt, the caller never learns of the attempt's work. The attempt is then <i>abandoned</i>, so that the saga
 * or the transaction does not keep that work unnoticed. This class is thread-safe.
 */
final class FutureCall {

    /** The task of the whole call. */
    private final Handoff task;

    private @Nullable Attempt latest;

    /**
     * Whether a result or a fallback has already been chosen. An attempt can still start afterwards, if it has waited
     * in an executor's queue, and is then abandoned at once.
     */
    private boolean resultChosen;

    /** One run of the method, and the future that it has returned. */
    private static final class Attempt {

        /** This attempt's part of the call's task. */
        private final Handoff task;

        private volatile @Nullable Object returned;

        Attempt(Handoff task) {
            this.task = task;
        }

        /** Returns whether this attempt's future has succeeded with that very object. */
        @SuppressWarnings("ReferenceEquality")
        boolean hasProduced(@Nullable Object result) {
            Object future = returned instanceof CompletionStage<?> stage ? stage.toCompletableFuture() : returned;
            return future instanceof Future<?> own && own.state() == Future.State.SUCCESS && own.resultNow() == result;
        }
    }

    FutureCall(Handoff task) {
        this.task = task;
    }

    /** Binds the call to the current thread. */
    SagaContext.Scope bind() {
        return task.bind();
    }

    /** Proceeds through the method's advice, which leads to {@link #attempt}. Returns the future for the caller. */
    @Nullable
    CompletableFuture<@Nullable Object> start(MethodInvocation invocation) throws Throwable {
        Object adviceFuture;
        try {
            adviceFuture = invocation.proceed();
        } catch (Throwable failure) {
            task.abandon();
            throw failure;
        }
        if (adviceFuture == null) {
            task.complete();
            return null;
        }
        return futureForCaller(adviceFuture);
    }

    /** Runs the method itself, as a new attempt that replaces any earlier one. */
    @Nullable
    Object attempt(MethodInvocation invocation) throws Throwable {
        Attempt attempt = nextAttempt();
        SagaContext.Scope bound = attempt.task.bind();
        try (bound) {
            Object future = invocation.proceed();
            attempt.returned = future == null ? CompletableFuture.completedFuture(null) : future;
            return future;
        }
    }

    private synchronized Attempt nextAttempt() {
        abandonLatest();
        Attempt attempt = new Attempt(task.beginPart());
        if (resultChosen) {
            attempt.task.abandon();
        }
        latest = attempt;
        return attempt;
    }

    /**
     * Notes that the fallback's advice is about to run the primary call, which the fallback replaces if it fails. An
     * outer retry can repeat this after a fallback, so the result is open again.
     */
    synchronized void beforePrimary() {
        resultChosen = false;
    }

    /** Notes that a fallback is about to replace the method's result. */
    synchronized void beforeFallback() {
        resultChosen = true;
        abandonLatest();
    }

    private void abandonLatest() {
        if (latest != null) {
            latest.task.abandon();
        }
    }

    /** Returns a future that receives the outcome of the advice's future, and passes a cancellation back to it. */
    private TaskFuture<@Nullable Object> futureForCaller(Object adviceFuture) {
        TaskFuture<@Nullable Object> future = new TaskFuture<>(List.of(task));
        if (adviceFuture instanceof CompletionStage<?> stage) {
            var _ = stage.whenComplete((result, failure) -> deliver(future, result, failure));
        } else {
            Thread.startVirtualThread(() -> await((Future<?>) adviceFuture, future));
        }
        var _ = future.whenCompleteAsync(
                (result, failure) -> {
                    if (future.isCancelled() && adviceFuture instanceof Future<?> running) {
                        running.cancel(true);
                    }
                },
                Runnable::run);
        return future;
    }

    /** Blocks until a plain {@link Future} is done, because it offers no callback. */
    private void await(Future<?> adviceFuture, TaskFuture<@Nullable Object> future) {
        try {
            deliver(future, adviceFuture.get(), null);
        } catch (ExecutionException e) {
            deliver(future, null, e.getCause() == null ? e : e.getCause());
        } catch (InterruptedException | RuntimeException e) {
            deliver(future, null, e);
        }
    }

    private void deliver(TaskFuture<@Nullable Object> future, @Nullable Object result, @Nullable Throwable failure) {
        if (failure == null) {
            onResult(result);
            task.complete();
        } else {
            task.abandon();
        }
        // This runs the dependent stages, which may belong to other sagas and transactions, so nothing stays bound.
        Handoff.NONE.run(() -> future.deliver(result, failure));
    }

    /** Abandons the last attempt if advice has replaced its result with another. */
    private synchronized void onResult(@Nullable Object result) {
        resultChosen = true;
        if (latest != null && !latest.hasProduced(result)) {
            abandonLatest();
        }
    }
}
