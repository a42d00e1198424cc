package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A branch's claim on a connection of the pool, and the wait in which that branch may be blocked. Thread-safe. */
public final class BranchPermit {

    /** One statement, or one wait for a connection or a file. Each is a new object. */
    public static final class Activity {
        private final Consumer<AbortReason> interrupt;
        private final @Nullable TransactionContext context = TransactionContext.current();
        private volatile @Nullable TransactionId blocker;

        private Activity(Consumer<AbortReason> interrupt) {
            this.interrupt = interrupt;
        }

        /** Returns the holder of a lock that the database does not know, or null. */
        @Nullable
        public TransactionId blocker() {
            return blocker;
        }

        public void blockedBy(TransactionId holder) {
            blocker = holder;
        }
    }

    private final TransactionId transaction;
    private final int depth;
    private final long requestedAt = System.nanoTime();
    private final ReentrantLock lock = new ReentrantLock();
    private volatile @Nullable String session;
    private volatile boolean sessionConfirmed;
    private volatile @Nullable Activity activity;

    /** Creates a permit. Its depth is the number of other branches that the transaction is known to have. */
    public BranchPermit(TransactionId transaction, int depth) {
        this.transaction = transaction;
        this.depth = depth;
    }

    public TransactionId transaction() {
        return transaction;
    }

    int depth() {
        return depth;
    }

    /** A called service does not know the branches of concurrent calls. */
    boolean mayHaveOtherBranches() {
        Activity current = activity;
        return depth > 0 || (current != null && current.context != null && !current.context.isInitiated());
    }

    public long ageMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - requestedAt);
    }

    /** Returns the database's name for the branch's session, or null if it is unknown. */
    @Nullable
    public String session() {
        return session;
    }

    /** Returns whether the session was read in the branch's own transaction, so that no pooler can have changed it. */
    public boolean isSessionConfirmed() {
        return sessionConfirmed;
    }

    public void setSession(@Nullable String id, boolean confirmed) {
        session = id;
        sessionConfirmed = confirmed;
    }

    @Nullable
    public Activity activity() {
        return activity;
    }

    /** Begins an activity of this thread's transaction, which the action can make fail. */
    public Activity begin(Consumer<AbortReason> interrupt) {
        Activity begun = new Activity(interrupt);
        activity = begun;
        return begun;
    }

    /** Ends the activity. No cancellation is in progress afterwards, so none can hit a later statement. */
    public void end() {
        lock.lock();
        try {
            activity = null;
        } finally {
            lock.unlock();
        }
    }

    /** Fails the activity and its transaction, unless it has ended. */
    public void cancel(@Nullable Activity observed, AbortReason reason) {
        lock.lock();
        try {
            if (observed != null && observed == activity) {
                if (observed.context != null) {
                    ContextState.of(observed.context).setRollbackOnly(reason);
                }
                observed.interrupt.accept(reason);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Creates the permit for a new branch of this thread's transaction. */
    public static BranchPermit ofNewBranch(TransactionId transaction) {
        return new BranchPermit(transaction, countOtherBranches());
    }

    /**
     * Counts the transaction's branches elsewhere. To avoid deadlocks, a full pool serves transactions with more of them
     * first. A caller of an earlier release names only the branches that wait for its call, hence the maximum.
     */
    private static int countOtherBranches() {
        TransactionContext context = TransactionContext.current();
        return context == null
                ? 0
                : Math.max(
                        ContextState.of(context).live().size(),
                        ContextState.of(context).waiting().size());
    }
}
