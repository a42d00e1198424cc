package io.assent.participant.internal.jdbc;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.support.EncodedResource;
import org.springframework.jdbc.datasource.init.CannotReadScriptException;
import org.springframework.jdbc.datasource.init.ScriptException;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/**
 * Determines how the participant's tables in its database are handled at startup. {@link #apply} creates or validates
 * one set of {@link Tables}, and the static methods inspect them.
 */
public enum Schema {
    /** Creates any missing tables at startup. */
    CREATE,
    /** Requires the tables to exist at startup. */
    VALIDATE,
    /** Neither creates nor validates the tables, which are left to a separate tool. */
    NONE;

    private static final String FOLDER = "io/assent/participant/schema/";

    /** The SQLSTATE codes with which PostgreSQL reports a {@code lock_timeout} and a {@code statement_timeout}. */
    private static final Set<String> TIMEOUT_STATES = Set.of("55P03", "57014");

    private static final int MYSQL_LOCK_WAIT_TIMEOUT = 1205;

    /** Matches the position before each table name in a script, where {@link Tables#prefix} is inserted. */
    private static final Pattern BEFORE_TABLE_NAME = Pattern.compile("(?i)(?<=\\b(?:TABLE|EXISTS|ON)\\s)(?=assent_)");

    /** The tables that every participant needs. */
    public static final Tables BRANCH_TABLES =
            new Tables(".sql", List.of("assent_branch", "assent_known", "assent_meta"));

    /** The tables that only a participant with action handlers needs. */
    public static final Tables ACTION_TABLES =
            new Tables("-actions.sql", List.of("assent_action", "assent_action_result"));

    /** The table that only an initiator with idempotency keys needs. */
    public static final Tables KEY_TABLES = new Tables("-keys.sql", List.of("assent_key"));

    /**
     * The tables that one script creates or extends.
     *
     * @param suffix the part of the script's file name that follows the dialect's name
     * @param addedColumn a column that the script adds to an existing table, or null if the script creates the tables
     * @param prefix the quoted name of the tables' database schema and a dot, or empty for the connection's schema
     */
    public record Tables(
            String suffix, List<String> names, @Nullable String addedColumn, String prefix) {

        public Tables(String suffix, List<String> names) {
            this(suffix, names, null, "");
        }

        /** Describes the script that adds this column, and possibly others, to the only one of these tables. */
        public Tables extension(String scriptSuffix, String column) {
            return new Tables(scriptSuffix, names, column, prefix);
        }

        public Tables withPrefix(String schemaPrefix) {
            return new Tables(suffix, names, addedColumn, schemaPrefix);
        }

        String script(Dialect dialect) {
            return FOLDER + dialect.name() + suffix;
        }

        /**
         * Runs the script in the connection's transaction.
         *
         * @throws ScriptException if it is missing or fails
         */
        public void create(Connection connection, Dialect dialect) {
            EncodedResource script =
                    new EncodedResource(new ClassPathResource(script(dialect)), StandardCharsets.UTF_8);
            try {
                byte[] qualified = BEFORE_TABLE_NAME
                        .matcher(StepTableIdentity.addTo(script.getContentAsString(), dialect))
                        .replaceAll(Matcher.quoteReplacement(prefix))
                        .getBytes(StandardCharsets.UTF_8);
                ScriptUtils.executeSqlScript(
                        connection, new EncodedResource(new ByteArrayResource(qualified), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new CannotReadScriptException(script, e);
            }
        }
    }

    /**
     * Creates or validates the tables.
     *
     * @throws StartupRefusedException if the tables cannot be created or are missing
     */
    public void apply(DataSource dataSource, Dialect dialect, Tables tables) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            switch (this) {
                case CREATE -> create(connection, dialect, tables);
                case VALIDATE -> validate(connection, dialect, tables);
                case NONE -> {}
            }
        }
    }

    private static void create(Connection connection, Dialect dialect, Tables tables) throws SQLException {
        if (tables.addedColumn() != null && tablesExist(connection, dialect, tables)) {
            rollBack(connection);
            return; // Not every engine has ADD COLUMN IF NOT EXISTS.
        }
        // On PostgreSQL, the script fails if another instance creates one of its tables at the same time. That can
        // happen once for each table, so the script is retried as often.
        for (int retriesLeft = tables.names().size(); ; retriesLeft--) {
            try {
                tables.create(connection, dialect);
                if (!connection.getAutoCommit()) {
                    connection.commit();
                }
                return;
            } catch (ScriptException e) {
                if (e.getCause() instanceof SQLException cause) {
                    refuseIfBlocked(String.join(" or ", tables.names()), cause);
                }
                if (tablesExist(connection, dialect, tables)) {
                    return; // Another instance has created them, or the user lacks permission but they exist already.
                }
                if (retriesLeft == 0) {
                    throw new StartupRefusedException(
                            "Unable to create the participant's tables: " + e.getMostSpecificCause(),
                            "Grant the database user permission to create and alter tables, or run the script classpath:"
                                    + tables.script(dialect)
                                    + " and set assent.participant.schema=validate. A schema that"
                                    + " assent.participant.table-schema names must exist.");
                }
            }
        }
    }

