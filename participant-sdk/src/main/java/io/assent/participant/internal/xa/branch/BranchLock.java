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
 * The lock of one {@link LiveBranch}, which is held for one event or one query.
 *
 * <p>A unit of work or a {@link BranchRead} lasts longer, and must not keep a coordinator's message waiting. It
 * therefore does not hold the lock, and others wait for its end in {@link #awaitTurn}. All methods except {@link #lock}
 * need the lock.
 *
 * <p>Each single call of a read holds the lock, so a stuck one would keep the deadline from ending the branch. A
 * thread that waits for the lock therefore cancels that call once the deadline has passed.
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

    /** Cancels the call that a read is making, or is null if there is none. */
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
     * Releases the lock for as long as the branch is busy.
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
