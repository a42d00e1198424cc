package io.assent.participant.internal.jdbc;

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
 * Has the database itself see to it that a query only reads: its functions may do anything. That costs two exchanges with
 * the server, so only queries with functions get it whose names say nothing. H2 knows no such sessions. Used by one thread
 * at a time.
 */
final class ReadOnlySession {

    private static final String SESSION = "SET SESSION TRANSACTION ";

    /** What comes before READ ONLY and READ WRITE, by the name of the product. */
    private static final Map<String, String> ENGINES =
            Map.of("PostgreSQL", "SET SESSION CHARACTERISTICS AS TRANSACTION ", "MariaDB", SESSION, "MySQL", SESSION);

    /** SQL's own name for "read-only transaction", in every engine. */
    private static final String REFUSED = "25006";

    private static final Pattern CALL = Pattern.compile("([\\p{L}_][\\p{L}\\p{N}_$]*+|[\"`])\\s*\\(");
    private static final Set<String> HARMLESS = Set.of(
            ("SELECT FROM WHERE AND OR NOT IN EXISTS ANY ALL AS ON BY JOIN USING HAVING UNION VALUES WITH OVER WHEN THEN ELSE"
                            + " COUNT SUM MIN MAX AVG COALESCE NULLIF CAST EXTRACT LOWER UPPER TRIM SUBSTRING LENGTH CONCAT ABS"
                            + " ROUND NOW")
                    .split(" "));

    private static final Logger LOG = LoggerFactory.getLogger(ReadOnlySession.class);

    private final Connection connection;
    private boolean readOnly;

    ReadOnlySession(Connection connection) {
        this.connection = connection;
    }

    /** Whether a query calls functions that may change something. */
    static boolean isNeededFor(String sql) {
        Matcher calls = CALL.matcher(sql);
        while (calls.find()) {
            if (!HARMLESS.contains(calls.group(1).toUpperCase(Locale.ROOT))) {
                return true;
            }
        }
        return false;
    }

    /** From now on statements only read, or no longer only that; inside of a transaction nothing changes. */
    void set(boolean onlyReads) throws SQLException {
        if (readOnly == onlyReads || !connection.getAutoCommit() || onlyReads && connection.isReadOnly()) {
            return;
        }
        String words = ENGINES.get(connection.getMetaData().getDatabaseProductName());
        if (words == null) {
            return;
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute(words + (onlyReads ? "READ ONLY" : "READ WRITE"));
            readOnly = onlyReads;
        }
    }

    /** Whether this is the database's refusal of a change. */
    boolean hasRefused(SQLException failure) {
        return readOnly && REFUSED.equals(failure.getSQLState());
    }

    /** The connection goes back to its pool as it came, or not at all. */
    void leave() throws SQLException {
        try {
            set(false);
        } catch (SQLException e) {
            LOG.info("A connection is dropped because it would only read: {}", e.getMessage());
        }
        if (readOnly) {
            connection.abort(Runnable::run);
        }
    }
}
