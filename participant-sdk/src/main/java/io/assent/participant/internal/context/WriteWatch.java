package io.assent.participant.internal.context;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notices work on this thread that would stay in effect if a caller's transaction or saga failed, so that the SDK can
 * warn about it. It affects no outcome.
 *
 * <p>A watch covers one request or one {@code @Branch} method, from {@link #begin} to {@link #close}, and is confined
 * to its thread. Watches can nest. Connections and HTTP clients report to the thread's watches through the static
 * methods, which do nothing if it has none.
 *
 * <p>Independently of any watch, this class also records whether the thread runs an {@linkplain #asyncMethod
 * asynchronous method} outside the transaction of the method's caller. The SDK warns about the work of such a method
 * too.
 */
public final class WriteWatch implements AutoCloseable {

    /** A thread's innermost watch and its asynchronous method. The thread-local is null if it has neither. */
    private record ThreadState(
            @Nullable WriteWatch innermost, @Nullable String asyncMethod) {}

    private static final ThreadLocal<@Nullable ThreadState> CURRENT = new ThreadLocal<>();

    private final @Nullable WriteWatch outer = innermost();
    private final Consumer<String> listener;
    private boolean wroteInBranch;
    private boolean wroteIndependently;

    /**
     * Watches this thread until the instance is closed.
     *
     * @param listener receives a verb phrase that describes the work: the argument of each {@link #report}, and
     *     "changes data" at the first write outside a branch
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
        ThreadState state = CURRENT.get();
        return state == null ? null : state.innermost;
    }

    /**
     * Returns the name of the {@code @Async} method that this thread runs outside its caller's transaction, or null.
     */
    public static @Nullable String asyncMethod() {
        ThreadState state = CURRENT.get();
        return state == null ? null : state.asyncMethod;
    }

    /** Sets the result of {@link #asyncMethod} on this thread, until the returned action runs. */
    public static Runnable bindAsyncMethod(@Nullable String name) {
        String before = asyncMethod();
        set(innermost(), name);
        return () -> set(innermost(), before);
    }

    private static void set(@Nullable WriteWatch innermost, @Nullable String asyncMethod) {
        CURRENT.set(innermost == null && asyncMethod == null ? null : new ThreadState(innermost, asyncMethod));
    }

    /** Tells every watch about independent work other than SQL, in a phrase such as "begins its own transaction". */
    public static void report(String work) {
        for (WriteWatch watch = innermost(); watch != null; watch = watch.outer) {
            watch.listener.accept(work);
        }
    }

    /** Tells every watch about a statement on the connection of a branch, and whether it changes data. */
    public static void inBranch(boolean writes) {
        for (WriteWatch watch = innermost(); watch != null; watch = watch.outer) {
            watch.wroteInBranch |= writes;
        }
    }

    /**
     * Tells the innermost watch about a statement on any other connection.
     *
     * @param writes whether the statement changes data. It is evaluated only if a watch still needs the answer
     */
    public static void outsideBranch(BooleanSupplier writes) {
        WriteWatch watch = innermost();
        if (watch != null && !watch.wroteIndependently && writes.getAsBoolean()) {
            watch.wroteIndependently = true;
            watch.listener.accept("changes data");
        }
    }

    /** Returns whether the watched code has changed data outside its branch, and none inside it. */
    public boolean hasWrittenOnlyIndependently() {
        return wroteIndependently && !wroteInBranch;
    }

    @Override
    public void close() {
        set(outer, asyncMethod());
    }
}
