package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.context.Attachments;
import io.assent.participant.saga.SagaContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * A part of a {@link SagaWork} that a library runs for the application, possibly on another thread. The task records
 * its <i>calls</i>, which are the requests, steps and nested sagas that it starts.
 *
 * <p>The library can report a failure although calls of the task have succeeded, as a circuit breaker does after its
 * time limit. The task is then <i>abandoned</i>, and the results of its calls are <i>lost</i>: the application never
 * sees them. Each successful call becomes a {@link Doubt}, which can cancel the saga unless a retry resolves it. Until
 * the saga ends, an abandoned task rejects further calls that can write, unless it is {@linkplain #beginShared shared}.
 *
 * <p>A task has a {@link SagaContext} of its own, by which its calls find the task on any thread. This class is
 * thread-safe.
 */
public final class SagaTask {

    final SagaWork work;
    private final SagaContext context;
    private final String name;
    private final @Nullable SagaTask parent;
    private final LateCalls lateCalls;

    /** The calls so far, including those of the tasks within this one. */
    private final List<TrackedCall> calls = new ArrayList<>();

    /** The number of leading {@link #calls} whose results a reactive chain has passed on. */
    private int delivered;

    /** Whether there were too many calls to remember. Abandoning the task then adds a doubt that no retry resolves. */
    private boolean overflowed;

    private volatile boolean abandoned;

    /** What happens to the calls that a task starts after it has been abandoned. */
    private enum LateCalls {
        REJECTED,

        /** The calls are made, and their results count as lost. */
        ALLOWED
    }

    private SagaTask(SagaContext saga, String name, LateCalls lateCalls) {
        this.work = SagaWork.of(saga);
        this.context = SagaContext.of(saga.url());
        this.name = name;
        this.parent = innermostTaskOf(saga);
        this.lateCalls = lateCalls;
        Attachments.of(context).set(this);
    }

    /** Returns the task that owns the context, or null for a context outside all tasks. */
    private static @Nullable SagaTask innermostTaskOf(SagaContext saga) {
        return Attachments.of(saga).get() instanceof SagaTask task ? task : null;
    }

    /**
     * Begins a task that the application must wait for. Its successful calls count as doubts until {@link #complete} is
     * called.
     *
     * @param name its name in messages, such as "the circuit breaker hotel"
     */
    public static SagaTask begin(SagaContext saga, String name) {
        SagaTask task = beginOptional(saga, name);
        task.work.addUnfinishedTask(task);
        return task;
    }

    /**
     * Begins a task that the application need not wait for, because the task may never run or an enclosing task also
     * records its calls.
     */
    public static SagaTask beginOptional(SagaContext saga, String name) {
        return new SagaTask(saga, name, LateCalls.REJECTED);
    }

    /**
     * Begins an optional task whose work may be shared with other callers, as that of a reactive chain can be. Its
     * calls are therefore still made after it has been abandoned, and their results count as lost.
     */
    static SagaTask beginShared(SagaContext saga, String name) {
        return new SagaTask(saga, name, LateCalls.ALLOWED);
    }

    /** Begins an optional task within this one. */
    public SagaTask beginPart() {
        return beginOptional(context, name);
    }

    /** Runs the given code on this thread, as a new task if the thread has a saga. An exception abandons the task. */
    public static @Nullable Object runBlocking(String name, ThrowingCall work) throws Throwable {
        SagaContext saga = SagaContext.current();
        return saga == null ? work.run() : beginOptional(saga, name).run(work);
    }

    /** Runs the given code on this thread, as this task. An exception abandons the task. */
    public @Nullable Object run(ThrowingCall work) throws Throwable {
        SagaContext.Scope bound = context.bind();
        try (bound) {
            return work.run();
        } catch (Throwable failure) {
            abandon();
            throw failure;
        }
    }

    /** Adds a call to the tasks that enclose this context. */
    static void addToEnclosingTasks(SagaContext saga, TrackedCall call) {
        for (SagaTask task = innermostTaskOf(saga); task != null; task = task.parent) {
            task.add(call);
        }
    }

    private synchronized void add(TrackedCall call) {
        if (abandoned) {
            lose(call);
        } else if (calls.size() < SagaWork.MAX_DOUBTS) {
            calls.add(call);
        } else {
            overflowed = true;
        }
    }

    /**
     * Rejects a new call in this context if the application would never receive its result.
     *
     * @throws CancellationException if an enclosing task is abandoned and is not shared, unless the saga has ended
     */
    static void requireNotAbandoned(SagaContext saga) {
        for (SagaTask task = innermostTaskOf(saga); task != null; task = task.parent) {
            if (task.rejectsCalls()) {
                throw new CancellationException("The call was not made, because " + task.name + " has failed or timed"
                        + " out, and the saga " + saga
                        + " continues without it. Leave a host that has no steps out of assent.propagation.hosts.");
            }
        }
    }

    /**
     * Returns whether this task must reject a new call. It need not once the saga has ended, because the coordinator
     * then rejects further steps.
     */
    private boolean rejectsCalls() {
        return abandoned && lateCalls == LateCalls.REJECTED && !work.hasEnded();
    }

    /** Returns the context by which calls find this task. */
    public SagaContext context() {
        return context;
    }

    /**
     * Returns the strongest doubt that the loss of the task's result would cause, or empty if no call has succeeded.
     */
    synchronized Optional<Doubt> doubtIfLost(Doubt.Kind kind) {
        return overflowed
                ? Optional.of(tooMany())
                : calls.stream()
                        .flatMap(call -> call.doubtIfApplied(kind, name).stream())
                        .max(Comparator.comparing(Doubt::certain));
    }

    /** Notes that the result is available. If the application then discards it, the task can still be abandoned. */
    public void complete() {
        work.removeUnfinishedTask(this);
    }

    /** Notes that a reactive chain has emitted a signal, which delivers the results of the calls so far. */
    synchronized void onDelivery() {
        delivered = calls.size();
    }

    /** Notes that a reactive chain is cancelled, which loses the results of the calls since its last signal. */
    synchronized void loseUndelivered() {
        calls.subList(delivered, calls.size()).forEach(this::lose);
    }

    /** Notes that the application continues without the result. */
    public synchronized void abandon() {
        abandoned = true;
        calls.forEach(this::lose);
        calls.clear();
        delivered = 0;
        if (overflowed) {
            work.addOrReplaceDoubt(SagaWork.OVERFLOW_ID, tooMany());
        }
        complete();
    }

    private void lose(TrackedCall call) {
        call.onResultLost(Doubt.Kind.TASK_FAILED, name);
    }

    private Doubt tooMany() {
        return Doubt.Kind.TOO_MANY
                .about(Doubt.Subject.named(name), SagaWork.MAX_DOUBTS)
                .asCertain();
    }
}
