package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The work of a received request that its caller has marked as optional. That caller may commit the transaction after
 * an error response, so a failure here need not abort it.
 *
 * <p>The status of the response must tell the caller the truth about the work:
 *
 * <ul>
 *   <li>Before an error response, {@link #beforeError} undoes all work of the request. If it cannot, the transaction
 *       aborts, because it would commit work that the caller believes to have failed.
 *   <li>Before any other response, {@link #beforeSuccess} aborts the transaction if some of the work has failed.
 * </ul>
 *
 * <p>After an undo, the branches stay open and still count the call, because they vote NO if their number of calls
 * differs from the initiator's (rule L8). This class is thread-safe.
 */
public final class OptionalWork {

    /** The fate of the work of an optional call that has failed. */
    public enum Result {
        UNDONE,
        /** The work stays, as when the called method has declared that its exception causes no rollback. */
        KEPT
    }

    private enum State {
        /** No response has been prepared yet. */
        WORKING,
        /** The caller may see a response that implies that the work exists. */
        REPORTED,
        /** The caller may see a response that implies that no work exists. */
        UNDOING
    }

    private final RollbackMark rollback;

    /** Supplies the participant that the reason for an abort names. */
    private final Supplier<Optional<String>> participant;

    /** Latest first. It has one entry for each unit of work and each writing call of the request. */
    private final Deque<Runnable> undoActions = new ArrayDeque<>();

    private State state = State.WORKING;

    /** The first abort that {@link #deferAbort} has postponed. */
    private @Nullable AbortReason deferredAbort;

    private boolean keepRequested;

    OptionalWork(RollbackMark rollback, Supplier<Optional<String>> participant) {
        this.rollback = rollback;
        this.participant = participant;
    }

    /**
     * Registers work that has succeeded.
     *
     * @param undo undoes the work, or aborts the transaction
     * @return false if the request has already failed, so that the work must be undone at once
     */
    public synchronized boolean addWork(Runnable undo) {
        if (state == State.UNDOING) {
            return false;
        }
        undoActions.push(undo);
        return true;
    }

    /** Records a call that has changed data in another service, which no error response can undo. */
    void addWritingCall(String host) {
        Runnable undo = () -> cannotUndo("it has called " + host);
        if (!addWork(undo)) {
            undo.run();
        }
    }

    /** Aborts the transaction, because work of the failed request would otherwise commit. */
    public void cannotUndo(String cause) {
        rollback.set(new AbortReason(
                AbortReason.Code.VOTE_NO,
                participant.get().orElse(null),
                "an optional call failed and cannot be undone, because " + cause));
    }

    /**
     * Postpones an abort until the status is known, because an error response needs none.
     *
     * @return false if a response already implies that the work exists, so that the transaction must abort now
     */
    public synchronized boolean deferAbort(AbortReason reason) {
        if (deferredAbort == null) {
            deferredAbort = reason;
        }
        return state != State.REPORTED;
    }

    /** Keeps the work despite an error response, unless a part of it has been rolled back. */
    public synchronized void keep() {
        keepRequested = true;
    }

    /** Prepares a response that is not an error, or whose status is still unknown. */
    public synchronized void beforeSuccess() {
        if (deferredAbort != null) {
            rollback.set(deferredAbort);
        } else if (state == State.UNDOING) {
            rollback.set("the error response to an optional call was replaced after its work had been undone");
        } else {
            state = State.REPORTED;
        }
    }

    /** Prepares an error response. The result is meaningless if the transaction is then rollback-only. */
    public Result beforeError() {
        List<Runnable> actions;
        synchronized (this) {
            boolean workIsIntact = deferredAbort == null && state != State.UNDOING;
            if (keepRequested && workIsIntact) {
                state = State.REPORTED;
                return Result.KEPT;
            }
            state = State.UNDOING;
            actions = List.copyOf(undoActions);
            undoActions.clear();
        }
        // Without the lock, because an action waits for any local transaction that is running in its branch.
        actions.forEach(Runnable::run);
        return Result.UNDONE;
    }
}
