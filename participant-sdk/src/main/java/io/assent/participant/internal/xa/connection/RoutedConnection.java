package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.jdbc.sql.ForwardingSubclass;
import io.assent.participant.internal.jdbc.sql.InterceptedConnection;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * A connection from a routing data source (a <i>router</i>). It checks each statement, because the application can
 * select another database while the connection is open, and the statement would still run on the first one.
 *
 * <p>The class is abstract because a {@link ForwardingSubclass} implements the remaining methods, by forwarding them to
 * the router's connection.
 */
abstract class RoutedConnection extends InterceptedConnection {

    private static final ForwardingSubclass<RoutedConnection> SUBCLASS =
            ForwardingSubclass.toTarget(RoutedConnection.class, connection -> connection.target);

    /** Throws if the SQL must not run on the connection. */
    @FunctionalInterface
    interface StatementCheck {
        void before(String sql) throws SQLException;
    }

    private final Connection target;
    private final Object guard;
    private final StatementCheck check;

    RoutedConnection(Connection target, Object guard, StatementCheck check) {
        this.target = target;
        this.guard = guard;
        this.check = check;
    }

    /**
     * Wraps a connection of a router.
     *
     * @param guard the SDK's {@link DynamicRouter} or {@link SpringRouter} for that router. {@link #unwrap} returns it
     *     when asked for its class
     */
    static Connection of(Connection target, Object guard, StatementCheck check) {
        return SUBCLASS.newInstance(target, guard, check);
    }

    /** Returns whether the connection is used in a transaction that one of the SDK's annotations has begun. */
    static boolean isEnclosed(Connection connection) {
        return EnclosingTransaction.isActive() || WatchedDataSource.wraps(connection, BranchSession.class);
    }

    @Override
    protected <S extends Statement> S newStatement(String sql, ConnectionCall<S> creation) throws SQLException {
        check.before(sql);
        return creation.on(target);
    }

    @Override
    protected @Nullable Object onStatement(Call call) throws Throwable {
        // Each statement of a batch was checked when it was added, against the database that the application had
        // selected at that time.
        if (!call.executesBatch()) {
            check.before(call.sql());
        }
        return call.proceed();
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type == guard.getClass() || target.isWrapperFor(type);
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        return type == guard.getClass() ? type.cast(guard) : target.unwrap(type);
    }

    @Override
    public String toString() {
        return target.toString();
    }
}
