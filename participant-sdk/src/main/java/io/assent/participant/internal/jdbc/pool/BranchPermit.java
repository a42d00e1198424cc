package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A branch's claim on a connection of the pool, which {@link BranchAdmission} grants.
 *
 * <p>The permit is also the deadlock detector's view of the branch. The branch's thread calls {@link #begin}
 * before everything that can block, and {@link #end} after it. The detector finds the branch's lock waits by its
 * {@link #session}, and ends the wait of a victim with {@link #cancel}. This class is thread-safe.
 */
public final class BranchPermit {

    /**
     * One statement, or one wait for a connection or a file. Each is a new object, so that a late {@link #cancel}
     * cannot hit the next one.
     */
    public static final class Activity {
        private final Consumer<AbortReason> interrupt;

        /** The context of the branch's thread, or null. It is kept here because the detector runs on another thread. */
        private final @Nullable TransactionContext context = TransactionContext.current();

        private volatile @Nullable TransactionId blocker;

        private Activity(Consumer<AbortReason> interrupt) {
            this.interrupt = interrupt;
        }

        /**
         * Returns the transaction that holds the lock for which this activity waits outside the database, such as a
         * file's lock. Returns null if no such holder is known.
         */
        @Nullable
        public TransactionId blocker() {
            return blocker;
        }

        public void blockedBy(TransactionId holder) {
            blocker = holder;
        }

        private boolean runsInCalledService() {
            return context != null && !context.isInitiated();
        }
    }

    private final TransactionId transaction;

    /**
     * The number of other branches that the transaction was known to have when it asked for this permit. To avoid
     * deadlocks, a full pool serves transactions with more of them first.
     */
    private final int otherBranches;

    private final long requestedAt = System.nanoTime();

    /** Makes {@link #end} wait for a {@link #cancel} that is in progress. */
    private final ReentrantLock lock = new ReentrantLock();

    private volatile @Nullable String session;
    private volatile boolean sessionConfirmed;
    private volatile @Nullable Activity activity;

    /**
     * Creates a permit that has not been granted yet.
     *
     * @param otherBranches the number of other branches that the transaction is known to have
     */
    public BranchPermit(TransactionId transaction, int otherBranches) {
        this.transaction = transaction;
        this.otherBranches = otherBranches;
    }

    public TransactionId transaction() {
        return transaction;
    }

    int otherBranches() {
        return otherBranches;
    }

    /**
     * Returns whether the transaction may have other branches, so that this branch's wait for a connection can be part
     * of a deadlock. In the initiator, that is so only if other branches are known. A called service must always assume
     * it, because it does not learn of the branches that concurrent calls have opened.
     *
     * <p>Call this method only while the branch waits for a connection. It relies on the {@link Activity} of that wait
     * to tell a called service from the initiator.
     */
    boolean mayHaveOtherBranches() {
        Activity connectionWait = activity;
        return otherBranches > 0 || (connectionWait != null && connectionWait.runsInCalledService());
    }

    public long ageMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - requestedAt);
    }

    /** Returns the database's name for the branch's session, or null if it is unknown. */
    @Nullable
    public String session() {
        return session;
    }

    /**
     * Returns whether the session's name was read in the branch's own transaction. Otherwise the session may now serve
     * another transaction, because a pooler such as PgBouncer can give each transaction a different session.
     */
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

    /**
     * Begins an activity of this thread's transaction.
     *
     * @param interrupt makes the activity fail. {@link #cancel} calls it on another thread
     */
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

    /** Interrupts the observed activity and marks its transaction rollback-only, unless that activity has ended. */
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
     * Counts the transaction's other branches, by the longer of two lists. {@code live} normally has all open branches.
     * If that list was too long for its header, only the branches that wait for this call are known.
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
