package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.jdbc.sql.InterceptedStatement;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.jdbc.sql.PartialProxies;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import org.jspecify.annotations.Nullable;

/** Checks each statement on a router's connection, because the router's choice can change while that is open. */
record RoutedConnection(Connection target, Object guard, StatementCheck check) {

    private static final PartialProxies CONNECTIONS = new PartialProxies(method ->
            method.getDeclaringClass() == Wrapper.class || Statement.class.isAssignableFrom(method.getReturnType()));

    /** Throws if the SQL must not run on the connection. */
    @FunctionalInterface
    interface StatementCheck {
        void before(String sql) throws SQLException;
    }

    /** Returns a proxy that applies the check, and that unwraps to the guard. */
    static Connection of(Connection target, Object guard, StatementCheck check) {
        return CONNECTIONS.of(Connection.class, target, new RoutedConnection(target, guard, check)::invoke);
    }

    /** Returns whether the connection is used in a transaction that one of the SDK's annotations has begun. */
    static boolean isEnclosed(Connection connection) {
        return EnclosingTransaction.isActive() || WatchedDataSource.wraps(connection, BranchSession.class);
    }

    private @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        if (method.getDeclaringClass() == Wrapper.class) {
            if (args != null && args[0] == guard.getClass()) {
                return method.getName().equals("unwrap") ? guard : (Object) true;
            }
            return JdbcProxies.forward(target, method, args);
        }
        check.before(InterceptedStatement.sqlOf(args));
        return InterceptedStatement.wrap(JdbcProxies.forward(target, method, args), proxy, method, args, call -> {
            // The statements of a batch were checked when they were added, which is when the application chose.
            if (!call.executesBatch()) {
                check.before(call.sql());
            }
            return call.proceed();
        });
    }
}
