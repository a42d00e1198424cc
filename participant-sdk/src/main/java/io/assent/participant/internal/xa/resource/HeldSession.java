package io.assent.participant.internal.xa.resource;

import io.assent.participant.internal.jdbc.dialect.BranchXid;
import io.assent.participant.internal.jdbc.pool.BorrowedSession;
import java.sql.SQLException;
import javax.transaction.xa.XAException;
import org.jspecify.annotations.Nullable;

/**
 * The database session that one {@link XaBranch} has borrowed from the pool, if any, and the state of that session.
 *
 * <pre>
 * DETACHED --attach--&gt; ACTIVE --endWork--&gt; ENDED --release or discard--&gt; DETACHED
 *                        ^-----restarted-----'
 * </pre>
 *
 * <p>At the deadline, another thread may take the session away while a unit of work is running. An operation therefore
 * gets the session once, and passes it to the methods that act on it.
 */
final class HeldSession {

    private enum State {
        /** There is no session: the branch has not been opened here, or has given its session back. */
        DETACHED,
        /** The session's statements belong to the branch. */
        ACTIVE,
        /**
         * XA end has been called, and must not be repeated, because only H2 allows a second call. The session is kept
         * until the branch is prepared, or until the decision on an engine that needs the session for that long. After
         * a failure, it is kept until {@link XaBranch#readFacts} or a rollback.
         */
        ENDED
    }

    private final BranchXid xid;

    private State state = State.DETACHED;

    /** Null if and only if the state is {@code DETACHED}. */
    private volatile @Nullable BorrowedSession borrowed;

    private boolean hasBranchRow;

    /** Whether the session may return to the pool. Once false, it stays false. */
    private boolean reusable = true;

    HeldSession(BranchXid xid) {
        this.xid = xid;
    }

    /** Keeps a session on which the XA branch has been started. */
    void attach(BorrowedSession held) {
        borrowed = held;
        state = State.ACTIVE;
    }

    /** Records that the XA branch has been started again on the same session. */
    void restarted() {
        state = State.ACTIVE;
    }

    @Nullable
    BorrowedSession current() {
        return borrowed;
    }

    /**
     * Returns the session, or throws if there is none, as when the deadline has rolled back the branch of a running
     * unit.
     */
    BorrowedSession require() throws SQLException {
        BorrowedSession held = borrowed;
        if (held == null) {
            throw new SQLException("The transaction has timed out, and its branch has been rolled back");
        }
        return held;
    }

    boolean isActive() {
        return state == State.ACTIVE;
    }

    /**
     * Returns whether the session has inserted the branch row, or has deferred the insert until the prepare at the
     * latest (rule P3). Only a branch whose work is declared read-only may continue without the row.
     */
    boolean hasBranchRow() {
        return hasBranchRow;
    }

    void setHasBranchRow(boolean inserted) {
        hasBranchRow = inserted;
    }

    /** Applies the network timeout for the SDK's own statements, if there is a session. */
    void useSdkTimeout() {
        BorrowedSession held = borrowed;
        if (held != null) {
            held.session().networkTimeout().useSdkTimeout();
        }
    }

    /** Calls XA end with this flag, unless it has been called already. */
    void endWork(BorrowedSession held, int flag) throws XAException {
        if (isActive()) {
            state = State.ENDED;
            held.session().end(xid, flag);
        }
    }

    /** Makes {@link #release} close the session. */
    void preventReuse() {
        reusable = false;
    }

    /** Returns the session to the pool, unless it must not be reused. */
    void release(BorrowedSession held) {
        detach();
        if (reusable) {
            held.release();
        } else {
            held.discard();
        }
    }

    /** Closes the session. */
    void discard(BorrowedSession held) {
        detach();
        held.discard();
    }

    private void detach() {
        state = State.DETACHED;
        borrowed = null;
        hasBranchRow = false;
    }
}
