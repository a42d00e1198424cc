package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Handles the calls on the JDBC connection of an {@link XaSession}.
 *
 * <p>While the session has a branch, only the transaction's decision may end its work. The handler therefore ignores
 * {@code commit}, a full {@code rollback}, {@code setAutoCommit} and {@code setReadOnly}, and manages savepoints with
 * SQL statements. Without a branch, these calls reach the driver.
 *
 * <p>On MariaDB and MySQL, auto-commit stays off between branches to save round trips. Without a branch, {@code
 * createStatement}, {@code prepareStatement} and {@code getAutoCommit} therefore switch auto-commit on again first.
 */
final class SessionConnectionHandler implements InvocationHandler {

    private final XaSession session;

    /** The driver's connection. */
    private final Connection physical;

    private final Dialect dialect;

    /** The number of the last savepoint. */
    private int latestSavepoint;

    /** The session's cached isolation level, or {@link Connection#TRANSACTION_NONE} if it is unknown. */
    private int isolation = Connection.TRANSACTION_NONE;

    SessionConnectionHandler(XaSession session, Connection physical, Dialect dialect) {
        this.session = session;
        this.physical = physical;
        this.dialect = dialect;
    }

    int latestSavepoint() {
        return latestSavepoint;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        boolean asksForSession = args != null && args[0] == XaSession.class;
        if (!asksForSession && preventsRestart(method)) {
            session.isolationControl().markUsed(); // Keeps the branch at its current isolation level.
        }
        return switch (method.getName()) {
            case "close", "abort" -> {
                session.requestClose();
                yield null;
            }
            case "unwrap" -> asksForSession ? session : forward(method, args);
            case "isWrapperFor" -> asksForSession ? (Object) true : forward(method, args);
            case "getMetaData" -> session.isolationControl().observe(physical.getMetaData());
            case "getAutoCommit" -> {
                session.restoreAutoCommit();
                yield session.isInBranch() ? false : forward(method, args);
            }
            case "createStatement", "prepareStatement" -> {
                session.restoreAutoCommit();
                yield forward(method, args);
            }
            case "commit", "setAutoCommit", "setReadOnly" -> session.isInBranch() ? null : forward(method, args);
            case "setSavepoint" -> session.isInBranch() ? setSavepoint(args) : forward(method, args);
            case "rollback" -> session.isInBranch() ? rollBackTo(args) : forward(method, args);
            case "releaseSavepoint" -> session.isInBranch() ? release(args) : forward(method, args);
            case "getTransactionIsolation" -> isolation();
            case "setTransactionIsolation" -> {
                // On H2 this would commit what the branch has done so far.
                if (session.isInBranch()) {
                    throw new SQLException("The isolation level of an open branch cannot be changed");
                }
                isolation = Connection.TRANSACTION_NONE;
                yield forward(method, args);
            }
            default -> forward(method, args);
        };
    }

    /**
     * Returns whether this call rules out a restart of the branch at another isolation level. {@link IsolationControl}
     * restarts by rolling back, which would undo the call's effect. A savepoint does not count, because it is set again
     * after a restart.
     */
    private static boolean preventsRestart(Method method) {
        return IsolationControl.isUse(method) && !method.getName().equals("setSavepoint");
    }

    /** Returns the isolation level. It is cached, because each branch needs it and a query costs a round trip. */
    private int isolation() throws SQLException {
        if (isolation == Connection.TRANSACTION_NONE) {
            isolation = physical.getTransactionIsolation();
        }
        return isolation;
    }

    private Savepoint setSavepoint(Object @Nullable [] args) throws SQLException {
        latestSavepoint++;
        BranchSavepoint savepoint = new BranchSavepoint(
                latestSavepoint, "assent_savepoint_" + latestSavepoint, args == null ? null : (String) args[0]);
        session.isolationControl().runRepeatably(() -> dialect.setSavepoint(physical, savepoint.identifier()));
        return savepoint;
    }

    /** Rolls back to a savepoint. A full rollback, which has no arguments, is ignored. */
    private @Nullable Object rollBackTo(Object @Nullable [] args) throws SQLException {
        if (args != null) {
            BranchSavepoint savepoint = BranchSavepoint.of(args[0]);
            dialect.rollBackTo(physical, savepoint.identifier());
            session.rolledBackTo(savepoint);
        }
        return null;
    }

    private @Nullable Object release(Object @Nullable [] args) throws SQLException {
        dialect.releaseSavepoint(
                physical, BranchSavepoint.of(Objects.requireNonNull(args)[0]).identifier());
        return null;
    }

    private @Nullable Object forward(Method method, Object @Nullable [] args) throws Throwable {
        return JdbcProxies.forward(physical, method, args);
    }
}
