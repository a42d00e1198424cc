package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.sagas.Hotel.Stay;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/** Tests that a service finds, reports and finishes its waiting calls without any help. */
@SystemTest
@Tag("S23")
class BackgroundResumptionTest extends HotelFixture {

    private static final AtomicInteger FAILURES = new AtomicInteger();

    /** Stands for a value that only the application's own call can read. */
    public static final class Request {
        public static volatile @Nullable String header;

        private Request() {}
    }

    @EnableAsync(proxyTargetClass = true)
    static class Tours {

        private final Hotel.Steps steps;

        Tours(Hotel.Steps steps) {
            this.steps = steps;
        }

        @Async
        @Saga(
                name = "tour",
                idempotencyKey = "#stay.guest",
                fingerprint =
                        "T(java.util.Objects).requireNonNull(T(io.assent.participant.sagas.BackgroundResumptionTest$Request).header)",
                autoResume = true,
                storeResult = true)
        public CompletableFuture<String> book(Stay stay) throws Exception {
            String booking = steps.room(stay);
            if (FAILURES.getAndDecrement() > 0) {
                UUID _ = UUID.fromString("card 4711 of " + stay.guest());
            }
            return CompletableFuture.completedFuture(booking);
        }
    }

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @Override
    void customize(SpringApplicationBuilder application) {
        application.sources(Tours.class);
    }

    @Test
    void failedCallIsReportedUntilALaterAttemptHasSucceeded() throws Exception {
        Tours tours = service.getBean(Tours.class);
        FAILURES.set(Integer.MAX_VALUE);
        Request.header = "7";
        assertThatThrownBy(() -> tours.book(ADA).join()).hasCauseInstanceOf(SagaInProgressException.class);
        await().atMost(Duration.ofMinutes(2)).until(() -> !coordinator.resumptionReports.isEmpty());

        Request.header = null;
        FAILURES.set(1);
        await().atMost(Duration.ofMinutes(2))
                .until(() -> !coordinator.resumptionReports.getLast().contains("tour"));
        await().atMost(Duration.ofMinutes(2))
                .until(() -> hotel.queryForList("SELECT 1 FROM assent_saga_key WHERE due_at IS NOT NULL")
                        .isEmpty());

        assertThat(coordinator.resumptionReports.getFirst())
                .contains("\"name\":\"tour\"", "\"blocked\":false")
                .doesNotContain("4711");
        assertThat(guests(hotel)).containsExactly("ada");
        Request.header = "7";
        assertThat(tours.book(ADA).join()).isEqualTo("booking-ada");
    }
}
