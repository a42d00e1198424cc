package io.assent.participant.internal.jdbc.dialect.h2;

import io.assent.participant.DatabaseGuard;
import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.Call;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.SqlHandler;
import io.assent.participant.internal.jdbc.sql.JdbcCall;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import org.jspecify.annotations.Nullable;

/**
 * Serializes commit, prepare and rollback across all connections to an H2 database. This prevents two problems.
 *
 * <p>First, each of these operations makes H2 write its tables, indexes, undo logs and list of prepared transactions to
 * disk. H2 captures these structures one after the other ({@code MVStore#collectChangedMapRoots}) while other
 * connections keep working. If another transaction commits meanwhile, the disk may hold its rows from before that
 * commit, and its undo log from after it. A crash then loses a prepared branch or leaves half of a commit.
 *
 * <p>Second, H2 reuses transaction numbers. An ending transaction releases its number before it removes the entry for
 * that number from the list of prepared transactions ({@code TransactionStore#endTransaction}). It can therefore remove
 * the entry of a branch that has been prepared under the same number in the meantime.
 *
 * <p>Statements still run concurrently, because they may wait for each other's locks. An auto-commit statement that may
 * modify data runs in an explicit transaction, whose commit is serialized.
 */
final class H2Guard implements DatabaseGuard {

    /** The connection methods that may end a transaction. */
    private static final Set<String> TRANSACTION_ENDING_METHODS =
            Set.of("commit", "rollback", "setAutoCommit", "setTransactionIsolation", "close", "abort");

    private final ReentrantLock lock = new ReentrantLock(true);

    @Override
    public Connection connection(Connection connection) {
        SqlHandler statements = statementHandler(connection);
        return JdbcProxies.of(Connection.class, connection, (proxy, method, args) -> {
            if (TRANSACTION_ENDING_METHODS.contains(method.getName())) {
                return withLock(() -> JdbcProxies.forward(connection, method, args));
            }
            Object result = JdbcProxies.forward(connection, method, args);
            return InterceptedStatement.wrap(result, proxy, method, args, statements);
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

    /** Returns whether the statement only reads. */
    static boolean isRead(String sql) {
        return SqlEffect.of(sql) == SqlEffect.READS;
    }

    /** Returns whether H2 would commit changes at the end of this call, and so bypass {@link #lock}. */
    private static boolean mayAutoCommitChanges(Connection connection, Call call) throws SQLException {
        if (call.addsToBatch() || !connection.getAutoCommit()) {
            return false;
        }
        return call.executesBatch() || !isRead(call.sql());
    }

    private SqlHandler statementHandler(Connection connection) {
        return call -> onStatement(connection, call);
    }

    private @Nullable Object onStatement(Connection connection, Call call) throws Throwable {
        if (!mayAutoCommitChanges(connection, call)) {
            return call.proceed();
        }
        connection.setAutoCommit(false);
        try {
            Object result = call.proceed();
            serialize(connection::commit);
            return result;
        } catch (Throwable failure) {
            try {
                serialize(connection::rollback);
            } catch (SQLException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        } finally {
            serialize(() -> connection.setAutoCommit(true));
        }
    }

    /** Runs an action that ends a transaction. */
    void serialize(JdbcCall action) throws SQLException {
        lock.lock();
        try {
            action.run();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Object withLock(ThrowingCall call) throws Throwable {
        lock.lock();
        try {
            return call.run();
        } finally {
            lock.unlock();
        }
    }
}
