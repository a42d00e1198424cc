package io.assent.participant.internal.jdbc.dialect.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;

/**
 * Detects a prepare or a commit that a synchronous standby may lack (rule P14).
 *
 * <p>A cancel request, or for {@code COMMIT PREPARED} also {@code statement_timeout}, ends PostgreSQL's wait for the
 * standby. The server cannot undo the command by then, so it reports success with a warning. That warning has a general
 * SQL state and a translated text, and is therefore recognized by the server function that raises it.
 */
final class StandbyWait {

    /** A property of the driver's warnings. The SDK does not depend on the driver. */
    private static final String ROUTINE = "serverErrorMessage.routine";

    private static final String RESOLUTION_UNKNOWN = "08007";

    private StandbyWait() {}

    /** Runs a statement that prepares or commits, and throws unless its wait was completed. */
    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            requireCompleted(statement.getWarnings());
        }
    }

    /** Throws if one of the chained warnings reports a cancelled wait. */
    static void requireCompleted(@Nullable SQLWarning first) throws SQLException {
        for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
            BeanWrapper properties = new BeanWrapperImpl(warning);
            if (properties.isReadableProperty(ROUTINE)
                    && "SyncRepWaitForLSN".equals(properties.getPropertyValue(ROUTINE))) {
                throw new SQLException(
                        "PostgreSQL stopped waiting for its synchronous standby, which may lack this change. Check"
                                + " the standby in pg_stat_replication.",
                        RESOLUTION_UNKNOWN,
                        warning);
            }
        }
    }
}
