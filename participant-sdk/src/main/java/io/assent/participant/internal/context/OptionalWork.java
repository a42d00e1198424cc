package io.assent.participant.internal.context;

import io.assent.protocol.AbortReason;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the work of an incoming request that the caller has marked as an optional call. The caller may commit the
 * transaction after an error response, so a failure of the request need not abort the transaction.
 *
 * <p>The caller infers from the status of the response whether the work exists, so the two must agree:
 *
 * <ul>
 *   <li>Before an error response, {@link #beforeError} undoes all work of the request, unless {@link #keepUnlessFailed}
 *       applies. If the undo is impossible, the transaction aborts. It would otherwise commit work that the caller
 *       believes to have failed.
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
        /** The status of the response has not been decided yet. */
        WORKING,
        /** The caller may see a response that implies that the work exists. */
        REPORTED,
        /** The caller may see a response that implies that no work exists. */
        UNDOING
    }

    private final RollbackMark rollback;

    /** Supplies the participant that the reason for an abort names. */
    private final Supplier<Optional<String>> participant;

    /** One action for each unit of work and each writing call to another service, with the latest first. */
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
     * @return false if the request's earlier work is already being undone, so that this work must be undone at once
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
        Runnable undo = () -> reportUndoFailure("it has called " + host);
        if (!addWork(undo)) {
            undo.run();
        }
    }

    /**
     * Reports that work of the failed request cannot be undone. This aborts the transaction, which would otherwise
     * commit that work.
     */
    public void reportUndoFailure(String cause) {
        rollback.set(new AbortReason(
                AbortReason.Code.VOTE_NO,
                participant.get().orElse(null),
                "an optional call failed and cannot be undone, because " + cause));
    }

    /**
     * Postpones an abort until the status of the response is known. With an error response, the work is undone instead,
     * and the transaction need not abort.
     *
     * @return false if a response already implies that the work exists, so that the transaction must abort now
     */
    public synchronized boolean deferAbort(AbortReason reason) {
        if (deferredAbort == null) {
            deferredAbort = reason;
        }
        return state != State.REPORTED;
    }

    /** Makes {@link #beforeError} keep the work, unless a part of it has failed or has been undone. */
    public synchronized void keepUnlessFailed() {
        keepRequested = true;
    }

    /**
     * Called before a response that is not an error, or whose status is still unknown. Aborts the transaction if some
     * of the work has failed or has been undone.
     */
    public synchronized void beforeSuccess() {
        if (deferredAbort != null) {
            rollback.set(deferredAbort);
        } else if (state == State.UNDOING) {
            rollback.set("the error response to an optional call was replaced after its work had been undone");
        } else {
            state = State.REPORTED;
        }
    }

    /**
     * Called before an error response, to undo or keep the work. An undo that fails makes the transaction
     * rollback-only, and the result is then meaningless.
     */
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
