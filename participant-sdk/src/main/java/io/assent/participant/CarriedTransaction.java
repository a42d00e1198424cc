package io.assent.participant;

import org.jspecify.annotations.Nullable;

/**
 * Internal: a transaction that a circuit breaker carries to another thread, for the calls of that thread only. The
 * thread's database work stays independent, as it is of a local transaction.
 *
 * <p>A circuit breaker can report a failure although its work continues. The application then goes on without that
 * work, so the transaction must not commit it. This class is thread-safe.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public final class CarriedTransaction {

    private static final ThreadLocal<@Nullable CarriedTransaction> CURRENT = new ThreadLocal<>();

    private final TransactionContext context;
    private final String task;
    private final @Nullable CarriedTransaction parent;
    private final long origin = Thread.currentThread().threadId();
    private boolean abandoned;
    private @Nullable String writtenHost;

    private CarriedTransaction(TransactionContext context, String task, @Nullable CarriedTransaction parent) {
        this.context = context;
        this.task = task;
        this.parent = parent;
    }

    /** Captures the transaction of this thread's calls for the named task. Returns null if they have none. */
    public static @Nullable CarriedTransaction capture(String task) {
        CarriedTransaction parent = current();
        TransactionContext context = parent == null ? TransactionContext.current() : parent.context;
        return context == null ? null : new CarriedTransaction(context, task, parent);
    }

    /** Returns what another thread has passed to this one, unless this one has since entered another transaction. */
    public static @Nullable CarriedTransaction current() {
        CarriedTransaction carried = CURRENT.get();
        while (carried != null && carried.origin == Thread.currentThread().threadId()) {
            carried = carried.parent;
        }
        TransactionContext bound = TransactionContext.current();
        return carried != null && (bound == null || bound == carried.context) ? carried : null;
    }

    /** Gives the current thread this transaction, or none, until the returned scope is closed. */
    public static TransactionContext.Scope bind(@Nullable CarriedTransaction carried) {
        CarriedTransaction before = CURRENT.get();
        CURRENT.set(carried);
        return () -> CURRENT.set(before);
    }

    /** Returns the transaction. */
    public TransactionContext context() {
        return context;
    }

    /** Returns a part of this task that can be abandoned on its own. */
    public CarriedTransaction beginPart() {
        return new CarriedTransaction(context, task, this);
    }

    /**
     * Returns whether the transaction may count a response. If not, the response is as good as lost: its branch rolls
     * back, or makes the transaction abort (rules L2, L8 and L9).
     *
     * @param written the host, if the call has succeeded and may have changed data there
     */
    public synchronized boolean accepts(@Nullable String written) {
        if (abandoned || (parent != null && !parent.accepts(written))) {
            return false;
        }
        writtenHost = written == null ? writtenHost : written;
        return true;
    }

    /** Notes that the application continues without the result of the task. */
    public synchronized void abandon() {
        abandoned = true;
        if (writtenHost != null) {
            String message = "A call to " + writtenHost + " succeeded, but " + task + " then failed or timed out, and"
                    + " the call cannot be undone on its own. Retry the whole transaction";
            ContextState.of(context).abort(message);
        }
    }
}
