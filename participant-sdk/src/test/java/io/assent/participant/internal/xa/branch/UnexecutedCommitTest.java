package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.nio.file.Path;
import java.sql.SQLException;
import javax.sql.XAConnection;
import javax.sql.XADataSource;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.mariadb.jdbc.MariaDbDataSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Tests a commit that MariaDB acknowledges without executing it, because it races with the end of the preparing
 * session. The server then lists the branch no longer, but keeps it and its locks until a restart. A proxy of the XA
 * interface produces these responses, so that the test does not depend on the race. The branch and its locks are real.
 */
@Tag("P4")
@SystemTest
@ExtendWith(OutputCaptureExtension.class)
class UnexecutedCommitTest {

    private enum Server {
        BREAKS_THE_CONNECTION_AT_COMMIT,
        ONLY_ACKNOWLEDGES_A_COMMIT,
        HIDES_THE_BRANCH,
        RESTARTED
    }

    private static volatile Server server = Server.RESTARTED;

    @Import(BankApplication.class)
    static class Application {

        @Bean
        HikariDataSource dataSource(Environment environment) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(environment.getRequiredProperty("spring.datasource.url"));
            pool.setUsername(DatabaseServer.USER);
            pool.setPassword(DatabaseServer.PASSWORD);
            return pool;
        }

        @Bean
        XADataSource xaDataSource(Environment environment) throws SQLException {
            MariaDbDataSource real = new MariaDbDataSource(environment.getRequiredProperty("spring.datasource.url"));
            return JdbcProxies.of(
                    XADataSource.class,
                    real,
                    (proxy, method, arguments) -> method.getName().equals("getXAConnection")
                            ? racing(real.getXAConnection(DatabaseServer.USER, DatabaseServer.PASSWORD))
                            : JdbcProxies.forward(real, method, arguments));
        }
    }

    @Test
    void branchStaysInDoubtAcrossAServiceRestartAndCommitsAfterADatabaseRestart(
            @TempDir Path folder, CapturedOutput output) {
        String url = "spring.datasource.url=" + DatabaseServer.mariaDb().newDatabase();
        try (FakeCoordinator coordinator = new FakeCoordinator(67)) {
            TransactionId transaction = coordinator.transaction();
            Member member;
            try (Bank bank = Bank.start(coordinator, folder, Application.class, url)) {
                member = bank.call(
                                transaction,
                                () -> bank.work().branch(() -> bank.accounts().insert("a")))
                        .member();
                assertThat(coordinator
                                .send(bank.endpoint(), prepare(transaction, member))
                                .orElseThrow()
                                .vote())
                        .isEqualTo("YES");
                server = Server.BREAKS_THE_CONNECTION_AT_COMMIT;

                assertThat(coordinator.send(bank.endpoint(), commit(transaction, member)))
                        .isEmpty();

                assertThat(server).isEqualTo(Server.HIDES_THE_BRANCH);
                assertThat(bank.branches().countPrepared()).isOne();
                assertThat(output).contains("restart the database server");
            }
            try (Bank bank =
                    Bank.start(coordinator, folder, Application.class, url, "spring.jpa.hibernate.ddl-auto=none")) {
                assertThat(coordinator.send(bank.endpoint(), commit(transaction, member)))
                        .isEmpty();
                assertThat(bank.bean(ParticipantEngine.class).notices().count(Notice.COMMIT_WITHOUT_FACTS))
                        .isZero();
                assertThat(accounts(bank)).isZero();

                server = Server.RESTARTED;

                assertThat(coordinator
                                .send(bank.endpoint(), commit(transaction, member))
                                .orElseThrow()
                                .type())
                        .isEqualTo("ACK");
                assertThat(accounts(bank)).isOne();
            }
        }
    }

    private static int accounts(Bank bank) {
        return bank.bean(JdbcTemplate.class).queryForObject("SELECT COUNT(*) FROM account", Integer.class);
    }

    private static XAConnection racing(XAConnection real) throws SQLException {
        XAResource resource = real.getXAResource();
        XAResource racing = JdbcProxies.of(XAResource.class, resource, (proxy, method, arguments) -> {
            if (method.getName().equals("commit") && server != Server.RESTARTED) {
                return skipCommit();
            }
            return method.getName().equals("recover") && server == Server.HIDES_THE_BRANCH
                    ? new Xid[0]
                    : JdbcProxies.forward(resource, method, arguments);
        });
        return JdbcProxies.of(
                XAConnection.class,
                real,
                (proxy, method, arguments) -> method.getName().equals("getXAResource")
                        ? racing
                        : JdbcProxies.forward(real, method, arguments));
    }

    private static Object skipCommit() throws XAException {
        switch (server) {
            case BREAKS_THE_CONNECTION_AT_COMMIT -> {
                server = Server.ONLY_ACKNOWLEDGES_A_COMMIT;
                throw new XAException(XAException.XAER_RMFAIL);
            }
            case ONLY_ACKNOWLEDGES_A_COMMIT -> server = Server.HIDES_THE_BRANCH;
            default -> throw new XAException(XAException.XAER_NOTA);
        }
        return null;
    }
}
