package io.assent.participant.internal.propagation.thread;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The future that a {@link FutureCall} returns to the application. Futures that are derived from it are of this class
 * too. The class has two purposes:
 *
 * <ul>
 *   <li>It notices that the application stops waiting, and then {@linkplain Handoff#abandon abandons} the work whose
 *       result is no longer awaited. That happens when {@code get} times out, and when someone else cancels or
 *       completes the future, as {@code orTimeout} and {@code completeOnTimeout} do.
 *   <li>It runs a stage such as {@code thenApply} in the saga and the transaction of the code that has added the stage.
 *       The stage cannot take them from its thread: it runs on whichever thread completes the future, and a shared
 *       future may belong to another saga.
 * </ul>
 */
final class TaskFuture<T extends @Nullable Object> extends CompletableFuture<T> {

    /** All work that the result of this future depends on. */
    private volatile List<Handoff> tasks;

    TaskFuture(List<Handoff> tasks) {
        this.tasks = tasks;
    }

    /** Completes the future with the work's own outcome. Unlike {@link #complete}, this abandons nothing. */
    void deliver(T result, @Nullable Throwable failure) {
        if (failure == null) {
            super.complete(result);
        } else {
            super.completeExceptionally(failure);
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return super.get(timeout, unit);
        } catch (TimeoutException e) {
            tasks.forEach(Handoff::abandon);
            throw e;
        }
    }

    @Override
    public boolean complete(T value) {
        abandonUnlessDone();
        return super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        abandonUnlessDone();
        return super.completeExceptionally(failure);
    }

    @Override
    public boolean cancel(boolean interrupt) {
        abandonUnlessDone();
        return super.cancel(interrupt);
    }

    private void abandonUnlessDone() {
        if (!isDone()) {
            tasks.forEach(Handoff::abandon);
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new TaskFuture<>(tasks);
    }

    /**
     * Captures the saga and the transaction of the code that adds a stage. They are bound only while the stage's
     * function runs, because the same thread then runs stages that other callers have added.
     */
    private static Handoff beginStage() {
        return Handoff.beginOptional("a stage of a future");
    }

    /**
     * Adds a stage's own work and the tasks of {@code source} to the tasks of {@code result}, so that they are
     * abandoned too if the application stops waiting for {@code result}.
     *
     * @param result the new stage's future. It has inherited the tasks of the future to which the stage was added,
     *     through {@link #newIncompleteFuture}.
     * @param source the second future if the stage waits for two, and otherwise the future to which it was added
     * @return {@code result}
     */
    private static <U> CompletableFuture<U> dependingOn(
            CompletableFuture<U> result, Handoff stage, CompletionStage<?> source) {
        if (result instanceof TaskFuture<U> future) {
            List<Handoff> earlier = source instanceof TaskFuture<?> known ? known.tasks : List.of();
            future.tasks = Stream.of(future.tasks, List.of(stage), earlier)
                    .flatMap(List::stream)
                    .distinct()
                    .toList();
        }
        return result;
    }

    @Override
    public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> action) {
        Handoff stage = beginStage();
        return dependingOn(super.thenApply(value -> stage.call(() -> action.apply(value))), stage, this);
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        Handoff stage = beginStage();
        return dependingOn(super.thenAccept(value -> stage.run(() -> action.accept(value))), stage, this);
    }

    @Override
    public CompletableFuture<Void> thenRun(Runnable action) {
        Handoff stage = beginStage();
        return dependingOn(super.thenRun(() -> stage.run(action)), stage, this);
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> action) {
        Handoff stage = beginStage();
        return dependingOn(super.thenCompose(value -> stage.call(() -> action.apply(value))), stage, this);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> action) {
        Handoff stage = beginStage();
        return dependingOn(
                super.handle((value, failure) -> stage.call(() -> action.apply(value, failure))), stage, this);
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        Handoff stage = beginStage();
        return dependingOn(
                super.whenComplete((value, failure) -> stage.run(() -> action.accept(value, failure))), stage, this);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
        Handoff stage = beginStage();
        return dependingOn(super.exceptionally(failure -> stage.call(() -> action.apply(failure))), stage, this);
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> action) {
        Handoff stage = beginStage();
        return dependingOn(super.exceptionallyCompose(failure -> stage.call(() -> action.apply(failure))), stage, this);
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
        Handoff stage = beginStage();
        return dependingOn(
                super.thenCombine(other, (first, second) -> stage.call(() -> action.apply(first, second))),
                stage,
                other);
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        Handoff stage = beginStage();
        return dependingOn(
                super.thenAcceptBoth(other, (first, second) -> stage.run(() -> action.accept(first, second))),
                stage,
                other);
    }

    @Override
    public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        Handoff stage = beginStage();
        return dependingOn(super.runAfterBoth(other, () -> stage.run(action)), stage, other);
    }
}
