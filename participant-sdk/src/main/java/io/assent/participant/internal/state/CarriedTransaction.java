package io.assent.participant.internal.state;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadBinding;
import org.jspecify.annotations.Nullable;

/**
 * Passes a transaction to one task that runs on another thread, such as the task of a circuit breaker. The
 * task's HTTP calls then belong to the transaction. The task's database work does not, just as it would not belong to a
 * local transaction of the first thread.
 *
 * <p>The first thread {@linkplain #capture captures} the transaction, and the task's thread {@linkplain #bind binds}
 * it. A circuit breaker can report a timeout while its task still runs. The application then continues without the
 * result, so the transaction must not commit the task's work: the task is {@linkplain #abandon abandoned}. This class
 * is thread-safe.
 */
public final class CarriedTransaction {

    private final TransactionContext context;
    private final String taskName;

    /** The task within which this one runs, or null. Abandoning that task also abandons this one. */
    private final @Nullable CarriedTransaction parent;

    private final long capturingThreadId = Thread.currentThread().threadId();
    private boolean abandoned;

    /** The host of the task's last accepted call that may have changed data, or null. */
    private @Nullable String writtenHost;

    private CarriedTransaction(TransactionContext context, String taskName, @Nullable CarriedTransaction parent) {
        this.context = context;
        this.taskName = taskName;
        this.parent = parent;
    }

    /**
     * Captures the transaction to which this thread's calls belong, or returns null if there is none.
     *
     * @param task the task's name in messages, such as "the circuit breaker hotel"
     */
    public static @Nullable CarriedTransaction capture(String task) {
        CarriedTransaction parent = current();
        TransactionContext context = parent == null ? TransactionContext.current() : parent.context;
        return context == null ? null : new CarriedTransaction(context, task, parent);
    }

    /**
     * Returns the transaction that another thread has passed to this one. Returns null if there is none, or if this
     * thread has since entered a different transaction.
     */
    public static @Nullable CarriedTransaction current() {
        CarriedTransaction carried = innermostFromAnotherThread();
        if (carried == null) {
            return null;
        }
        TransactionContext bound = TransactionContext.current();
        boolean inDifferentTransaction = bound != null && !bound.equals(carried.context);
        return inDifferentTransaction ? null : carried;
    }

    /**
     * Returns the innermost task on this thread that another thread has captured, or null. A task that runs on the
     * thread that captured it is skipped, because its transaction has not changed threads.
     */
    private static @Nullable CarriedTransaction innermostFromAnotherThread() {
        CarriedTransaction carried = (CarriedTransaction) ThreadBinding.CARRIED_TRANSACTION.get();
        while (carried != null
                && carried.capturingThreadId == Thread.currentThread().threadId()) {
            carried = carried.parent;
        }
        return carried;
    }

    /** Gives the current thread this transaction, or none, until the returned scope is closed. */
    public static TransactionContext.Scope bind(@Nullable CarriedTransaction carried) {
        return ThreadBinding.CARRIED_TRANSACTION.bind(carried)::run;
    }

    /** Returns the transaction. */
    public TransactionContext context() {
        return context;
    }

    /** Returns a part of this task that can be abandoned on its own, such as one attempt of a retry. */
    public CarriedTransaction beginPart() {
        return new CarriedTransaction(context, taskName, this);
    }

    /**
     * Accepts the response to one of the task's calls, unless this task or an enclosing one has been abandoned. Despite
     * its name, this method changes state: it records an accepted write in this task and in all that enclose it.
     *
     * <p>The check and the recording happen under the same lock as {@link #abandon}. If the two methods race, either
     * this method refuses the write, or {@code abandon} finds the write and makes the transaction abort.
     *
     * @param written the called host if the call has succeeded and may have changed data, otherwise null
     * @return false if the response must be treated as lost. The called branch then either rolls back or makes the
     *     transaction abort (rules L2, L8 and L9)
     */
    public synchronized boolean accepts(@Nullable String written) {
        if (abandoned) {
            return false;
        }
        boolean acceptedByEnclosingTasks = parent == null || parent.accepts(written);
        if (!acceptedByEnclosingTasks) {
            return false;
        }
        if (written != null) {
            writtenHost = written;
        }
        return true;
    }

    /**
     * Notes that the application continues without the result of the task. If a write of the task has already been
     * {@linkplain #accepts accepted}, the transaction becomes rollback-only, because it would otherwise commit that
     * write.
     */
    public synchronized void abandon() {
        abandoned = true;
        if (writtenHost != null) {
            String message =
                    "A call to " + writtenHost + " succeeded, but " + taskName + " then failed or timed out, and"
                            + " the call cannot be undone on its own. Retry the whole transaction";
            ContextState.of(context).abort(message);
        }
    }
}
