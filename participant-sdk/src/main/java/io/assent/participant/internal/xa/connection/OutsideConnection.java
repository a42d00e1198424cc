package io.assent.participant.internal.xa.connection;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.jdbc.WriteConfinement;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.PartialProxies;
import io.assent.participant.internal.jdbc.sql.ReadOnlySession;
import io.assent.participant.internal.jdbc.sql.SqlEffect;
import io.assent.participant.internal.jdbc.sql.SqlText;
import io.assent.participant.internal.xa.spring.InterceptedDataSource;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Guards a connection that belongs to no branch against writes during a distributed transaction.
 *
 * <p>The check runs for each statement rather than when the connection is opened, because a thread may keep a
 * connection and enter a distributed transaction later.
 */
final class OutsideConnection {

    /** {@link #onConnection} receives only these methods, and those that return a statement. */
    private static final Set<String> WATCHED =
            Set.of("unwrap", "isWrapperFor", "setSavepoint", "commit", "rollback", "close");

    private static final PartialProxies CONNECTIONS = new PartialProxies(
            method -> WATCHED.contains(method.getName()) || Statement.class.isAssignableFrom(method.getReturnType()));

    private final Connection target;
    private final ReadOnlySession session;
    private final WatchedDataSource dataSource;
    private final boolean openedBeforeBranch;

    /** Whether the application has the driver's connection, whose own API bypasses the check of statements. */
    private boolean unwrapped;

    /** Whether {@link #restrictTransaction} has examined the connection's current transaction. */
    private boolean examined;

    private OutsideConnection(Connection target, WatchedDataSource dataSource) {
        this.target = target;
        this.session = new ReadOnlySession(target);
        this.dataSource = dataSource;
        this.openedBeforeBranch = !dataSource.readsFromBranch();
    }

    /** Returns a guarded proxy for a connection of the given data source. */
    static Connection watch(Connection connection, WatchedDataSource dataSource) {
        return CONNECTIONS.of(
                Connection.class, connection, new OutsideConnection(connection, dataSource)::onConnection);
    }

    private @Nullable Object onConnection(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        if (args != null && (args[0] == WatchedDataSource.class || args[0] == InterceptedDataSource.class)) {
            return "unwrap".equals(method.getName()) ? dataSource : (Object) true;
        }
        if ("unwrap".equals(method.getName()) && TransactionContext.current() != null && !dataSource.mayChange()) {
            unwrapped = true;
            session.set(true);
        }
        if (unwrapped
                && "commit".equals(method.getName())
                && !target.isReadOnly()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            dataSource.rejectChange("commit() of an unwrapped connection");
        }
        switch (method.getName()) {
            case "close" -> session.reset();
            case "setSavepoint" -> restrictTransaction();
            case "commit", "rollback" -> examined = examined && args != null; // An argument is a savepoint.
            default -> {}
        }
        Object result = JdbcProxies.forward(target, method, args);
        if (!(result instanceof Statement statement)) {
            return result;
        }
        String prepared = args != null && args[0] instanceof String sql ? sql : "";
        return PartialProxies.STATEMENTS.of(
                method.getReturnType().asSubclass(Statement.class),
                statement,
                (self, called, arguments) -> "getConnection".equals(called.getName())
                        ? proxy
                        : onStatement(statement, prepared, called, arguments));
    }

    private @Nullable Object onStatement(Statement statement, String prepared, Method method, Object @Nullable [] args)
            throws Throwable {
        String sql = args != null && args[0] instanceof String given ? given : prepared;
        if (TransactionContext.current() == null) {
            WriteConfinement.check(target, sql, dataSource.name(), dataSource::mayChange);
            restrictTransaction();
            session.set(false);
            return JdbcProxies.forward(statement, method, args);
        }
        SqlText text = SqlText.of(sql);
        SqlEffect effect = text.effect();
        if (effect == SqlEffect.CHANGES || isUpdatable(statement)) {
            dataSource.rejectChange(sql);
        }
        if (effect == SqlEffect.READS && openedBeforeBranch) {
            dataSource.rejectStaleRead(target, sql);
        }
        if (effect != SqlEffect.TOUCHES_NO_ROW) {
            restrictTransaction();
        }
        session.set((unwrapped || (effect == SqlEffect.READS && text.callsFunctions())) && !dataSource.mayChange());
        try {
            return JdbcProxies.forward(statement, method, args);
        } catch (SQLException e) {
            if (session.isReadOnlyViolation(e)) {
                dataSource.rejectChange(sql);
            }
            throw e;
        }
    }

    /**
     * Makes a read-write Spring transaction read-only in the database, so that no function can write in it. The choice
     * is made once, at its first access to data.
     */
    private void restrictTransaction() throws SQLException {
        if (examined || target.getAutoCommit()) {
            return;
        }
        if (TransactionContext.current() == null || dataSource.mayChange()) {
            examined = true;
        } else if (TransactionSynchronizationManager.isActualTransactionActive()) {
            if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
                session.restrictTransaction();
            }
            examined = true;
        }
    }

    /** Returns whether the statement produces updatable result sets. */
    static boolean isUpdatable(Statement statement) throws SQLException {
        return statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE;
    }
}