    /** Returns whether the table {@code assent_action} exists under the {@linkplain Tables#prefix prefix}. */
    public static boolean actionsExistIn(DataSource dataSource, Dialect dialect, String prefix) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            try {
                return exists(connection, dialect, prefix + "assent_action");
            } catch (SQLException e) {
                if (!String.valueOf(e.getSQLState()).startsWith("42")) {
                    throw e; // Only SQLSTATE class 42 reports a table that is missing or not accessible.
                }
                return false;
            } finally {
                rollBack(connection);
            }
        }
    }

    /** Returns whether the tables exist, because a participant or a migration tool has created them. */
    public static boolean existsIn(DataSource dataSource, Dialect dialect, Tables tables) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            boolean found = tablesExist(connection, dialect, tables);
            rollBack(connection);
            return found;
        }
    }

    /** Rolls back any open transaction, and returns whether all tables can be read. */
    private static boolean tablesExist(Connection connection, Dialect dialect, Tables tables) throws SQLException {
        rollBack(connection); // After a failed script, PostgreSQL rejects all further statements of the transaction.
        try {
            for (String table : tables.names()) {
                if (!exists(connection, dialect, tables.prefix() + table) || lacksColumn(connection, tables, table)) {
                    return false;
                }
            }
            return true;
        } catch (SQLException e) {
            rollBack(connection);
            return false;
        }
    }

    /**
     * Returns true if the table can be read, and false if the database's catalog shows that it is missing.
     *
     * @throws SQLException if the table cannot be read, which includes a missing table if the dialect cannot check the
     *     catalog
     */
    private static boolean exists(Connection connection, Dialect dialect, String table) throws SQLException {
        if (BuiltInDialect.of(dialect).lacksTable(connection, table)) {
            return false;
        }
        requireReadable(connection, table);
        return true;
    }

    private static boolean lacksColumn(Connection connection, Tables tables, String table) throws SQLException {
        if (tables.addedColumn() == null) {
            return false;
        }
        try (Statement statement = connection.createStatement();
                ResultSet none = statement.executeQuery("SELECT * FROM " + tables.prefix() + table + " WHERE 1 = 0")) {
            ResultSetMetaData columns = none.getMetaData();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                if (columns.getColumnName(i).equalsIgnoreCase(tables.addedColumn())) {
                    return false;
                }
            }
            return true;
        }
    }

    private static void rollBack(Connection connection) throws SQLException {
        if (!connection.getAutoCommit()) {
            connection.rollback();
        }
    }

    /**
     * Throws if the table cannot be read. A timeout causes a {@link StartupRefusedException}, because callers can take
     * an {@link SQLException} for a missing table.
     */
    private static void requireReadable(Connection connection, String table) throws SQLException {
        try {
            Sql.number(connection, "SELECT COUNT(*) FROM " + table + " WHERE 1 = 0");
        } catch (SQLException e) {
            refuseIfBlocked(table, e);
            throw e;
        }
    }

    /**
     * Refuses the startup if a statement on one of the participant's tables has timed out. Ignores other failures.
     *
     * @throws StartupRefusedException if the failure is a timeout
     */
    public static void refuseIfBlocked(String table, SQLException failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (cause instanceof SocketTimeoutException
                || failure instanceof SQLTimeoutException
                || TIMEOUT_STATES.contains(String.valueOf(failure.getSQLState()))
                || failure.getErrorCode() == MYSQL_LOCK_WAIT_TIMEOUT) {
            StartupRefusedException refusal = new StartupRefusedException(
                    "The database did not respond in time to a statement on the participant's table " + table + " ("
                            + cause.getMessage() + ").",
                    "Cancel any statement that holds or awaits a lock on that table, such as VACUUM FULL or ALTER TABLE,"
                            + " and start again. It may be waiting for a prepared branch that this service must"
                            + " complete first. If there is none, check the database and the network.");
            refusal.addSuppressed(failure);
            throw refusal;
        }
    }

    private static void validate(Connection connection, Dialect dialect, Tables tables) {
        String remedy =
                "Run the script classpath:" + tables.script(dialect) + ", or set assent.participant.schema=create.";
        for (String table : tables.names()) {
            try {
                requireReadable(connection, tables.prefix() + table);
                if (lacksColumn(connection, tables, table)) {
                    throw new StartupRefusedException(
                            "The participant's table " + table + " lacks the column " + tables.addedColumn() + ".",
                            remedy);
                }
            } catch (SQLException e) {
                throw new StartupRefusedException(
                        "The participant's table " + table + " is missing or cannot be read (" + e.getMessage() + ").",
                        remedy);
            }
        }
    }
}
