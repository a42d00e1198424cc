package io.assent.participant.internal.context;

import org.jspecify.annotations.Nullable;

/**
 * A value that belongs to a thread, as Spring's own transaction does. The values have no type here, because their
 * classes depend on this package.
 */
public final class ThreadBinding {

    /** The {@code TransactionContext}. */
    public static final ThreadBinding TRANSACTION = new ThreadBinding();

    /** The {@code CarriedTransaction}. */
    public static final ThreadBinding CARRIED_TRANSACTION = new ThreadBinding();

    /** The {@code SagaContext}, or {@link #SUSPENDED}. */
    public static final ThreadBinding SAGA = new ThreadBinding();

    /** The {@code LostTransaction}. */
    public static final ThreadBinding LOST_TRANSACTION = new ThreadBinding();

    /** Any value, if the thread serves a request whose caller has not sent its saga. */
    public static final ThreadBinding LOST_SAGA = new ThreadBinding();

    /** The {@code CurrentCall} of a transport for which Spring binds no request. */
    static final ThreadBinding CALL = new ThreadBinding();

    /** Stands for a value that the application has unbound on purpose. */
    public static final Object SUSPENDED = new Object();

    @SuppressWarnings("ThreadLocalUsage") // All instances are constants.
    private final ThreadLocal<@Nullable Object> values = new ThreadLocal<>();

    private ThreadBinding() {}

    public @Nullable Object get() {
        return values.get();
    }

    public boolean isSuspended() {
        return SUSPENDED.equals(values.get());
    }

    public void set(@Nullable Object value) {
        values.set(value);
    }

    /** Sets the value, and returns the task that restores the previous one. */
    public Runnable bind(@Nullable Object value) {
        Object before = values.get();
        values.set(value);
        return () -> values.set(before);
    }
}
