package io.assent.participant.internal.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the database enforce that a connection only reads, since a function that a query calls might write.
 *
 * <p>In auto-commit mode, {@link #set} switches the whole session. That costs two round trips, so it is meant for
 * queries that {@linkplain SqlText#callsFunctions call functions} not known to be harmless. In a transaction, {@link
 * #restrictTransaction} affects only that transaction. H2 can do neither. An instance is used by one thread at a time.
 */
public final class ReadOnlySession {

    private static final String SESSION = "SET SESSION TRANSACTION ";

    /** The statement prefix for READ ONLY and READ WRITE, by database product name. */
    private static final Map<String, String> SESSION_COMMANDS =
            Map.of("PostgreSQL", "SET SESSION CHARACTERISTICS AS TRANSACTION ", "MariaDB", SESSION, "MySQL", SESSION);

    /** The standard SQL state for a write in a read-only transaction, which all engines use. */
    private static final String READ_ONLY_SQL_STATE = "25006";

    private static final Logger LOG = LoggerFactory.getLogger(ReadOnlySession.class);

    private final Connection connection;
    private boolean sessionIsReadOnly;
    private boolean hasRestrictedTransaction;

    public ReadOnlySession(Connection connection) {
        this.connection = connection;
    }

    /** Switches the session to read-only or read-write. Has no effect inside a transaction. */
    public void set(boolean readOnly) throws SQLException {
        if (sessionIsReadOnly == readOnly || !connection.getAutoCommit()) {
            return;
        }
        if (readOnly && connection.isReadOnly()) {
            return; // The application or its pool has chosen that mode, which must not be reset later.
        }
        String command = SESSION_COMMANDS.get(connection.getMetaData().getDatabaseProductName());
        if (command == null) {
            return;
        }
        try (Statement statement = DruidFilters.bypass(connection).createStatement()) {
            statement.execute(command + (readOnly ? "READ ONLY" : "READ WRITE"));
            sessionIsReadOnly = readOnly;
        }
    }

    /**
     * Makes the open transaction read-only. The transaction must not have written yet, because on MariaDB and MySQL
     * this method starts a new one, which commits the earlier work.
     */
    public void restrictTransaction() throws SQLException {
        String engine = connection.getMetaData().getDatabaseProductName();
        if (SESSION_COMMANDS.containsKey(engine)) {
            try (Statement statement = DruidFilters.bypass(connection).createStatement()) {
                statement.execute((engine.equals("PostgreSQL") ? "SET" : "START") + " TRANSACTION READ ONLY");
                hasRestrictedTransaction = true;
            }
        }
    }

    /** Returns whether the database rejected a write after this class made the session or a transaction read-only. */
    public boolean isReadOnlyViolation(SQLException failure) {
        return (sessionIsReadOnly || hasRestrictedTransaction) && READ_ONLY_SQL_STATE.equals(failure.getSQLState());
    }

    /** Restores read-write mode before the connection returns to its pool, or aborts the connection if that fails. */
    public void reset() throws SQLException {
        try {
            set(false);
        } catch (SQLException e) {
            LOG.info("Discarding a connection that could not be reset to read-write: {}", e.getMessage());
        }
        if (sessionIsReadOnly) {
            discard(); // The switch has failed, or an open transaction has prevented it.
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
