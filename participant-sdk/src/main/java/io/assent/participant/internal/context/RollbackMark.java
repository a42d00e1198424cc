package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Records why a transaction can only abort, and whether its initiating method expects that. This class is thread-safe.
 */
public final class RollbackMark {

    private final Queue<Thread> joinedThreads = new ConcurrentLinkedQueue<>();
    private volatile @Nullable AbortReason reason;
    private volatile boolean deliberate;

    /** Marks the transaction rollback-only, and returns whether this is the first reason. Only that one is kept. */
    public synchronized boolean set(AbortReason cause) {
        boolean first = reason == null;
        if (first) {
            reason = cause;
        }
        return first;
    }

    /** Marks the transaction rollback-only, with a reason that names no participant. */
    public void set(@Nullable String message) {
        set(new AbortReason(AbortReason.Code.INITIATOR, null, message));
    }

    /** Marks the transaction at the application's request. As in Spring, that also accepts an earlier failure. */
    public synchronized void setDeliberately(String message) {
        deliberate = true;
        set(message);
    }

    /**
     * Notes that this thread runs a method that joins the transaction, until the returned action runs. A mark that it sets
     * is not deliberate, because the initiating method does not expect it.
     */
    public Runnable join() {
        boolean before = deliberate;
        Thread thread = Thread.currentThread();
        joinedThreads.add(thread);
        return () -> {
            joinedThreads.remove(thread);
            if (!before) {
                deliberate = false;
            }
        };
    }

    public boolean isJoinedOnThisThread() {
        return joinedThreads.contains(Thread.currentThread());
    }

    /** Returns the reason, or empty if the transaction can still commit. */
    public Optional<AbortReason> reason() {
        return Optional.ofNullable(reason);
    }

    /** Returns whether the initiating method expects the abort, so that it returns without an exception. */
    public boolean isDeliberate() {
        return deliberate;
    }
}
