package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.parity.DataSourceSetup;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Tests saga steps on a Druid pool whose firewall permits only the application's own kind of statement, INSERT. */
@SystemTest
class StepsBehindAFirewallTest {

    @EnableAutoConfiguration
    @Import({Payments.class, InProcessCoordinator.class})
    static class Application {}

    static class Payments {
        private final JdbcTemplate jdbc;
        private final AtomicBoolean failed = new AtomicBoolean();

        Payments(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Saga
        public void withdrawn(Runnable steps) {
            steps.run();
            throw new IllegalStateException("withdrawn");
        }

        @SagaStep("local")
        public Integer pay(Integer amount) {
            return book(amount);
        }

        @Compensate("local")
        public void refund(Integer amount, Integer rows) {
            if (!failed.getAndSet(true)) {
                throw new IllegalStateException("The first attempt fails before its first statement");
            }
            book(-amount);
        }

        @SagaStep("distributed")
        @DistributedTransactional
        @Transactional
        public Integer payInBranch(Integer amount) {
            return book(amount);
        }

        @Compensate("distributed")
        @DistributedTransactional
        public void refundInBranch(Integer amount, Integer rows) {
            book(-amount);
        }

        private int book(int amount) {
            return jdbc.update("INSERT INTO entry VALUES (?)", amount);
        }
    }

    @Test
    void stepsAreCompensatedAndAFailedCompensationKeepsItsRecord() throws IOException {
        try (FakeLraCoordinator coordinator = new FakeLraCoordinator();
                ConfigurableApplicationContext service = start(coordinator)) {
            Payments payments = service.getBean(Payments.class);
            JdbcTemplate jdbc = service.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE entry (amount INT)");

            assertThatThrownBy(() -> payments.withdrawn(() -> {
                        payments.pay(1);
                        payments.payInBranch(2);
                    }))
                    .hasMessage("withdrawn");

            assertThat(HotelFixture.records(jdbc)).containsExactly("local");
            assertThat(coordinator.call(coordinator.last(), "compensate")).isEqualTo("200");
            assertThat(jdbc.queryForList("SELECT amount FROM entry", Integer.class))
                    .containsExactlyInAnyOrder(1, 2, -2, -1);
            assertThatThrownBy(() -> jdbc.update("DELETE FROM entry WHERE amount = ?", 1))
                    .hasMessageContaining("delete not allow");
        }
    }

    private static ConfigurableApplicationContext start(FakeLraCoordinator coordinator) {
        String druid = "com.alibaba.druid";
        return new SpringApplicationBuilder(Application.class)
                .properties(
                        Hotel.exclusions(DataSourceSetup.autoConfigurations(List.of(druid))
                                .toArray(String[]::new)),
                        "test.libraries=" + druid,
                        "server.port=0",
                        "server.address=127.0.0.1",
                        "assent.security.secret=" + FakeLraCoordinator.SECRET,
                        "spring.datasource.url=" + DatabaseServer.mariaDb().newDatabase(),
                        "spring.datasource.username=" + DatabaseServer.USER,
                        "spring.datasource.password=" + DatabaseServer.PASSWORD,
                        "spring.datasource.druid.filter.wall.enabled=true",
                        "spring.datasource.druid.filter.wall.config.delete-allow=false",
                        "spring.datasource.druid.filter.wall.config.update-allow=false",
                        "assent.coordinators=" + coordinator.url(),
                        "assent.participant.id=payments",
                        "assent.participant.database-timeout=60s",
                        "assent.initiator.connect-timeout=30s",
                        "assent.initiator.request-timeout=60s")
                .registerShutdownHook(false)
                .run();
    }
}
