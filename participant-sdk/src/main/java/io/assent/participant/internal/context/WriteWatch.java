package io.assent.participant.internal.context;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Observes work on this thread that would survive the abort of a caller's transaction or saga. It serves only warnings,
 * and affects no outcome. An instance watches one request or one {@code @Branch} method, and is confined to its thread.
 */
public final class WriteWatch implements AutoCloseable {

    private record Observed(
            @Nullable WriteWatch innermost, @Nullable String asyncMethod) {}

    private static final ThreadLocal<@Nullable Observed> CURRENT = new ThreadLocal<>();

    private final @Nullable WriteWatch outer = innermost();
    private final Consumer<String> listener;
    private boolean wroteInBranch;
    private boolean wroteIndependently;

    /**
     * Watches this thread until the instance is closed.
     *
     * @param listener receives the {@linkplain #report reports}, and the first write outside a branch
     */
    public static WriteWatch begin(Consumer<String> listener) {
        WriteWatch watch = new WriteWatch(listener);
        set(watch, asyncMethod());
        return watch;
    }

    private WriteWatch(Consumer<String> listener) {
        this.listener = listener;
    }

    private static @Nullable WriteWatch innermost() {
        Observed observed = CURRENT.get();
        return observed == null ? null : observed.innermost;
    }

    /** Returns the {@code @Async} method that this thread runs for a caller with a transaction, or null. */
    public static @Nullable String asyncMethod() {
        Observed observed = CURRENT.get();
        return observed == null ? null : observed.asyncMethod;
    }

    /** Gives this thread that {@code @Async} method, or none, until the returned action runs. */
    public static Runnable bindAsyncMethod(@Nullable String name) {
        String before = asyncMethod();
        set(innermost(), name);
        return () -> set(innermost(), before);
    }

    private static void set(@Nullable WriteWatch innermost, @Nullable String asyncMethod) {
        CURRENT.set(innermost == null && asyncMethod == null ? null : new Observed(innermost, asyncMethod));
    }

    /** Reports work other than a statement, in a phrase such as "begins its own transaction". */
    public static void report(String work) {
        for (WriteWatch watch = innermost(); watch != null; watch = watch.outer) {
            watch.listener.accept(work);
        }
    }

    /** Reports a statement on the connection of a branch. */
    public static void inBranch(boolean writes) {
        for (WriteWatch watch = innermost(); watch != null; watch = watch.outer) {
            watch.wroteInBranch |= writes;
        }
    }

    /** Reports a statement on any other connection. It is examined only if the thread is watched. */
    public static void outsideBranch(BooleanSupplier writes) {
        WriteWatch watch = innermost();
        if (watch != null && !watch.wroteIndependently && writes.getAsBoolean()) {
            watch.wroteIndependently = true;
            watch.listener.accept("changes data");
        }
    }

    public boolean hasWrittenOnlyIndependently() {
        return wroteIndependently && !wroteInBranch;
    }

    @Override
    public void close() {
        set(outer, asyncMethod());
    }
}
