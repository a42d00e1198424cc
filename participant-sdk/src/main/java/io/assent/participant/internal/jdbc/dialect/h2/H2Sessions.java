package io.assent.participant.internal.jdbc.dialect.h2;

import java.sql.Connection;
import java.sql.SQLException;
import org.h2.engine.Session;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;

/**
 * Closes a session that another thread may be using. JDBC cannot do that safely: H2 ignores {@code abort}, and its XA
 * connections switch auto-commit on before they close.
 */
final class H2Sessions {

    private H2Sessions() {}

    static void close(Connection connection, H2Guard guard) throws SQLException {
        Session session = connection.unwrap(JdbcConnection.class).getSession();
        if (session == null) {
            return;
        }
        try {
            // The running statement may be waiting for a commit that needs the guard, so it is awaited first.
            session.cancel();
            betweenStatements(session, () -> {});
            guard.serialize(() -> betweenStatements(session, session::close));
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    private static void betweenStatements(Session session, Runnable action) {
        session.lock();
        try {
            action.run();
        } finally {
            session.unlock();
        }
    }
}
