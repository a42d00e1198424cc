package io.assent.resolver;

import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.store.ParticipantTables;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

/**
 * Reports the tables and routines that have been dropped since the startup, usually by a migration tool.
 *
 * <p>The text is the description of the status, because the endpoint needs no credentials and so shows no details.
 */
final class SchemaHealth implements HealthIndicator {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final DataSource dataSource;
    private final Schema schema;
    private final String tablePrefix;
    private final ClientDialect clients;

    SchemaHealth(DataSource dataSource, Schema schema, ParticipantTables tables) {
        this.dataSource = dataSource;
        this.schema = schema;
        this.tablePrefix = tables.traits().tablePrefix();
        this.clients = ClientDialect.of(tables.dialect(), tablePrefix);
    }

    @Override
    public Health health() {
        try (Connection connection = dataSource.getConnection()) {
            connection.setNetworkTimeout(Runnable::run, (int) TIMEOUT.toMillis()); // The pool restores it.
            List<String> missing = findMissing(connection);
            return missing.isEmpty()
                    ? Health.up().build()
                    : down("The database lacks " + String.join(", ", missing) + ". " + remedy());
        } catch (SQLException e) {
            return down("Unable to read the resolver's tables (SQL state " + e.getSQLState()
                    + "). Check that the database is running and that the user may read them.");
        }
    }

    private List<String> findMissing(Connection connection) throws SQLException {
        List<String> missing = Stream.concat(
                        clients.missingTables(connection).stream().map(name -> "the table " + name),
                        clients.missingRoutines(connection).stream().map(name -> "the routine " + name))
                .toList();
        // A migration may have created the tables again, but only the startup binds them to the participant.
        String bound = "SELECT COUNT(*) FROM " + tablePrefix + "assent_meta WHERE meta_key = 'participant'";
        return missing.isEmpty() && Sql.number(connection, bound) == 0 ? List.of("the rows of assent_meta") : missing;
    }

    private String remedy() {
        String restore = schema == Schema.CREATE
                ? "restart the resolver, which creates them again."
                : "run the SDK's table script and BOOT-INF/classes/" + clients.script() + ", and restart the resolver.";
        return "Exclude the names that start with assent_ from your migration tool. Then " + restore;
    }

    private static Health down(String description) {
        return Health.status(new Status(Status.DOWN.getCode(), description)).build();
    }
}
