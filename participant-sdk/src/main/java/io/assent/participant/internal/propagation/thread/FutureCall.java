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
 * One call, in a saga or a transaction, of a method that returns a future and has {@code @Async} or an annotation of
 * Resilience4j. {@link FutureAdvice} creates it, and {@link FallbackPropagation} reports its fallbacks.
 *
 * <p>The whole call, including any fallback, is one {@link Handoff}. Each attempt to run the method is a part of it. An
 * attempt is abandoned when a retry or a fallback replaces its result, because the caller then never learns of its
 * work. This class is thread-safe.
 */
final class FutureCall {

    private final Handoff task;
    private @Nullable Attempt latest;

    /**
     * Whether a result or a fallback has already been chosen. An attempt can still start afterwards, if it has waited
     * in an executor's queue, and is then abandoned at once.
     */
    private boolean resultChosen;

    /** One run of the method, and the future that it has returned. */
    private static final class Attempt {

        private final Handoff task;
        private volatile @Nullable Object returned;

        Attempt(Handoff task) {
            this.task = task;
        }

        /** Returns whether this attempt's future has succeeded with that very object. */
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

    /** Runs the advice of the method, and returns the future for its caller. */
    @Nullable
    CompletableFuture<@Nullable Object> start(MethodInvocation invocation) throws Throwable {
        Object source;
        try {
            source = invocation.proceed();
        } catch (Throwable failure) {
            task.abandon();
            throw failure;
        }
        if (source == null) {
            task.complete();
            return null;
        }
        return futureForCaller(source);
    }

    /** Runs the method itself. */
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

    /** Notes that advice with a fallback is about to proceed, for the first time or in a retry. */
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
    private TaskFuture<@Nullable Object> futureForCaller(Object source) {
        TaskFuture<@Nullable Object> future = new TaskFuture<>(List.of(task));
        if (source instanceof CompletionStage<?> stage) {
            var unused = stage.whenComplete((result, failure) -> deliver(future, result, failure));
        } else {
            Thread.startVirtualThread(() -> await((Future<?>) source, future));
        }
        var unused = future.whenCompleteAsync(
                (result, failure) -> {
                    if (future.isCancelled() && source instanceof Future<?> running) {
                        running.cancel(true);
                    }
                },
                Runnable::run);
        return future;
    }

    /** Blocks until a plain {@link Future} is done, because it offers no callback. */
    private void await(Future<?> source, TaskFuture<@Nullable Object> future) {
        try {
            deliver(future, source.get(), null);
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
