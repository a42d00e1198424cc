package io.assent.participant.internal.jdbc.dialect.postgresql;

import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.CheckingResource;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;

/**
 * Runs a branch as an ordinary PostgreSQL transaction until it is prepared. It replaces the driver's XA interface,
 * which has these drawbacks:
 *
 * <ul>
 *   <li>It takes a round trip to begin.
 *   <li>It reports success when the server rolls a failed transaction back instead of preparing it.
 *   <li>It ignores the warning of a {@link StandbyWait}.
 *   <li>The server plans its query for the prepared transactions every time.
 * </ul>
 *
 * <p>Prepared transactions get the same names that the driver would give them. Auto-commit must be off while the
 * connection has a branch, and on at all other times.
 */
final class PostgresXaResource implements XAResource, CheckingResource {

    private static final String LIST_PREPARED = "SELECT gid FROM pg_prepared_xacts"
            + " WHERE database = current_database() AND pg_has_role(current_user, owner, 'member')";

    private static final String NO_SUCH_TRANSACTION = "42704";
    private static final String IN_FAILED_TRANSACTION = "25P02";
    private static final String FEATURE_NOT_SUPPORTED = "0A000";

    /** Plain SQL cannot raise an error, so a failed check casts this text to a number. */
    private static final String NOT_INTACT = "the transaction of the branch has been ended";

    private final XAResource driver;
    private final Connection connection;
    private final Supplier<String> role;

    /** Whether the connection has a branch that has not been prepared, committed or rolled back. */
    private boolean hasOpenBranch;

    /**
     * Creates the resource of one connection.
     *
     * @param driver the driver's XA interface, used only for the rollback of a prepared branch and for {@link #forget}
     * @param role returns the role of the pool's connections as an SQL literal
     */
    PostgresXaResource(XAResource driver, Connection connection, Supplier<String> role) {
        this.driver = driver;
        this.connection = connection;
        this.role = role;
    }

    @Override
    public void start(Xid xid, int flags) {
        hasOpenBranch = true;
    }

    @Override
    public void end(Xid xid, int flags) {}

    @Override
    public int prepare(Xid xid) throws XAException {
        return prepareIfIntact(xid, "true");
    }

    /**
     * Sends three statements in one round trip. After any error, the server skips the remaining ones.
     *
     * <ol>
     *   <li>Restore the pool's role, in case a function has changed it unnoticed. The role that prepares a transaction
     *       owns it, and no other role can finish it. A failed transaction rejects this statement, whereas PREPARE
     *       would roll it back without an error (rule P10).
     *   <li>Fail unless the SQL {@code condition} holds. The caller uses it to detect that the branch has lost work.
     *   <li>Prepare.
     * </ol>
     */
    @Override
    public int prepareIfIntact(Xid xid, String condition) throws XAException {
        try {
            StandbyWait.execute(
                    connection,
                    "SET ROLE " + role.get() + "; SELECT (CASE WHEN " + condition + " THEN '1' ELSE '" + NOT_INTACT
                            + "' END)::int; PREPARE TRANSACTION '" + PostgresXid.nameOf(xid) + "'");
        } catch (SQLException e) {
            throw prepareFailure(e);
        }
        hasOpenBranch = false;
        return XA_OK;
    }

    /** Reports a failed condition and a failed transaction as a rollback, because the branch has lost work. */
    private static XAException prepareFailure(SQLException cause) {
        boolean conditionFailed = String.valueOf(cause.getMessage()).contains(NOT_INTACT);
        if (conditionFailed) {
            return failure(XAException.XA_RBROLLBACK, new SQLException(BuiltInDialect.DAMAGED));
        }
        if (IN_FAILED_TRANSACTION.equals(cause.getSQLState())) {
            String message = BuiltInDialect.DAMAGED + ": " + cause.getMessage();
            return failure(XAException.XA_RBROLLBACK, new SQLException(message, cause));
        }
        if (FEATURE_NOT_SUPPORTED.equals(cause.getSQLState())) {
            String message =
                    "PostgreSQL cannot prepare a transaction that has used temporary objects, LISTEN, NOTIFY or"
                            + " a cursor WITH HOLD";
            return failure(new SQLException(message, FEATURE_NOT_SUPPORTED, cause));
        }
        return failure(cause);
    }

    @Override
    public void commit(Xid xid, boolean onePhase) throws XAException {
        if (!onePhase) {
            commitPrepared(xid);
            return;
        }
        try {
            connection.commit();
            StandbyWait.requireCompleted(connection.getWarnings());
            hasOpenBranch = false;
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    private void commitPrepared(Xid xid) throws XAException {
        try {
            StandbyWait.execute(connection, "COMMIT PREPARED '" + PostgresXid.nameOf(xid) + "'");
        } catch (SQLException e) {
            throw NO_SUCH_TRANSACTION.equals(e.getSQLState()) ? failure(XAException.XAER_NOTA, e) : failure(e);
        }
    }

    /**
     * Rolls back the branch. Unlike a commit, a rollback is not checked for the confirmation of a standby. The SDK next
     * commits the row that marks the branch as aborted, and the confirmation of that commit covers the rollback.
     */
    @Override
    public void rollback(Xid xid) throws XAException {
        if (!hasOpenBranch) {
            driver.rollback(xid);
            return;
        }
        try {
            connection.rollback();
            hasOpenBranch = false;
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    private static XAException failure(SQLException cause) {
        boolean violatesConstraint = String.valueOf(cause.getSQLState()).startsWith("23");
        return failure(violatesConstraint ? XAException.XA_RBINTEGRITY : XAException.XAER_RMFAIL, cause);
    }

    private static XAException failure(int code, SQLException cause) {
        XAException failure = new XAException(code);
        failure.initCause(cause);
        return failure;
    }

    @Override
    public Xid[] recover(int flags) throws XAException {
        if ((flags & TMSTARTRSCAN) == 0) {
            return new Xid[0];
        }
        try {
            return Sql.column(connection, 0, LIST_PREPARED).stream()
                    .flatMap(name -> PostgresXid.parse(name).stream())
                    .toArray(Xid[]::new);
        } catch (SQLException e) {
            throw failure(XAException.XAER_RMERR, e);
        }
    }

    @Override
    public void forget(Xid xid) throws XAException {
        driver.forget(xid);
    }

    @Override
    public boolean isSameRM(XAResource other) {
        return other == this;
    }

    @Override
    public int getTransactionTimeout() {
        return 0;
    }

    @Override
    public boolean setTransactionTimeout(int seconds) {
        return false;
    }
}
