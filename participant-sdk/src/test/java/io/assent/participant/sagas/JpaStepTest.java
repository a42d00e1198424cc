package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Transactional;

/** Tests that a step's record shares the transaction of JPA, whose changes are flushed only at the commit. */
@SystemTest
@SuppressWarnings("NullAway.Init")
class JpaStepTest {

    @Entity(name = "Seat")
    static class Seat {
        @Id
        String id;
    }

    static class Seats {

        @PersistenceContext
        private EntityManager entities;

        @SagaStep("seat")
        public void reserve(String id) {
            Seat seat = new Seat();
            seat.id = id;
            entities.persist(seat);
        }

        @SagaStep("distributed-seat")
        @DistributedTransactional
        @Transactional
        public void reserveDistributed(String id) {
            Seat seat = new Seat();
            seat.id = id;
            entities.persist(seat);
        }

        @Compensate({"seat", "distributed-seat"})
        public void release(String id) {
            entities.remove(entities.find(Seat.class, id));
        }
    }

    @EnableAutoConfiguration
    @Import({Seats.class, InProcessCoordinator.class})
    static class Airline {

        @Bean
        PersistenceManagedTypes entities() {
            return PersistenceManagedTypes.of(Seat.class.getName());
        }
    }

    @Test
    void failedFlushLeavesNoRecordAndCommittedStepsAreCompensated() throws IOException {
        try (StubCoordinator coordinator = new StubCoordinator();
                ConfigurableApplicationContext service = new SpringApplicationBuilder(Airline.class)
                        .properties(
                                Hotel.exclusions(".HibernateJpaAutoConfiguration"),
                                "server.address=127.0.0.1",
                                "server.port=0",
                                "spring.datasource.url=" + Hotel.newH2Database(),
                                "assent.coordinators=" + coordinator.url(),
                                "assent.initiator.request-timeout=2m",
                                "assent.participant.id=airline")
                        .run()) {
            Sagas sagas = service.getBean(Sagas.class);
            Seats seats = service.getBean(Seats.class);
            JdbcTemplate jdbc = service.getBean(JdbcTemplate.class);
            String saga = sagas.start("first", Duration.ofMinutes(5));
            String rival = sagas.start("second", Duration.ofMinutes(5));

            sagas.run(saga, () -> seats.reserve("1A"));
            sagas.run(saga, () -> seats.reserveDistributed("1B"));
            assertThatThrownBy(() -> sagas.run(rival, () -> seats.reserve("1A")))
                    .isInstanceOf(DataIntegrityViolationException.class);
            sagas.cancel(rival);
            assertThat(jdbc.queryForList("SELECT id FROM seat")).hasSize(2);
            sagas.cancel(saga);

            assertThat(jdbc.queryForList("SELECT id FROM seat")).isEmpty();
            assertThat(StepContract.records(jdbc)).isEmpty();
        }
    }
}
