package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import java.lang.reflect.Method;
import java.sql.Array;
import java.sql.CallableStatement;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the calls with which an application may end the transaction of a branch on PostgreSQL.
 *
 * <p>Only a command from the client ends a transaction block there. A routine cannot, and an error leaves the block
 * open in a state that rejects further statements. A branch without such a call therefore needs no query to prove that
 * it is intact (rule P10). A false alarm costs only that query.
 *
 * <p>Every JDBC object that leads back to the connection is either observed too, or raises the alarm when it is returned.
 */
final class TransactionEndDetector {

    private static final Pattern COMMAND =
            Pattern.compile("\\b(?:ROLLBACK|ABORT|COMMIT|END|PREPARE)\\b", Pattern.CASE_INSENSITIVE);

    private static final Set<Class<?>> OBSERVED = Set.of(
            Statement.class, PreparedStatement.class, CallableStatement.class, ResultSet.class, DatabaseMetaData.class);

    private volatile boolean suspected;

    /** Never reset, because the application may keep the driver's object, whose calls are not seen. */
    private volatile boolean driverExposed;

    boolean mayHaveEnded() {
        return suspected || driverExposed;
    }

    /** Records a call that may have undone the branch's row. */
    void suspect() {
        suspected = true;
    }

    /** Starts over for a branch that the application has not used yet. */
    void reset() {
        suspected = false;
    }

    /** Invokes a method of one of the driver's objects. */
    @Nullable
    Object forward(Object target, Method method, Object @Nullable [] args) throws Throwable {
        String name = method.getName();
        if (name.equals("unwrap") || name.equals("getConnection")) {
            driverExposed = true;
        } else if (!(target instanceof ResultSet)
                && args != null
                && args[0] instanceof String sql
                && mayEndTransaction(sql)) {
            suspected = true;
        }
        Object result;
        try {
            result = JdbcProxies.forward(target, method, args);
        } catch (SQLException e) {
            suspected = true; // A driver or a proxy may respond to an error by rolling back or reconnecting.
            throw e;
        }
        if (result == null || !OBSERVED.contains(method.getReturnType())) {
            if (result instanceof Array || result instanceof ResultSet) {
                suspected = true; // A value keeps its class, on which the driver and the application may rely.
            }
            return result;
        }
        return JdbcProxies.of(
                method.getReturnType(), result, (self, called, values) -> forward(result, called, values));
    }

    /**
     * Takes every semicolon for the end of a statement, so that no quoting can hide a command. Unless each statement
     * plainly starts with a word, the whole text is searched, including its comments and literals.
     */
    private static boolean mayEndTransaction(String sql) {
        for (String part : sql.split(";", -1)) {
            String statement = part.stripLeading();
            if (!statement.isEmpty() && !Character.isLetter(statement.charAt(0))) {
                return COMMAND.matcher(sql).find();
            }
            if (COMMAND.matcher(statement).lookingAt()) {
                return true;
            }
        }
        return false;
    }
}
