package io.assent.participant.internal.jdbc.dialect.postgresql;

import io.assent.participant.internal.jdbc.dialect.BranchXid;
import io.assent.participant.internal.jdbc.dialect.PipelinedPrepare;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.jspecify.annotations.Nullable;

/**
 * Runs a branch as an ordinary PostgreSQL transaction until it is prepared. The driver's XA interface takes a round
 * trip to begin, and cannot send the integrity check together with the prepare. Prepared transactions have the driver's
 * names, and the driver completes them. The connection must not be in auto-commit mode.
 */
final class PostgresXaResource implements XAResource, PipelinedPrepare {

    private static final Pattern BRANCH_NAME = Pattern.compile(BranchXid.FORMAT_ID + "_([A-Za-z0-9+/]{34}==)_.*");

    private final XAResource driver;
    private final Connection connection;
    private boolean live;

    PostgresXaResource(XAResource driver, Connection connection) {
        this.driver = driver;
        this.connection = connection;
    }

    /** Returns the transaction in the name of a prepared transaction, or null if that is not a branch. */
    static @Nullable TransactionId transactionOf(String name) {
        Matcher branch = BRANCH_NAME.matcher(name);
        return branch.matches() ? TransactionId.ofBytes(Base64.getDecoder().decode(branch.group(1))) : null;
    }

    @Override
    public void start(Xid xid, int flags) {
        live = true;
    }

    @Override
    public void end(Xid xid, int flags) {}

    @Override
    public int prepare(Xid xid) throws XAException {
        return prepareIf("SELECT 1", xid);
    }

    /**
     * Prepares the branch if the query returns a row. Otherwise a division by zero keeps the server from continuing.
     */
    @Override
    public int prepareIf(String query, Xid xid) throws XAException {
        Base64.Encoder base64 = Base64.getEncoder();
        String name = xid.getFormatId() + "_" + base64.encodeToString(xid.getGlobalTransactionId()) + "_"
                + base64.encodeToString(xid.getBranchQualifier());
        try {
            Sql.execute(
                    connection,
                    "SELECT 1 / COUNT(*) FROM (" + query + ") AS intact; PREPARE TRANSACTION '" + name + "'");
        } catch (SQLException e) {
            boolean damaged = "22012".equals(e.getSQLState()) || "25P02".equals(e.getSQLState());
            throw damaged
                    ? failure(XAException.XA_RBROLLBACK, new SQLException(DAMAGED + ": " + e.getMessage(), e))
                    : failure(e);
        }
        live = false;
        return XA_OK;
    }

    @Override
    public void commit(Xid xid, boolean onePhase) throws XAException {
        if (!onePhase) {
            driver.commit(xid, false);
            return;
        }
        try {
            connection.commit();
            live = false;
        } catch (SQLException e) {
            throw failure(e);
        }
    }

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
        return driver.recover(flags);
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
