package io.assent.participant.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests the creation of the participant tables when two instances start at the same time. */
@SystemTest
class SchemaTest {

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
                Schema.CREATE.apply(database, RegisteredDialects.create("PostgresDialect"), Schema.BRANCH_TABLES);
                return null;
            });
            await().atMost(Duration.ofMinutes(1)).until(this::isASessionWaitingForALock);
            other.commit();
            instance.get();
        }
        assertThat(Schema.existsIn(database)).isTrue();
    }

    private boolean isASessionWaitingForALock() throws SQLException {
        try (Connection connection = database.getConnection()) {
            return Sql.number(
                            connection,
                            "SELECT COUNT(*) FROM pg_stat_activity"
                                    + " WHERE datname = current_database() AND wait_event_type = 'Lock'")
                    == 1;
        }
    }
}
