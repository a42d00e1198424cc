package io.assent.resolver;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.WaitSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Checks the database before the SDK uses it, and adapts it to clients once the SDK has created its tables. */
final class DatabaseSetup implements BeanPostProcessor {

    // Error codes of MySQL and MariaDB, which share one SQL state.
    private static final int DATABASE_ACCESS_DENIED = 1044;
    private static final int UNKNOWN_DATABASE = 1049;

    private final BeanFactory beans;

    DatabaseSetup(BeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        try {
            if (bean instanceof DataSource dataSource) {
                try (Connection connection = dataSource.getConnection()) {
                    ClientDialect.of(DialectSelector.of(connection), "").checkServer(connection);
                }
            }
            return bean instanceof ParticipantDatabase.Opened database ? adapt(database) : bean;
        } catch (SQLException e) {
            throw new StartupRefusedException("The resolver cannot use the database: " + e.getMessage(), remedyFor(e));
        }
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

    private ParticipantDatabase.Opened adapt(ParticipantDatabase.Opened database) throws SQLException {
        DataSource dataSource = beans.getBean(DataSource.class);
        try (Connection connection = dataSource.getConnection()) {
            Dialect dialect = DialectSelector.of(connection);
            String prefix = database.sql().tablePrefix();
            ClientDialect clients = ClientDialect.of(dialect, prefix);
            ParticipantProperties properties = beans.getBean(ParticipantProperties.class);
            clients.claim(connection);
            recordDurability(
                    connection,
                    dialect,
                    prefix,
                    !beans.getBean(ParticipantDatabase.class).engineDatabase().refusesBranches());
            new RoutineInstaller(dataSource, dialect, clients, properties.schema(), database.resource())
                    .provide(connection);
            WaitSource waits = properties.pollLockWaits()
                    ? new ClientWaits(
                            dataSource,
                            dialect,
                            DatabaseTraits.of(dialect, connection).withTablePrefix(prefix),
                            database.resource(),
                            beans.getBean(CoordinatorClient.class))
                    : List::of;
            return new ParticipantDatabase.Opened(
                    new ClientResource(database.resource()),
                    database.ledger(),
                    database.access(),
                    database.tables(),
                    waits,
                    database.sql());
        }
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
