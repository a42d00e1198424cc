package io.assent.participant.internal.jdbc.pool;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a physical connection at most once. A requested close is postponed while the connection holds a prepared
 * branch that closing would lose (rule P8). This class is thread-safe, because the pool closes connections on its own
 * threads.
 */
final class CloseGuard {

    private static final Logger LOG = LoggerFactory.getLogger(CloseGuard.class);

    private enum State {
        OPEN,
        HOLDS_PREPARED_BRANCH,
        /** A close has been requested, and happens when the prepared branch has ended. */
        CLOSE_POSTPONED,
        CLOSED
    }

    private final Runnable closeConnection;
    private final ReentrantLock lock = new ReentrantLock();
    private State state = State.OPEN;

    CloseGuard(Runnable closeConnection) {
        this.closeConnection = closeConnection;
    }

    void branchPrepared() {
        change(current -> current == State.OPEN ? State.HOLDS_PREPARED_BRANCH : current);
    }

    /** Records that the connection holds no branch any more, and returns whether it is still open. */
    boolean branchEnded() {
        State next = change(current -> switch (current) {
            case OPEN, HOLDS_PREPARED_BRANCH -> State.OPEN;
            case CLOSE_POSTPONED, CLOSED -> State.CLOSED;
        });
        return next == State.OPEN;
    }

    /** Closes the connection now, or after its prepared branch has ended if it holds one. */
    void requestClose() {
        State next = change(current -> switch (current) {
            case OPEN, CLOSED -> State.CLOSED;
            case HOLDS_PREPARED_BRANCH, CLOSE_POSTPONED -> State.CLOSE_POSTPONED;
        });
        if (next == State.CLOSE_POSTPONED) {
            LOG.info("A connection holds a prepared branch and will be closed when the branch is decided");
        }
    }

    void closeNow() {
        change(current -> State.CLOSED);
    }

    private State change(UnaryOperator<State> transition) {
        lock.lock();
        try {
            State before = state;
            state = transition.apply(before);
            if (state == State.CLOSED && before != State.CLOSED) {
                closeConnection.run();
            }
            return state;
        } finally {
            lock.unlock();
        }
    }
}
