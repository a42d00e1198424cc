package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.saga.SagaContext;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * A part of a {@link SagaWork} that a library runs for the application, possibly on another thread. The library can
 * report a failure although calls of the task have succeeded, as a circuit breaker does after its time limit. The task is
 * then <i>abandoned</i>: its calls are lost, and it cannot start further ones.
 *
 * <p>A task has a context of its own, by which its calls find it on any thread. This class is thread-safe.
 */
public final class SagaTask {

    /** An entry ends with its context. */
    private static final Map<SagaContext, TaskCalls> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    private final SagaContext context;
    private final SagaWork work;
    private final TaskCalls calls;

    private SagaTask(SagaContext saga, String name, boolean attended) {
        context = SagaContext.of(saga.url());
        work = SagaWork.share(saga, context);
        calls = new TaskCalls(name, work, ALL.get(saga), attended);
        ALL.put(context, calls);
    }

    /**
     * Begins a task whose successful calls are in doubt until it has been completed.
     *
     * @param name its name in messages, such as "the circuit breaker hotel"
     */
    public static SagaTask begin(SagaContext saga, String name) {
        SagaTask task = beginOptional(saga, name);
        task.work.unfinishedTasks().add(task.calls);
        return task;
    }

    /** Begins a task that the saga need not wait for, because it may never run or an enclosing one accounts for it. */
    public static SagaTask beginOptional(SagaContext saga, String name) {
        return new SagaTask(saga, name, true);
    }

    /**
     * Begins an optional task that the application can also stop waiting for without the SDK noticing. It may be shared
     * with other callers, so its calls are still made, and lost, after it has been abandoned.
     */
    static SagaTask beginUnattended(SagaContext saga, String name) {
        return new SagaTask(saga, name, false);
    }

    /** Begins an optional task within this one. */
    public SagaTask beginPart() {
        return beginOptional(context, calls.name);
    }

    /** Runs the work on this thread, as a task if the thread has a saga. An exception abandons the task. */
    public static @Nullable Object runBlocking(String name, ThrowingCall work) throws Throwable {
        SagaContext saga = SagaContext.current();
        return saga == null ? work.run() : beginOptional(saga, name).run(work);
    }

    /** Runs the work on this thread. An exception abandons the task. */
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
    static void add(SagaContext saga, TrackedCall call) {
        for (TaskCalls task = ALL.get(saga); task != null; task = task.parent) {
            task.add(call);
        }
    }

    /**
     * Checks that a call in this context would have a receiver for its result.
     *
     * @throws CancellationException if an enclosing attended task is abandoned, and the saga continues
     */
    static void requireNotAbandoned(SagaContext saga) {
        for (TaskCalls task = ALL.get(saga); task != null; task = task.parent) {
            if (task.isAbandoned() && task.attended && !SagaWork.of(saga).hasEnded()) {
                throw new CancellationException("The call was not made, because " + task.name + " has failed or timed"
                        + " out, and the saga " + saga
                        + " continues without it. Leave a host that has no steps out of assent.propagation.hosts.");
            }
        }
    }

    /** Returns the context by which calls find this task. */
    public SagaContext context() {
        return context;
    }

    /** Returns the doubt that the loss of the task's result would cause, or empty if no call has succeeded. */
    Optional<Doubt> doubtIfLost() {
        return calls.doubt(Doubt.Kind.TASK_FAILED);
    }

    /** Notes that the result is available to the application, which can still abandon it. */
    public void complete() {
        work.unfinishedTasks().remove(calls);
    }

    /** Notes that the application receives one of several results, which stands for the calls so far. */
    void onDelivery() {
        calls.onDelivery();
    }

    /** Notes that the application wants no further result. */
    void loseUndelivered() {
        calls.loseUndelivered();
    }

    /** Notes that the application continues without the result. */
    public void abandon() {
        calls.abandon();
        complete();
    }
}
