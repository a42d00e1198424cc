package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import io.assent.protocol.Vote;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Tests that a query outside a branch cannot write through a stored function during a distributed transaction, and that
 * its connection can write again afterwards.
 */
@SystemTest
class FunctionOutsideBranchTest {

    @TempDir
    private Path folder;

    @Test
    void queryThatWritesThroughAStoredFunctionIsRejectedOnPostgres() throws Exception {
        assertWritingQueryIsRejected(
                DatabaseServer.postgres().newDatabase(),
                "CREATE FUNCTION slip(VARCHAR) RETURNS INT LANGUAGE plpgsql AS"
                        + " $$ BEGIN INSERT INTO account (id, balance) VALUES ($1, 0); RETURN 1; END $$");
    }

    @Test
    void queryThatWritesThroughAStoredFunctionIsRejectedOnMariaDb() throws Exception {
        assertWritingQueryIsRejected(
                DatabaseServer.mariaDb().newDatabase(),
                "CREATE FUNCTION slip(name VARCHAR(80)) RETURNS INT MODIFIES SQL DATA"
                        + " BEGIN INSERT INTO account (id, balance) VALUES (name, 0); RETURN 1; END");
    }

    private void assertWritingQueryIsRejected(String url, String function) throws Exception {
        try (FakeCoordinator coordinator = new FakeCoordinator(191);
                Bank bank = Bank.start(
                        coordinator,
                        folder,
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=" + DatabaseServer.USER,
                        "spring.datasource.password=" + DatabaseServer.PASSWORD,
                        "spring.datasource.hikari.maximum-pool-size=1")) {
            create(url, function);

            assertThatThrownBy(() -> bank.work().distributed(() -> insertThroughFunction(bank, "a")))
                    .isInstanceOf(WorkOutsideBranchException.class)
                    .hasMessageContaining("@Transactional");
            assertThat(bank.accounts().exists("a")).isFalse();
            assertThat(bank.work().distributed(() -> bank.accounts().exists("a")))
                    .isFalse();

            bank.work().distributed(() -> bank.work().notSupported(() -> insertThroughFunction(bank, "b")));
            assertThatThrownBy(() -> bank.work()
                            .distributed(() -> bank.accounts()
                                    .jdbc()
                                    .execute((Connection connection) -> DataSourceUtils.getTargetConnection(connection)
                                            .unwrap(Connection.class)
                                            .createStatement()
                                            .execute("INSERT INTO account (id, balance) VALUES ('a', 0)"))))
                    .hasMessageFindingMatch("(?i)read.only");
            Bank.Response rolledBack = bank.call(
                    coordinator.transaction(),
                    () -> bank.work().branch(() -> {
                        try (Connection own =
                                bank.accounts().jdbc().getDataSource().getConnection()) {
                            own.createStatement().execute("SELECT slip('a')");
                            own.rollback();
                            return "undone";
                        }
                    }));
            assertThat(rolledBack.member().vote()).isEqualTo(Vote.NO);
            Bank.Response unjoined = bank.call(coordinator.transaction(), () -> {
                assertThatThrownBy(() -> bank.work().required(() -> {
                            assertThat(bank.accounts().exists("b")).isTrue();
                            return insertThroughFunction(bank, "a");
                        }))
                        .isInstanceOf(WorkOutsideBranchException.class);
                bank.work().required(() -> bank.accounts().jdbc().queryForObject("SELECT sqrt(4)", Double.class));
                return bank.work().requiresNew(() -> insertThroughFunction(bank, "d"));
            });
            assertThat(unjoined.body()).isEqualTo("1");
            assertThat(bank.accounts().exists("d")).isTrue();
            assertThat(bank.accounts().exists("a")).isFalse();
            insertThroughFunction(bank, "c");
            assertThat(bank.accounts().exists("b")).isTrue();
            assertThat(bank.accounts().exists("c")).isTrue();
        }
    }

    private static int insertThroughFunction(Bank bank, String account) {
        return bank.accounts().jdbc().queryForObject("SELECT slip(?)", Integer.class, account);
    }

    private static void create(String url, String function) throws SQLException {
        try (Connection connection = DatabaseServer.connect(url);
                Statement statement = connection.createStatement()) {
            statement.execute(function);
        }
    }
}
