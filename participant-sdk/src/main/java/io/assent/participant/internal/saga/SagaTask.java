package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.saga.SagaContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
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

    private static final AtomicLong IDS = new AtomicLong();

    private final String id = "task " + IDS.incrementAndGet();
    private final SagaContext context;
    private final SagaWork work;
    private final TaskCalls calls;

    /** The calls of a task, including those of the tasks within it. */
    private static final class TaskCalls {

        private final String name;
        private final SagaWork work;
        private final @Nullable TaskCalls parent;
        private final List<TrackedCall> made = new ArrayList<>();
        private final long starter = Thread.currentThread().threadId();
        private final boolean attended;
        private int delivered;
        private boolean overflowed;
        private volatile boolean abandoned;

        TaskCalls(String name, SagaWork work, @Nullable TaskCalls parent, boolean attended) {
            this.name = name;
            this.work = work;
            this.parent = parent;
            this.attended = attended;
        }

        synchronized void add(TrackedCall call) {
            if (abandoned) {
                lose(call);
            } else if (made.size() < SagaWork.MAX_DOUBTS) {
                made.add(call);
            } else {
                overflowed = true;
            }
        }

        synchronized void abandon() {
            abandoned = true;
            made.forEach(this::lose);
            made.clear();
            delivered = 0;
            if (overflowed) {
                work.addDoubt("", name + " failed after more than " + SagaWork.MAX_DOUBTS + " calls");
            }
        }

        synchronized void onDelivery() {
            delivered = made.size();
        }

        synchronized void loseUndelivered() {
            made.subList(delivered, made.size()).forEach(this::lose);
        }

        private void lose(TrackedCall call) {
            call.onResultLost("succeeded, but " + name + " failed or timed out");
        }
    }

    private SagaTask(SagaContext saga, String name) {
        this(saga, name, true);
    }

    private SagaTask(SagaContext saga, String name, boolean attended) {
        context = SagaContext.of(saga.url());
        work = SagaWork.share(saga, context);
        calls = new TaskCalls(name, work, ALL.get(saga), attended);
        ALL.put(context, calls);
    }

    /**
     * Begins a task that is a doubt until it has been completed or abandoned.
     *
     * @param name its name in messages, such as "the circuit breaker hotel"
     */
    public static SagaTask begin(SagaContext saga, String name) {
        UnpropagatedWork.onCallWithSaga();
        SagaTask task = new SagaTask(saga, name);
        task.work.addDoubt(
                task.id, "it has not waited for " + name + ". Wait for that, or start it within SagaContext.suspend()");
        return task;
    }

    /** Begins a task that the saga need not wait for, because it may never run or an enclosing one accounts for it. */
    public static SagaTask beginOptional(SagaContext saga, String name) {
        return new SagaTask(saga, name);
    }

    /**
     * Begins an optional task that the application can also stop waiting for without the SDK noticing. It may be shared
     * with other callers, so its calls are still made, and lost, after it has been abandoned.
     */
    public static SagaTask beginUnattended(SagaContext saga, String name) {
        return new SagaTask(saga, name, false);
    }

    /** Begins an optional task within this one. */
    public SagaTask beginPart() {
        return new SagaTask(context, calls.name);
    }

    /** Runs the work on this thread, as a task if the thread has a saga. An exception abandons the task. */
    public static @Nullable Object runBlocking(String name, ThrowingCall work) throws Throwable {
        SagaContext saga = SagaContext.current();
        return saga == null ? work.run() : new SagaTask(saga, name).run(work);
    }

    /** Runs the work on this thread. An exception abandons the task. */
    public @Nullable Object run(ThrowingCall work) throws Throwable {
        SagaContext.Scope bound = bind();
        try (bound) {
            return work.run();
        } catch (Throwable failure) {
            abandon();
            throw failure;
        }
    }

    /** Returns the ID of the thread that began the outermost attended task of this context, or else of the current one. */
    static long originOf(SagaContext saga) {
        long origin = Thread.currentThread().threadId();
        for (TaskCalls task = ALL.get(saga); task != null; task = task.parent) {
            origin = task.attended ? task.starter : origin;
        }
        return origin;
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
     * @throws CancellationException if an enclosing attended task is abandoned
     */
    static void requireNotAbandoned(SagaContext saga) {
        for (TaskCalls task = ALL.get(saga); task != null; task = task.parent) {
            if (task.abandoned && task.attended) {
                throw new CancellationException("The call was not made, because " + task.name + " has failed or timed"
                        + " out, and the saga " + saga + " continues without it.");
            }
        }
    }

    /** Returns the context by which calls find this task. */
    public SagaContext context() {
        return context;
    }

    /** Binds the task to the current thread. */
    public SagaContext.Scope bind() {
        return context.bind();
    }

    /** Notes that the result is available to the application, which can still abandon it. */
    public void complete() {
        work.resolveDoubt(id);
    }

    /** Notes that the application receives one of several results, which stands for the calls so far. */
    public void onDelivery() {
        calls.onDelivery();
    }

    /** Notes that the application wants no further result. */
    public void loseUndelivered() {
        calls.loseUndelivered();
    }

    /** Notes that the application continues without the result. */
    public void abandon() {
        calls.abandon();
        complete();
    }
}
