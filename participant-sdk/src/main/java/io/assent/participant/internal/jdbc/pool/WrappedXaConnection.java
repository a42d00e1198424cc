package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import javax.sql.ConnectionEventListener;
import javax.sql.StatementEventListener;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The XA connection of a driver that wraps the database's own driver, such as the AWS Advanced JDBC Wrapper.
 *
 * <p>Statements pass through the wrapper, which may log or rewrite them. The commands that prepare and complete a
 * branch go directly to the inner connection, so that the wrapper cannot repeat them on another connection. Once the
 * wrapper has replaced its inner connection, as in a failover, this XA connection counts as lost.
 */
final class WrappedXaConnection implements XAConnection {

    private static final Logger LOG = LoggerFactory.getLogger(WrappedXaConnection.class);

    private final Connection wrapper;
    private final Class<? extends Connection> innerType;
    private final Connection inner;
    private final XAConnection innerXa;

    WrappedXaConnection(
            Connection wrapper, Class<? extends Connection> innerType, Connection inner, XAConnection innerXa)
            throws SQLException {
        this.wrapper = wrapper;
        this.innerType = innerType;
        this.inner = inner;
        this.innerXa = innerXa;
        // When the AWS wrapper gives up an inner connection, it restores the first auto-commit mode that it has seen
        // there. Switching auto-commit on would commit an open branch on PostgreSQL. The first two calls therefore make
        // the wrapper see the mode "off" first, and the third returns to the usual mode of a new connection.
        inner.setAutoCommit(false);
        wrapper.setAutoCommit(false);
        wrapper.setAutoCommit(true);
    }

    @Override
    public Connection getConnection() {
        return untilReplaced(wrapper);
    }

    /** Returns a connection that bypasses the wrapper, for a dialect that prepares with its own SQL. */
    Connection direct() {
        return untilReplaced(inner);
    }

    private Connection untilReplaced(Connection target) {
        return JdbcProxies.of(Connection.class, target, (proxy, method, args) -> switch (method.getName()) {
            case "close" -> {
                close();
                yield null;
            }
            case "isClosed" -> inner.isClosed() || isReplaced();
            default -> {
                if (isReplaced()) {
                    throw new SQLNonTransientConnectionException(
                            "The JDBC driver has switched to another database connection, on which a branch cannot"
                                    + " continue. Retry the whole distributed transaction.",
                            "08003");
                }
                yield JdbcProxies.forward(target, method, args);
            }
        });
    }

    @SuppressWarnings("ReferenceEquality") // Only the same object is known to be the same session.
    private boolean isReplaced() throws SQLException {
        return wrapper.unwrap(innerType) != inner;
    }

    @Override
    public XAResource getXAResource() throws SQLException {
        return innerXa.getXAResource();
    }

    /** Closes the wrapper last. It may restore auto-commit when it closes, which would commit an open transaction. */
    @Override
    public void close() throws SQLException {
        try (wrapper) {
            closeReplacement();
            innerXa.close();
        }
    }

    private void closeReplacement() {
        try {
            if (isReplaced()) {
                wrapper.unwrap(innerType).close();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("The connection behind a wrapping driver was already closed or broken", e);
        }
    }

    @Override
    public void addConnectionEventListener(ConnectionEventListener listener) {
        innerXa.addConnectionEventListener(listener);
    }

    @Override
    public void removeConnectionEventListener(ConnectionEventListener listener) {
        innerXa.removeConnectionEventListener(listener);
    }

    @Override
    public void addStatementEventListener(StatementEventListener listener) {
        innerXa.addStatementEventListener(listener);
    }

    @Override
    public void removeStatementEventListener(StatementEventListener listener) {
        innerXa.removeStatementEventListener(listener);
    }
}
