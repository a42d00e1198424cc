package io.assent.participant.internal.jdbc.sql;

import java.lang.reflect.Method;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * The SDK's wrapper of a statement. It intercepts only the methods that submit SQL. Parameters are passed on by direct
 * calls, and result sets are not wrapped.
 */
public final class InterceptedStatement {

    private static final PartialProxies PROXIES =
            new PartialProxies(method -> method.getName().matches("execute.*|addBatch|getConnection"));

    /** Handles the calls that execute SQL or add it to a batch. */
    @FunctionalInterface
    public interface SqlHandler {
        @Nullable
        Object handle(Call call) throws Throwable;
    }

    private final Statement target;
    private final String prepared;
    private @Nullable SqlText preparedText;

    private InterceptedStatement(Statement target, String prepared) {
        this.target = target;
        this.prepared = prepared;
    }

    /**
     * Wraps the result of a connection's method if that is a statement, and returns any other result unchanged.
     *
     * @param connection the proxy that the statement reports as its connection
     */
    public static @Nullable Object wrap(
            @Nullable Object result, Object connection, Method method, Object @Nullable [] args, SqlHandler handler) {
        if (!(result instanceof Statement target)) {
            return result;
        }
        InterceptedStatement statement = new InterceptedStatement(target, sqlOf(args));
        return PROXIES.of(
                method.getReturnType(),
                target,
                (self, called, arguments) -> called.getName().equals("getConnection")
                        ? connection
                        : handler.handle(statement.new Call(called, arguments)));
    }

    /** Returns the SQL among the arguments of a connection's method, or an empty text. */
    public static String sqlOf(Object @Nullable [] args) {
        return args != null && args[0] instanceof String sql ? sql : "";
    }

    public final class Call {

        private final Method method;
        private final Object @Nullable [] args;

        private Call(Method method, Object @Nullable [] args) {
            this.method = method;
            this.args = args;
        }

        public Statement statement() {
            return target;
        }

        /** Returns the SQL that the call passes, or else that of the prepared statement, or else an empty text. */
        public String sql() {
            return args != null && args[0] instanceof String given ? given : prepared;
        }

        /** Returns the classification of the {@link #sql}. */
        public SqlText text() {
            if (args != null && args[0] instanceof String given) {
                return SqlText.of(given);
            }
            if (preparedText == null) {
                preparedText = SqlText.of(prepared);
            }
            return preparedText;
        }

        public boolean addsToBatch() {
            return method.getName().equals("addBatch");
        }

        public boolean executesBatch() {
            return !addsToBatch() && method.getName().endsWith("Batch");
        }

        /** Returns whether the statement's result sets can change rows. */
        public boolean isUpdatable() throws SQLException {
            return target.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE;
        }

        /** Passes the call on, for the most frequent methods without reflection. */
        public @Nullable Object proceed() throws Throwable {
            if (args == null && target instanceof PreparedStatement statement) {
                if (addsToBatch()) {
                    statement.addBatch();
                    return null;
                } else if (method.getName().equals("executeQuery")) {
                    return statement.executeQuery();
                }
            }
            return JdbcProxies.forward(target, method, args);
        }
    }
}
