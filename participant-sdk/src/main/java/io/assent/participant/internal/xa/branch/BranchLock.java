package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.Deadline;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The lock of one {@link LiveBranch}. A thread holds it only for one step, such as an event of the branch or a query.
 *
 * <p>A unit of work or a <i>read</i>, which is a {@link BranchRead} with its series of queries, lasts longer and must
 * not keep a coordinator's message waiting. Neither therefore holds the lock from start to end. The next unit or read
 * waits in {@link #awaitTurn} instead.
 *
 * <p>A read does hold the lock during each {@link BranchRead#run}, such as the execution of a statement, so a stuck
 * call would prevent the branch from ending at its deadline. A thread that waits for the lock therefore cancels that
 * call once the deadline has passed.
 *
 * <p>The caller of every method except {@link #lock} must hold the lock.
 */
final class BranchLock {

    private static final long POLL_MILLIS = 250;

    private final TransactionId transaction;
    private final BranchTimers timers;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /** The thread that has open reads, which is null if and only if {@link #reads} is 0. */
    private @Nullable Thread reader;

    private int reads;

    /** Cancels the JDBC call that a read is making. It is null while no such call is running. */
    private volatile @Nullable Runnable cancelReadCall;

    BranchLock(TransactionId transaction, BranchTimers timers) {
        this.transaction = transaction;
        this.timers = timers;
    }

    /** Acquires the lock regardless of interrupts. */
    void lock() {
        boolean interrupted = false;
        boolean locked = lock.tryLock();
        while (!locked) {
            cancelOverdueReadCall();
            try {
                locked = lock.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void cancelOverdueReadCall() {
        Runnable cancel = cancelReadCall;
        if (cancel != null && timers.deadline().isOver()) {
            cancel.run();
        }
    }

    /** Releases the lock, and lets the waiting threads check whether it is their turn. */
    void unlock() {
        changed.signalAll();
        lock.unlock();
    }

    void readBegan() {
        reader = Thread.currentThread();
        reads++;
    }

    void readEnded() {
        if (--reads == 0) {
            reader = null;
        }
    }

    void readCallBegan(Runnable cancel) {
        cancelReadCall = cancel;
    }

    void readCallEnded() {
        cancelReadCall = null;
    }

    boolean isReadByOtherThread() {
        return reader != null && reader != Thread.currentThread();
    }

    /**
     * Waits until the branch is no longer busy. The lock is released during the wait, and is held again afterwards.
     *
     * @throws BranchRefusedException if the deadline expires first, or the thread is interrupted
     */
    void awaitTurn(BooleanSupplier busy, Deadline until) {
        try {
            while (busy.getAsBoolean()) {
                long left = until.left().toNanos();
                if (left <= 0 || (changed.awaitNanos(left) <= 0 && busy.getAsBoolean())) {
                    throw new BranchRefusedException(
                            ProblemType.TRANSACTION_OVER,
                            transaction,
                            "The transaction timed out while another call was using this branch. Begin a new"
                                    + " transaction.");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BranchRefusedException(
                    ProblemType.NOT_READY,
                    transaction,
                    "Interrupted while waiting for another call to release this branch");
        }
    }
}
