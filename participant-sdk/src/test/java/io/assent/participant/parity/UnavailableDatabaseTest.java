package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.internal.jdbc.pool.BorrowedSession;
import io.assent.participant.internal.jdbc.pool.BranchPermit;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.xa.resource.XaDatabase;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ApplicationContext;
import org.springframework.test.util.ReflectionTestUtils;

/** Tests that the rejection of a branch that cannot open names the cause, and nothing of the database's login. */
@SystemTest
@Timeout(300)
class UnavailableDatabaseTest {

    private static XaPool poolOf(ApplicationContext application) {
        return ((XaDatabase) application.getBean(BranchResource.class)).pool();
    }

    @Test
    void fullPoolIsNamedWithItsProperty() {
        JdbcService.runner()
                .withPropertyValues("assent.participant.connections=1")
                .run(application -> {
                    JdbcService service = JdbcService.of(application);
                    XaPool pool = poolOf(application);
                    BorrowedSession only =
                            pool.borrow(new BranchPermit(InProcessCoordinator.issue(), 0), Duration.ofMinutes(1));
                    ReflectionTestUtils.setField(pool, "connectionTimeout", Duration.ofMillis(1));

                    assertThatThrownBy(() -> service.inBranch(() -> service.insert("a")))
                            .hasMessageContaining(
                                    "at the moment. All 1 connections for branches are in use (assent.participant.connections).");
                    only.release();
                });
    }

    @Test
    void rejectedLoginIsNamedWithoutTheUserOrThePassword() {
        JdbcService.runner(DatabaseServer.mariaDb().newDatabase()).run(application -> {
            JdbcService service = JdbcService.of(application);
            application.getBean(HikariDataSource.class).getHikariConfigMXBean().setPassword("outdated");
            HikariDataSource branches = (HikariDataSource) poolOf(application).spares();
            branches.getHikariConfigMXBean().setConnectionTimeout(250);
            // HikariCP applies the new value only at its next housekeeping.
            ReflectionTestUtils.setField(branches.getHikariPoolMXBean(), "connectionTimeout", 250L);

            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                branches.getHikariPoolMXBean().softEvictConnections();
                assertThatThrownBy(() -> service.inBranch(service::items))
                        .hasMessageContaining("could be opened, because the login was rejected (SQL state 28000)")
                        .hasMessageNotContainingAny(DatabaseServer.USER, "outdated", "127.0.0.1");
            });
            application.getBean(HikariDataSource.class).getHikariConfigMXBean().setPassword(DatabaseServer.PASSWORD);
        });
    }

    @Test
    void failedInsertOfTheBranchRowIsNamed() {
        JdbcService.runner().run(application -> {
            JdbcService service = JdbcService.of(application);
            service.jdbc().execute("ALTER TABLE assent_branch ADD CHECK (fact <> 'C')");

            assertThatThrownBy(() -> service.inBranch(() -> service.insert("a")))
                    .hasMessageContaining("The insert into assent_branch failed");
        });
    }
}
