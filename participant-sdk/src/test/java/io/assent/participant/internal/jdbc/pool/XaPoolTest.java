package io.assent.participant.internal.jdbc.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.RegisteredDialects;
import io.assent.participant.parity.InProcessCoordinator;
import java.sql.SQLException;
import java.time.Duration;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests how the pool of XA connections works with HikariCP. */
@ExtendWith(OutputCaptureExtension.class)
class XaPoolTest {

    @Test
    void acceptsTheLoginTimeoutOfHikariWithoutLoggingAFailure(CapturedOutput output) throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:");
        Duration timeout = Duration.ofSeconds(30);

        try (XaPool pool = new XaPool(
                () -> database, RegisteredDialects.create("H2Dialect"), "test", 1, PoolSettings.UNKNOWN, timeout)) {
            pool.borrow(new BranchPermit(InProcessCoordinator.issue(), 0), timeout)
                    .release();

            assertThat(pool.spares().getLoginTimeout()).isEqualTo(PoolSettings.DEFAULT_WAIT.toSeconds());
        }
        assertThat(output.getAll()).doesNotContain("Failed to set login timeout");
    }
}
