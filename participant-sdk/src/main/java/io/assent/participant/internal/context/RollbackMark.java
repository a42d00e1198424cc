package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The rollback-only mark of a distributed transaction, with its reason.
 *
 * <p>The mark follows Spring's rules. It is <i>deliberate</i> if the initiating method has set it itself, and that
 * method then returns normally. If the mark comes from a failure, or from an inner method that has <i>joined</i> the
 * transaction, the initiating method ends with an exception. This class is thread-safe.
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
     * Marks the transaction rollback-only at the application's request. The mark is then deliberate even after an
     * earlier failure. If the request comes from a joined method, that flag gets its earlier value back when the
     * method ends (see {@link #join}).
     */
    public synchronized void setDeliberately(String message) {
        deliberate = true;
        set(message);
    }

    /**
     * Records that this thread enters a method that joins the transaction. A mark that the joined method sets does not
     * count as deliberate, because the initiating method does not expect it.
     *
     * @return the action to run when the joined method ends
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
