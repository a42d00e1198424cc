package io.assent.participant.internal.jdbc.dialect.h2;

import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.BranchResource;
import java.lang.reflect.Field;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Reads H2's lock waits, which only an administrator can see. */
final class H2LockWaits implements LockWaits {

    private static final int GENERAL_ERROR = 50000;

    @Override
    public List<BlockedSession> read(Connection connection, BranchResource database, DatabaseTraits traits)
            throws SQLException {
        try {
            return LockWaits.query(
                    connection,
                    "SELECT SESSION_ID, BLOCKER_ID FROM INFORMATION_SCHEMA.SESSIONS WHERE BLOCKER_ID IS NOT NULL");
        } catch (SQLException e) {
            if (e.getErrorCode() != GENERAL_ERROR) {
                throw e;
            }
            return List.of(); // H2 fails with this error if another session commits during the query.
        }
    }

    @Override
    public String sessionOf(Connection connection) throws SQLException {
        return Long.toString(Sql.number(connection, "SELECT SESSION_ID()"));
    }

    /**
     * Interrupts the thread if it waits for a row lock, because nothing else ends that wait early.
     *
     * <p>An interrupt at any other moment could hit a file access, which closes the database. The thread waits on the
     * monitor of the blocking transaction, and cannot continue without acquiring it. This method therefore holds that
     * monitor while it checks and interrupts the thread.
     */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public void wake(Connection connection, Thread thread) throws SQLException {
        if (!(connection.unwrap(JdbcConnection.class).getSession() instanceof SessionLocal session)) {
            return; // The session is in another process, and waits until its lock timeout.
        }
        Object waiter = field(session, "transaction");
        Object blocker = field(waiter, "blockingTransaction");
        if (blocker != null) {
            synchronized (blocker) {
                if (thread.getState() == Thread.State.TIMED_WAITING
                        && field(waiter, "blockingTransaction") == blocker) {
                    thread.interrupt();
                }
            }
        }
    }

    private static @Nullable Object field(@Nullable Object owner, String name) {
        Field field = owner == null ? null : ReflectionUtils.findField(owner.getClass(), name);
        return field != null && field.trySetAccessible() ? ReflectionUtils.getField(field, owner) : null;
    }
}
