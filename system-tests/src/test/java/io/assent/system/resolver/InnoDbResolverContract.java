package io.assent.system.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the guards that MySQL and MariaDB share. */
abstract class InnoDbResolverContract extends ResolverContract {

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK", "BEGIN", "SET autocommit = 1", "CREATE TABLE stray (id INT)"})
    void rejectsAStatementThatWouldEndTheBranch(String statement) throws SQLException {
        work();

        assertThatThrownBy(() -> client.run(statement)).hasMessageContaining("XAER_RMFAIL");
        client.increment(counter);
        client.discard();
        assertThat(amount()).isZero();
    }

    @Test
    void commitsNothingAfterACaughtDeadlock() throws Exception {
        work();
        other.run("BEGIN");
        // InnoDB rolls back the transaction that has written less.
        for (int i = 0; i < 50; i++) {
            other.increment(counter + 1);
        }
        Future<?> waiting = incrementInBackground(other, counter);
        assertThatThrownBy(() -> client.increment(counter + 1)).hasMessageContaining("Deadlock");
        waiting.get();
        other.run("ROLLBACK");

        try {
            client.increment(counter);
        } catch (SQLException e) {
            assertThat(e.getSQLState()).startsWith("XA");
        }
        assertThatThrownBy(() -> client.run("COMMIT")).isInstanceOf(SQLException.class);
        assertThatThrownBy(client::prepare).hasMessageContaining("assent:branch-ended: ");
        client.discard();
        assertThat(amount()).isZero();
    }
}
