package io.assent.resolver;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.branch.WaitSource;
import io.assent.participant.internal.jdbc.ParticipantDatabase;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.io.ClassPathResource;

/** Checks the database before the SDK uses it, and adapts it to clients once the SDK has created its tables. */
final class DatabaseSetup implements BeanPostProcessor {

    /** The version that both scripts declare. Routines of a later release are not replaced. */
    private static final int ROUTINES_VERSION = 2;

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseSetup.class);

    private final BeanFactory beans;

    DatabaseSetup(BeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        try {
            if (bean instanceof DataSource dataSource) {
                try (Connection connection = dataSource.getConnection()) {
                    ClientDialect.of(DialectSelector.of(connection)).checkServer(connection);
                }
            }
            return bean instanceof ParticipantDatabase.Opened database ? adapt(database) : bean;
        } catch (SQLException e) {
            throw new StartupRefusedException(
                    "The resolver cannot use the database: " + e.getMessage(),
                    "Check that the server is running, and that spring.datasource.url, spring.datasource.username"
                            + " and spring.datasource.password are those of the service.");
        }
    }

    private ParticipantDatabase.Opened adapt(ParticipantDatabase.Opened database) throws SQLException {
        DataSource dataSource = beans.getBean(DataSource.class);
        try (Connection connection = dataSource.getConnection()) {
            Dialect dialect = DialectSelector.of(connection);
            ClientDialect clients = ClientDialect.of(dialect);
            clients.claim(connection);
            if (needsRoutines(connection, clients)) {
                provideRoutines(connection, clients);
            }
            WaitSource waits = beans.getBean(ParticipantProperties.class).pollLockWaits()
                    ? new ClientWaits(
                            dataSource,
                            dialect,
                            DatabaseTraits.of(dialect, connection),
                            database.resource(),
                            beans.getBean(CoordinatorClient.class))
                    : List::of;
            return new ParticipantDatabase.Opened(
                    new ClientResource(database.resource()),
                    database.ledger(),
                    database.access(),
                    database.journal(),
                    waits,
                    database.sql());
        }
    }

    private static boolean needsRoutines(Connection connection, ClientDialect clients) throws SQLException {
        return !clients.hasRoutines(connection) || clients.routinesVersion(connection) < ROUTINES_VERSION;
    }

    /** Outdated routines do not prevent the startup, because prepared branches would keep their locks meanwhile. */
    private void provideRoutines(Connection connection, ClientDialect clients) throws SQLException {
        try {
            installRoutines(connection, clients);
        } catch (StartupRefusedException e) {
            if (!clients.hasRoutines(connection)) {
                throw e;
            }
            LOG.error(
                    "The resolver has kept outdated SQL routines, with which a branch is not isolated like a"
                            + " local transaction. {} {}",
                    e.getMessage(),
                    e.action());
        }
    }

    private void installRoutines(Connection connection, ClientDialect clients) {
        String manually = "run the script BOOT-INF/classes/" + clients.script() + " from the resolver's jar.";
        if (beans.getBean(ParticipantProperties.class).schema() != Schema.CREATE) {
            throw new StartupRefusedException(
                    "The resolver's SQL routines are missing or outdated.",
                    "Set assent.participant.schema=create, or " + manually);
        }
        try {
            clients.lockRoutines(connection);
            try {
                if (needsRoutines(connection, clients)) {
                    runScript(connection, clients.script());
                }
            } finally {
                clients.unlockRoutines(connection);
            }
        } catch (SQLException | IOException e) {
            throw new StartupRefusedException(
                    "Unable to create the resolver's SQL routines: " + e.getMessage(),
                    "Grant the database user permission to create and alter routines, or " + manually);
        }
    }

    private static void runScript(Connection connection, String location) throws SQLException, IOException {
        String script = new ClassPathResource(location).getContentAsString(StandardCharsets.UTF_8);
        connection.setAutoCommit(false);
        try {
            for (String statements : script.split("(?m)^//$", -1)) {
                if (!statements.isBlank()) {
                    Sql.execute(connection, statements);
                }
            }
            connection.commit();
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }
}
