package io.assent.resolver;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Checks the database before the engine uses it, and prepares it for clients once the engine has created its tables. */
final class DatabaseSetup {

    // Error codes of MySQL and MariaDB, which share one SQL state.
    private static final int DATABASE_ACCESS_DENIED = 1044;
    private static final int UNKNOWN_DATABASE = 1049;

    private DatabaseSetup() {}

    /** Refuses a server that cannot be reached, or on which the resolver could not complete a client's branch. */
    static void checkServer(DataSource dataSource) {
        try (Connection connection = dataSource.getConnection()) {
            ClientDialect.of(DialectSelector.of(connection), "").checkServer(connection);
        } catch (SQLException e) {
            throw refusal(e);
        }
    }

    /**
     * Claims the database for this participant's clients, and installs their routines.
     *
     * @param durable whether the routines may accept new branches
     */
    static void prepareForClients(
            DataSource dataSource, EngineDatabase.Opened database, Schema schema, boolean durable) {
        Dialect dialect = database.tables().dialect();
        String prefix = database.tables().traits().tablePrefix();
        ClientDialect clients = ClientDialect.of(dialect, prefix);
        try (Connection connection = dataSource.getConnection()) {
            clients.claim(connection);
            recordDurability(connection, dialect, prefix, durable);
            new RoutineInstaller(dataSource, dialect, clients, schema, database.resource()).provide(connection);
        } catch (SQLException e) {
            throw refusal(e);
        }
    }

    private static StartupRefusedException refusal(SQLException failure) {
        return new StartupRefusedException(
                "The resolver cannot use the database: " + failure.getMessage(), remedyFor(failure));
    }

    private static String remedyFor(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        if (state.equals("3D000") || failure.getErrorCode() == UNKNOWN_DATABASE) {
            return "Create the database with CREATE DATABASE, or correct its name in the URL.";
        }
        if (state.equals("42501") || failure.getErrorCode() == DATABASE_ACCESS_DENIED) {
            return "Check that the database exists, and GRANT the user access to it and to the assent_ tables.";
        }
        // PostgreSQL's driver reports a missing password as 08004.
        if (state.startsWith("28") || state.equals("08004")) {
            return "Use the user name and the password of the service, and check that the server accepts that user from"
                    + " this host.";
        }
        return "Check that the server is running, and that spring.datasource.url, spring.datasource.username"
                + " and spring.datasource.password are those of the service.";
    }

    /**
     * Stores or deletes the row with which the routines reject new branches. A failed startup alone would not stop the
     * clients, which prepare their branches without the resolver.
     */
    private static void recordDurability(Connection connection, Dialect dialect, String prefix, boolean durable)
            throws SQLException {
        String meta = prefix + "assent_meta";
        String row = " FROM " + meta + " WHERE meta_key = 'not-durable'";
        boolean recorded = Sql.number(connection, "SELECT COUNT(*)" + row) > 0;
        try {
            if (durable && recorded) {
                Sql.execute(connection, "DELETE" + row);
            } else if (!durable && !recorded) {
                Sql.execute(connection, "INSERT INTO " + meta + " VALUES ('not-durable', 'true')");
            }
        } catch (SQLException e) {
            if (!dialect.isDuplicateKey(e)) { // Another instance may start at the same time.
                throw e;
            }
        }
    }
}
