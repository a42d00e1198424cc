package io.assent.system.failure;

import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.saga.Sagas;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/**
 * Books trips from HTTP requests and Kafka messages, with the trip as the saga's idempotency key. A trip has a step in
 * this service and one in each of the clients' examples {@code saga_ledger}. Its name can ask for a variation:
 *
 * <ul>
 *   <li>{@code changing}: the key of a remote step differs in each process.
 *   <li>{@code attempt}: a remote step runs within {@link Sagas#attempt}.
 *   <li>{@code sold-out}: a trip that finishes by itself is finally rejected after its steps.
 * </ul>
 *
 * <p>If the directory in the system property {@code stops} has a file {@code <trip>@<point>}, the trip renames it at that
 * point, and waits until the renamed file is deleted. A file {@code <trip>@declined} makes the trip fail once.
 */
@RestController
@Import({ResumingAgency.Trips.class, ResumingAgency.Entries.class, ResumingAgency.Observer.class})
@EnableAutoConfiguration(
        excludeName = {
            "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
            "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration"
        })
public class ResumingAgency {

    static final String REACHED = ".reached";

    private static final ThreadLocal<String> TRIP = ThreadLocal.withInitial(() -> "");

    private final Trips trips;

    /** Stops a trip outside the saga's method: once its key is stored, and before its message is acknowledged. */
    public static class Observer implements SagaObserver, RecordInterceptor<Object, Object> {

        @Override
        public ConsumerRecord<Object, Object> intercept(
                ConsumerRecord<Object, Object> message, Consumer<Object, Object> consumer) {
            return message;
        }

        @Override
        public void success(ConsumerRecord<Object, Object> message, Consumer<Object, Object> consumer) {
            stop(message.value().toString(), "after-close");
        }

        @Override
        public void entered(SagaContext saga) {
            stop(TRIP.get(), "entered");
        }
    }

    /** Appends a row for each step and each compensation. */
    public static class Entries {

        private final JdbcTemplate jdbc;

        Entries(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @SagaStep("leg")
        public void record(String trip) {
            jdbc.update("insert into entry values (?, 0, 'do')", trip);
            stop(trip, "in-step");
        }

        @Compensate("leg")
        public void reverse(String trip) {
            jdbc.update("insert into entry values (?, 0, 'undo')", trip);
            stop(trip, "in-compensation");
        }
    }

    /** The final rejection of a trip. */
    @ResponseStatus(HttpStatus.GONE)
    public static class SoldOutException extends RuntimeException {}

    /** Has the saga. */
    public static class Trips {

        private final Entries entries;
        private final Sagas sagas;
        private final RestClient http;
        private final List<String> suppliers;

        Trips(Entries entries, Sagas sagas, RestClient.Builder http, Environment environment) {
            this.entries = entries;
            this.sagas = sagas;
            this.http = http.build();
            this.suppliers =
                    List.of(environment.getRequiredProperty("suppliers").split(",", -1));
        }

        @Saga(idempotencyKey = "#trip", key = "#trip", timeout = "30m")
        public void book(String trip) {
            run(trip);
        }

        @Saga(idempotencyKey = "#trip", autoResume = true, finalFor = SoldOutException.class, timeout = "30m")
        public void finish(String trip) {
            run(trip);
            if (trip.contains("sold-out")) {
                throw new SoldOutException();
            }
        }

        @KafkaListener(topics = "orders", groupId = "agency")
        @Saga(idempotencyKey = "#trip", timeout = "30m")
        public void onMessage(String trip) {
            run(trip);
        }

        private void run(String trip) {
            entries.record(trip);
            stop(trip, "after-own-step");
            int leg = trip.contains("changing") ? (int) ProcessHandle.current().pid() : 1;
            if (trip.contains("attempt")) {
                sagas.attempt(() -> call(suppliers.getFirst(), trip, leg));
            } else {
                call(suppliers.getFirst(), trip, leg);
            }
            stop(trip, "between-suppliers");
            call(suppliers.getLast(), trip, 2);
            stop(trip, "before-close");
            if (fileOf(trip, "declined").delete()) {
                throw new IllegalStateException("The trip is declined");
            }
        }

        private void call(String supplier, String trip, int leg) {
            http.post()
                    .uri(supplier + "/legs")
                    .body(new SagaLedger.Leg(trip, leg, List.of(), false))
                    .retrieve()
                    .toBodilessEntity();
        }
    }

    ResumingAgency(Trips trips) {
        this.trips = trips;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(ResumingAgency.class, arguments);
    }

    @GetMapping("/health")
    public void health() {}

    @PostMapping("/trips/{trip}")
    public void onRequest(@PathVariable String trip) {
        TRIP.set(trip);
        trips.book(trip);
        stop(trip, "after-close");
    }

    @PostMapping("/finishing/{trip}")
    public void onFinishingRequest(@PathVariable String trip) {
        TRIP.set(trip);
        trips.finish(trip);
    }

    private static File fileOf(String trip, String point) {
        return new File(System.getProperty("stops"), trip + "@" + point);
    }

    private static void stop(String trip, String point) {
        File reached = fileOf(trip, point + REACHED);
        if (fileOf(trip, point).renameTo(reached)) {
            while (reached.exists()) {
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
                if (Thread.interrupted()) {
                    throw new IllegalStateException("The shutdown has interrupted the trip");
                }
            }
        }
    }
}
