package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The rollback-only mark of a distributed transaction, with its reason.
 *
 * <p>The mark follows Spring's rules. It is <i>deliberate</i> if the method that began the transaction has set it, and
 * that method then returns normally. After a failure, or a mark by an inner method that has <i>joined</i> the
 * transaction, it ends with an exception. This class is thread-safe.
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

    /**
     * Marks the transaction at the application's request. The abort is then deliberate even after an earlier failure.
     */
    public synchronized void setDeliberately(String message) {
        deliberate = true;
        set(message);
    }

    /**
     * Notes that this thread runs a method that joins the transaction, until the returned action runs. A mark that it
     * sets is not deliberate, because the initiating method does not expect it.
     */
    public Runnable join() {
        boolean wasDeliberate = deliberate;
        Thread thread = Thread.currentThread();
        joinedThreads.add(thread);
        return () -> {
            joinedThreads.remove(thread);
            // The joined method may have called setDeliberately. Its reason stays, but the abort is unexpected.
            if (!wasDeliberate) {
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
