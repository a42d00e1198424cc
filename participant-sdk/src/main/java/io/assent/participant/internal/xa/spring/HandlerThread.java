package io.assent.participant.internal.xa.spring;

/** Marks a thread while it runs a method of an action handler. */
public final class HandlerThread {

    private static final ScopedValue<Boolean> MARK = ScopedValue.newInstance();

    private HandlerThread() {}

    /** Returns whether the current thread runs a handler. */
    public static boolean isCurrent() {
        return MARK.isBound();
    }

    public static void run(Runnable method) {
        ScopedValue.where(MARK, true).run(method);
    }
}
