package io.assent.participant.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests the SDK's own transactions on H2. */
class LocalTransactionsTest {

    @Test
    void failureThatClosesTheConnectionIsNotReplacedByThatOfTheCleanup() throws SQLException {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");
        try (Connection first = database.getConnection()) {
            LocalTransactions transactions = new LocalTransactions(database, DialectSelector.of(first));

            assertThatThrownBy(() -> transactions.run(connection -> {
                        connection.close();
                        throw new SQLException("Read timed out");
                    }))
                    .hasMessage("Read timed out");
        }
    }

    @Test
    void errorRollsBackThePartialWork() throws SQLException {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
        try (Connection observer = database.getConnection()) {
            Sql.execute(observer, "CREATE TABLE entry (id INT)");
            LocalTransactions transactions = new LocalTransactions(database, DialectSelector.of(observer));

            assertThatThrownBy(() -> transactions.run(connection -> {
                        Sql.execute(connection, "INSERT INTO entry VALUES (1)");
                        throw new StackOverflowError();
                    }))
                    .isInstanceOf(StackOverflowError.class);

            assertThat(Sql.text(observer, "SELECT id FROM entry")).isEmpty();
        }
    }
}
