package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the rollback of a deadlock's victim on MariaDB, whose driver logs every error that it receives. */
@SystemTest
@ExtendWith(OutputCaptureExtension.class)
class DeadlockLogTest {

    /** The driver logs errors at DEBUG since 3.5.11, and as warnings before. */
    private final Logger driver = (Logger) LoggerFactory.getLogger("org.mariadb.jdbc.message.server.ErrorPacket");

    @BeforeEach
    void showErrors() {
        driver.setLevel(Level.DEBUG);
    }

    @AfterEach
    void restoreLevel() {
        driver.setLevel(null);
    }

    @Test
    void victimRollsBackWithoutAnXaError(CapturedOutput log) {
        String url = DatabaseServer.mariaDb().newDatabase();
        JdbcService.runner(url).run(application -> {
            JdbcService service = JdbcService.of(application);
            try (Connection other = DatabaseServer.connect(url)) {
                other.setAutoCommit(false);
                // InnoDB rolls back the transaction with fewer changes.
                Sql.execute(other, "INSERT INTO item SELECT seq FROM seq_1_to_100");
                FutureTask<Integer> crossing =
                        new FutureTask<>(() -> Sql.execute(other, "INSERT INTO item VALUES (?)", "a"));

                assertThatThrownBy(() -> service.inBranch(() -> {
                            service.insert("a");
                            Thread.ofPlatform().start(crossing);
                            return service.insert("1");
                        }))
                        .hasStackTraceContaining("Deadlock");
                assertThat(crossing.get()).isOne();
                other.rollback();
            }
            JdbcService.assertCommitsAndRollsBack(service);
        });

        assertThat(log.getAll()).contains("Deadlock").doesNotContain("XAER_");
    }
}
