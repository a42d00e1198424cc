package io.assent.resolver;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.ParticipantDatabase;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.io.ClassPathResource;

/** Checks the database before the SDK uses it, and adapts it to clients once the SDK has created its tables. */
final class DatabaseSetup implements BeanPostProcessor {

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
            if (!clients.hasRoutines(connection)) {
                installRoutines(connection, clients);
            }
            return new ParticipantDatabase.Opened(
                    new ClientResource(database.resource(), dialect.prepared()),
                    database.ledger(),
                    database.access(),
                    database.journal(),
                    new ClientWaits(
                            dataSource,
                            dialect,
                            DatabaseTraits.of(dialect, connection),
                            database.resource(),
                            beans.getBean(CoordinatorClient.class)),
                    database.sql());
        }
    }

    private void installRoutines(Connection connection, ClientDialect clients) {
        String manually = "run the script BOOT-INF/classes/" + clients.script() + " from the resolver's jar.";
        if (beans.getBean(ParticipantProperties.class).schema() != Schema.CREATE) {
            throw new StartupRefusedException(
                    "The resolver's SQL routines are missing.", "Set assent.participant.schema=create, or " + manually);
        }
        try {
            String script = new ClassPathResource(clients.script()).getContentAsString(StandardCharsets.UTF_8);
            connection.setAutoCommit(false);
            for (String statements : script.split("(?m)^//$", -1)) {
                if (!statements.isBlank()) {
                    Sql.execute(connection, statements);
                }
            }
            connection.commit();
        } catch (SQLException | IOException e) {
            throw new StartupRefusedException(
                    "Unable to create the resolver's SQL routines: " + e.getMessage(),
                    "Grant the database user permission to create routines, or " + manually);
        }
    }
}
