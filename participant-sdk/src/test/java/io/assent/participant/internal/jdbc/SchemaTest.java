package io.assent.participant.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.store.TableLocator;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Tests the creation and the lookup of the participant tables on PostgreSQL. */
@SystemTest
class SchemaTest {

    private final Dialect dialect = RegisteredDialects.create("PostgresDialect");
    private final DataSource database = new DriverManagerDataSource(
            DatabaseServer.postgres().newDatabase(), DatabaseServer.USER, DatabaseServer.PASSWORD);

    /** PostgreSQL rejects a table that another session is creating, even with IF NOT EXISTS. */
    @Test
    void schemaCreationSucceedsWhileAnotherSessionCreatesTheSameTable() throws Exception {
        try (Connection other = database.getConnection();
                Statement create = other.createStatement();
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            other.setAutoCommit(false);
            create.execute("CREATE TABLE assent_branch (fact VARCHAR(1))");
            Future<?> instance = threads.submit(() -> {
                Schema.CREATE.apply(database, dialect, Schema.BRANCH_TABLES);
                return null;
            });
            await().atMost(Duration.ofMinutes(1)).until(() -> countWaitingSessions() == 1);
            other.commit();
            instance.get();
        }
        assertThat(Schema.existsIn(database, dialect, Schema.BRANCH_TABLES)).isTrue();
    }

    @Test
    void instancesThatStartTogetherWithDifferentSearchPathsCreateOneSet() throws Exception {
        try (Connection first = database.getConnection();
                Connection second = database.getConnection();
                Connection gate = database.getConnection();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            Sql.execute(second, "CREATE SCHEMA app; SET search_path = app, public");
            gate.setAutoCommit(false);
            Sql.execute(gate, "CREATE TABLE assent_meta ()");
            Future<String> earlier = threads.submit(() -> claim(first));
            await().atMost(Duration.ofMinutes(1)).until(() -> countWaitingSessions() == 1);
            Future<String> later = threads.submit(() -> claim(second));
            await().atMost(Duration.ofMinutes(1)).until(() -> later.isDone() || countWaitingSessions() == 2);
            gate.rollback();

            assertThat(List.of(earlier.get(), later.get())).containsOnly("\"public\".");
        }
    }

    private String claim(Connection connection) throws SQLException {
        return new TableLocator("shop", new SingleConnectionDataSource(connection, true), dialect, null, null)
                .locateOrClaim();
    }

    /** PostgreSQL logs every error. With {@code exit_on_error}, an error also ends the session. */
    @Test
    void lookupOfMissingTablesCausesNoErrorOnTheServer() throws SQLException {
        try (Connection connection = database.getConnection()) {
            Sql.execute(connection, "SET exit_on_error = on");
            DataSource session = new SingleConnectionDataSource(connection, true);

            assertThat(Schema.existsIn(session, dialect, Schema.BRANCH_TABLES)).isFalse();
            assertThat(Schema.actionsExistIn(session, dialect, "")).isFalse();
            Schema.CREATE.apply(session, dialect, Schema.ACTION_TABLES);

            assertThat(Schema.actionsExistIn(session, dialect, "")).isTrue();
        }
    }

    private long countWaitingSessions() throws SQLException {
        try (Connection connection = database.getConnection()) {
            return Sql.number(
                    connection,
                    "SELECT COUNT(*) FROM pg_stat_activity"
                            + " WHERE datname = current_database() AND wait_event_type = 'Lock'");
        }
    }
}
