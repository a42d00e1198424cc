package io.assent.participant.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import java.sql.Connection;
import java.sql.SQLException;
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
}
