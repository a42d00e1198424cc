package io.assent.participant.internal.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the database enforce that a query only reads, since a function that it calls might write.
 *
 * <p>This costs two round trips, so it applies only to queries that call functions not known to be harmless. H2 has no
 * read-only sessions. An instance is used by one thread at a time.
 */
public final class ReadOnlySession {

    private static final String SESSION = "SET SESSION TRANSACTION ";

    /** The statement prefix for READ ONLY and READ WRITE, by database product name. */
    private static final Map<String, String> ENGINES =
            Map.of("PostgreSQL", "SET SESSION CHARACTERISTICS AS TRANSACTION ", "MariaDB", SESSION, "MySQL", SESSION);

    /** The standard SQL state for a write in a read-only transaction, which all engines use. */
    private static final String READ_ONLY_SQL_STATE = "25006";

    private static final Pattern CALL = Pattern.compile("([\\p{L}_][\\p{L}\\p{N}_$]*+|[\"`])\\s*\\(");
    private static final Set<String> SAFE_KEYWORDS = Set.of(
            ("SELECT FROM WHERE AND OR NOT IN EXISTS ANY ALL AS ON BY JOIN USING HAVING UNION VALUES WITH OVER WHEN THEN ELSE"
                            + " COUNT SUM MIN MAX AVG COALESCE NULLIF CAST EXTRACT LOWER UPPER TRIM SUBSTRING LENGTH"
                            + " CONCAT ABS ROUND NOW DATE DATE_TRUNC TO_CHAR IFNULL GREATEST LEAST ROW_NUMBER RANK"
                            + " STRING_AGG ARRAY_AGG")
                    .split(" "));

    private static final Logger LOG = LoggerFactory.getLogger(ReadOnlySession.class);

    private final Connection connection;
    private boolean readOnly;
    private boolean restricted;

    public ReadOnlySession(Connection connection) {
        this.connection = connection;
    }

    /** Returns whether the query calls a function that might modify data. */
    static boolean isNeededFor(String sql) {
        Matcher calls = CALL.matcher(sql);
        while (calls.find()) {
            if (!SAFE_KEYWORDS.contains(calls.group(1).toUpperCase(Locale.ROOT))) {
                return true;
            }
        }
        return false;
    }

    /** Switches the session to read-only or read-write. Has no effect inside a transaction. */
    public void set(boolean wanted) throws SQLException {
        if (readOnly == wanted || !connection.getAutoCommit() || (wanted && connection.isReadOnly())) {
            return;
        }
        String command = ENGINES.get(connection.getMetaData().getDatabaseProductName());
        if (command == null) {
            return;
        }
        try (Statement statement = DruidFilters.bypass(connection).createStatement()) {
            statement.execute(command + (wanted ? "READ ONLY" : "READ WRITE"));
            readOnly = wanted;
        }
    }

    /** Makes the open transaction read-only. It must not have written yet, because InnoDB begins it again. */
    public void restrictTransaction() throws SQLException {
        String engine = connection.getMetaData().getDatabaseProductName();
        if (ENGINES.containsKey(engine)) {
            try (Statement statement = DruidFilters.bypass(connection).createStatement()) {
                statement.execute((engine.equals("PostgreSQL") ? "SET" : "START") + " TRANSACTION READ ONLY");
                restricted = true;
            }
        }
    }

    /** Returns whether the database rejected a write because this class made the session read-only. */
    public boolean isReadOnlyViolation(SQLException failure) {
        return (readOnly || restricted) && READ_ONLY_SQL_STATE.equals(failure.getSQLState());
    }

    /** Restores read-write mode before the connection returns to its pool, or aborts the connection if that fails. */
    public void reset() throws SQLException {
        try {
            set(false);
        } catch (SQLException e) {
            LOG.info("Discarding a connection that could not be reset to read-write: {}", e.getMessage());
        }
        if (readOnly) {
            discard();
        }
    }

    /** Closes the driver's connection, so that the pool does not lend it again. */
    private void discard() throws SQLException {
        try {
            connection.abort(Runnable::run);
        } catch (RuntimeException e) {
            connection.unwrap(Connection.class).close(); // On Java 24, pgjdbc up to 42.7.5 cannot abort.
        }
    }
}
