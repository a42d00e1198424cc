package io.assent.participant.internal.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A query whose function changes something looks as if it read: the database refuses it, where it can. */
@SystemTest
class FunctionOutsideUnitTest {

    @TempDir
    private Path folder;

    @Test
    void onPostgres() throws Exception {
        aQueryThatChangesIsRefusedAndTheConnectionComesBackAsItWas(
                DatabaseServer.postgres().newDatabase(),
                "CREATE FUNCTION slip(VARCHAR) RETURNS INT LANGUAGE plpgsql AS"
                        + " $$ BEGIN INSERT INTO account (id, balance) VALUES ($1, 0); RETURN 1; END $$");
    }

    @Test
    void onMariaDb() throws Exception {
        aQueryThatChangesIsRefusedAndTheConnectionComesBackAsItWas(
                DatabaseServer.mariaDb().newDatabase(),
                "CREATE FUNCTION slip(name VARCHAR(80)) RETURNS INT MODIFIES SQL DATA"
                        + " BEGIN INSERT INTO account (id, balance) VALUES (name, 0); RETURN 1; END");
    }

    private void aQueryThatChangesIsRefusedAndTheConnectionComesBackAsItWas(String url, String function)
            throws Exception {
        try (FakeCoordinator coordinator = new FakeCoordinator(191);
                Bank bank = Bank.start(
                        coordinator,
                        folder,
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=" + DatabaseServer.USER,
                        "spring.datasource.password=" + DatabaseServer.PASSWORD,
                        "spring.datasource.hikari.maximum-pool-size=1")) {
            create(url, function);

            assertThatThrownBy(() -> bank.work().distributed(() -> slip(bank, "a")))
                    .isInstanceOf(WorkOutsideBranchException.class)
                    .hasMessageContaining("@Transactional");
            assertThat(bank.accounts().exists("a")).isFalse();
            assertThat(bank.work().distributed(() -> bank.accounts().exists("a")))
                    .isFalse();

            bank.work().distributed(() -> bank.work().notSupported(() -> slip(bank, "b")));
            slip(bank, "c");
            assertThat(bank.accounts().exists("b")).isTrue();
            assertThat(bank.accounts().exists("c")).isTrue();
        }
    }

    private static int slip(Bank bank, String account) {
        return bank.accounts().jdbc().queryForObject("SELECT slip(?)", Integer.class, account);
    }

    private static void create(String url, String function) throws SQLException {
        try (Connection connection = DatabaseServer.connect(url);
                Statement statement = connection.createStatement()) {
            statement.execute(function);
        }
    }
}
