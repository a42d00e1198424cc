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
 * Runs a branch as an ordinary PostgreSQL transaction until it is prepared. The driver's XA interface takes a round
 * trip to begin, reports success when the server rolls a failed transaction back instead of preparing it, ignores the
 * warning of a {@link StandbyWait}, and has its listing planned every time. Prepared transactions have the driver's
 * names. The connection must be in auto-commit mode exactly while it has no branch.
 */
final class PostgresXaResource implements XAResource, CheckingResource {

    private static final String LIST_PREPARED = "SELECT gid FROM pg_prepared_xacts"
            + " WHERE database = current_database() AND pg_has_role(current_user, owner, 'member')";

    private static final String NO_SUCH_TRANSACTION = "42704";

    /** Plain SQL cannot raise an error, so a failed check casts this text to a number. */
    private static final String NOT_INTACT = "the transaction of the branch has been ended";

    private final XAResource driver;
    private final Connection connection;
    private final Supplier<String> role;
    private boolean live;

    /** Creates the resource of one connection, with the role of the pool's connections as an SQL literal. */
    PostgresXaResource(XAResource driver, Connection connection, Supplier<String> role) {
        this.driver = driver;
        this.connection = connection;
        this.role = role;
    }

    @Override
    public void start(Xid xid, int flags) {
        live = true;
    }

    @Override
    public void end(Xid xid, int flags) {}

    @Override
    public int prepare(Xid xid) throws XAException {
        return prepareIfIntact(xid, "true");
    }

    /**
     * The role that prepares a transaction owns it, and no other role can finish it. The role is therefore restored
     * first, in case a function has changed it unnoticed. A failed transaction rejects that statement (rule P10). After
     * any error, the server skips the remaining statements.
     */
    @Override
    public int prepareIfIntact(Xid xid, String condition) throws XAException {
        try {
            StandbyWait.execute(
                    connection,
                    "SET ROLE " + role.get() + "; SELECT (CASE WHEN " + condition + " THEN '1' ELSE '" + NOT_INTACT
                            + "' END)::int; PREPARE TRANSACTION '" + PostgresXid.nameOf(xid) + "'");
        } catch (SQLException e) {
            if (String.valueOf(e.getMessage()).contains(NOT_INTACT)) {
                throw failure(XAException.XA_RBROLLBACK, new SQLException(BuiltInDialect.DAMAGED));
            }
            throw "25P02".equals(e.getSQLState())
                    ? failure(
                            XAException.XA_RBROLLBACK,
                            new SQLException(BuiltInDialect.DAMAGED + ": " + e.getMessage(), e))
                    : failure(e);
        }
        live = false;
        return XA_OK;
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
            live = false;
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

    /** The rollback needs no confirmation, because the commit of the branch's tombstone follows it. */
    @Override
    public void rollback(Xid xid) throws XAException {
        if (!live) {
            driver.rollback(xid);
            return;
        }
        try {
            connection.rollback();
            live = false;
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
