package io.assent.participant.internal.jdbc;

import java.sql.Connection;
import java.util.function.Consumer;

/**
 * An XA session that is borrowed from the pool until {@link #giveBack} or {@link #discard} is called.
 *
 * @param connection the pool's JDBC connection for the session
 * @param session the session
 * @param ending notifies the pool that the lease has ended, and whether the session is reusable
 */
record XaLease(Connection connection, XaSession session, Consumer<Boolean> ending) {

    /** Returns a session that holds no branch to the pool. */
    void giveBack() {
        boolean reusable = session.leave();
        ending.accept(session.settle() && reusable);
    }

    /** Closes the session permanently. The database rolls back any work on it that has not been prepared. */
    void discard() {
        session.terminate();
        ending.accept(false);
    }
}
