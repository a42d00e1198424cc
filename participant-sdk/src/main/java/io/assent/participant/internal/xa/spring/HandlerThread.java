package io.assent.participant.internal.xa.spring;

import org.jspecify.annotations.Nullable;

/** Marks a thread while it runs a method of an action handler. */
public final class HandlerThread {

    private static final ThreadLocal<@Nullable Boolean> MARK = new ThreadLocal<>();

    private HandlerThread() {}

    /** Returns whether the current thread runs a handler. */
    public static boolean isCurrent() {
        return MARK.get() != null;
    }

    public static void run(Runnable method) {
        Boolean before = MARK.get();
        MARK.set(true);
        try {
            method.run();
        } finally {
            MARK.set(before);
        }
    }
}
