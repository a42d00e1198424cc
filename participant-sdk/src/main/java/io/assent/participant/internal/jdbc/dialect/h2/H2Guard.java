package io.assent.participant.internal.jdbc.dialect.h2;

import io.assent.participant.DatabaseGuard;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import org.jspecify.annotations.Nullable;

/**
 * Serializes commit, prepare and rollback across all connections to an H2 database.
 *
 * <p>Each of these makes H2 write its tables, indexes, undo logs and list of prepared transactions to disk. H2 captures
 * them one after the other ({@code MVStore#collectChangedMapRoots}) while other connections keep working. After a
 * crash, another transaction's rows may then predate its commit while the undo log postdates it, which loses a prepared
 * branch or leaves half of a commit.
 *
 * <p>In addition, an ending transaction releases its number before it removes its name from the prepared list
 * ({@code TransactionStore#endTransaction}). It can therefore remove the name of a branch that has been prepared under
 * the same number in the meantime. Serialization prevents both problems.
 *
 * <p>Statements still run concurrently, because they may wait for each other's locks. An auto-commit statement that may
 * modify data runs in an explicit transaction, whose commit is serialized.
 */
final class H2Guard implements DatabaseGuard {

    /** The connection methods that may end a transaction. */
    private static final Set<String> TRANSACTION_ENDING_METHODS =
            Set.of("commit", "rollback", "setAutoCommit", "setTransactionIsolation", "close", "abort");

    private final ReentrantLock lock = new ReentrantLock(true);

    /** A call that runs while no other connection is ending a transaction. */
    @FunctionalInterface
    private interface JdbcCall {
        @Nullable
        Object run() throws Throwable;
    }

    @Override
    public Connection connection(Connection connection) {
        return JdbcProxies.of(Connection.class, connection, (proxy, method, args) -> switch (method.getName()) {
            case "createStatement" -> statement(connection, (Connection) proxy, "", method, args);
            case "prepareStatement", "prepareCall" ->
                statement(connection, (Connection) proxy, (String) args[0], method, args);
            default ->
                TRANSACTION_ENDING_METHODS.contains(method.getName())
                        ? withLock(() -> JdbcProxies.forward(connection, method, args))
                        : JdbcProxies.forward(connection, method, args);
        });
    }

    @Override
    public XAConnection xaConnection(XAConnection connection) {
        return JdbcProxies.of(XAConnection.class, connection, (proxy, method, args) -> switch (method.getName()) {
            case "getConnection" ->
                connection((Connection) Objects.requireNonNull(withLock(connection::getConnection)));
            case "getXAResource" -> resource(connection.getXAResource());
            default -> withLock(() -> JdbcProxies.forward(connection, method, args));
        });
    }

    private XAResource resource(XAResource resource) {
        return JdbcProxies.of(
                XAResource.class,
                resource,
                (proxy, method, args) -> withLock(() -> JdbcProxies.forward(resource, method, args)));
    }

    private Statement statement(Connection target, Connection proxy, String prepared, Method method, Object[] args)
            throws Throwable {
        Statement statement = (Statement) Objects.requireNonNull(JdbcProxies.forward(target, method, args));
        return JdbcProxies.of(
                method.getReturnType().asSubclass(Statement.class),
                statement,
                (self, called, arguments) -> switch (called.getName()) {
                    case "getConnection" -> proxy;
                    case "execute", "executeUpdate", "executeLargeUpdate", "executeQuery" -> {
                        String sql = arguments != null && arguments[0] instanceof String named ? named : prepared;
                        yield !target.getAutoCommit() || isRead(sql)
                                ? JdbcProxies.forward(statement, called, arguments)
                                : executeChange(target, statement, called, arguments);
                    }
                    case "executeBatch", "executeLargeBatch" -> executeChange(target, statement, called, arguments);
                    default -> JdbcProxies.forward(statement, called, arguments);
                });
    }

    /** Returns whether the statement only reads. */
    static boolean isRead(String sql) {
        return SqlEffect.of(sql) == SqlEffect.READS;
    }

    private @Nullable Object executeChange(
            Connection connection, Statement statement, Method method, Object @Nullable [] args) throws Throwable {
        if (!connection.getAutoCommit()) {
            return JdbcProxies.forward(statement, method, args);
        }
        connection.setAutoCommit(false);
        try {
            Object result = JdbcProxies.forward(statement, method, args);
            withLock(() -> {
                connection.commit();
                return null;
            });
            return result;
        } catch (Throwable failure) {
            rollBack(connection, failure);
            throw failure;
        } finally {
            withLock(() -> {
                connection.setAutoCommit(true);
                return null;
            });
        }
    }

    private void rollBack(Connection connection, Throwable failure) throws Throwable {
        withLock(() -> {
            try {
                connection.rollback();
            } catch (SQLException e) {
                failure.addSuppressed(e);
            }
            return null;
        });
    }

    /** Runs an action that ends a transaction without using JDBC. */
    void serialize(Runnable action) {
        lock.lock();
        try {
            action.run();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Object withLock(JdbcCall call) throws Throwable {
        lock.lock();
        try {
            return call.run();
        } finally {
            lock.unlock();
        }
    }
}
