package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.ConnectionCallback;

/** Tests that unqualified table names resolve to the same schema inside and outside a branch. */
@SystemTest
class SchemaInBranchTest {

    @TempDir
    private Path folder;

    private FakeCoordinator coordinator;

    @BeforeEach
    void setUp() {
        coordinator = new FakeCoordinator(181);
    }

    @AfterEach
    void tearDown() {
        coordinator.close();
    }

    private Bank start(String... settings) {
        String[] all = new String[settings.length + 1];
        System.arraycopy(settings, 0, all, 1, settings.length);
        all[0] = "spring.datasource.url=" + Bank.database(folder)
                + ";INIT=CREATE SCHEMA IF NOT EXISTS app\\;CREATE SCHEMA IF NOT EXISTS tenant";
        return Bank.start(coordinator, folder, all);
    }

    private void commitInBranch(Bank bank, Callable<?> work) {
        TransactionId transaction = coordinator.transaction();
        Member member = bank.call(transaction, () -> bank.work().branch(work)).member();
        assertThat(coordinator
                        .send(bank.endpoint(), prepare(transaction, member))
                        .orElseThrow()
                        .vote())
                .isEqualTo("YES");
        coordinator.send(bank.endpoint(), commit(transaction, member));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.datasource.hikari.connection-init-sql=SET SCHEMA app",
                "spring.datasource.hikari.schema=APP",
            })
    void branchConnectionsUseTheSchemaOfTheApplicationsPool(String setting) {
        try (Bank bank = start(setting)) {
            commitInBranch(bank, () -> bank.accounts().insert("a"));
            assertThat(bank.count("app.account WHERE id = 'a'")).isEqualTo(1);
        }
    }

    @Test
    void schemaSelectedInABranchDoesNotLeakIntoLaterBranches() {
        try (Bank bank = start()) {
            bank.accounts().jdbc().execute("CREATE TABLE tenant.account (id VARCHAR(80) PRIMARY KEY, balance INT)");

            commitInBranch(bank, () -> {
                choose(bank, connection -> connection.setSchema("TENANT"));
                return bank.accounts().insert("a");
            });
            commitInBranch(bank, () -> {
                bank.accounts().jdbc().execute("SET SCHEMA tenant");
                return bank.accounts().insert("b");
            });
            commitInBranch(bank, () -> bank.accounts().insert("c"));

            assertThat(bank.count("tenant.account")).isEqualTo(2);
            assertThat(bank.committed("c")).isTrue();
        }
    }

    @FunctionalInterface
    private interface Choice {
        void on(Connection connection) throws SQLException;
    }

    private static void choose(Bank bank, Choice choice) {
        bank.accounts().jdbc().execute((ConnectionCallback<Boolean>) connection -> {
            choice.on(connection);
            return true;
        });
    }
}
