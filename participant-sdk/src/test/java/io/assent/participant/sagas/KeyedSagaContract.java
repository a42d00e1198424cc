package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.action.ActionContext;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.saga.SagaKeyTable;
import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.internal.saga.SagaResumer;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaAlreadyClosedException;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.participant.sagas.Hotel.Stay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Tests the table of the sagas' idempotency keys, on each database engine. */
abstract class KeyedSagaContract extends HotelFixture {

    static final SagaDefinition TRIP = SagaDefinition.of("trip", Duration.ofMinutes(5));

    static final Script MUST_NOT_RUN = () -> {
        throw new AssertionError("The work has run");
    };

    static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    /** What the next executions of {@link Trips#tour} do. Any further one succeeds. */
    static final Queue<Callable<ResponseEntity<String>>> TOURS = new ConcurrentLinkedQueue<>();

    /** The guest and the tenant of each of those executions. */
    static final List<String> TOURISTS = new CopyOnWriteArrayList<>();

    static class Trips {

        @Saga(idempotencyKey = "#p0")
        public void book(@Nullable String trip, Script work) throws Exception {
            work.run();
        }

        @Saga(idempotencyKey = "#p0")
        public String quote(String trip) {
            return "quote of " + trip;
        }

        @Saga(idempotencyKey = "#p0")
        public void on(String trip, Integer nights) {}

        @Saga(idempotencyKey = "#p0")
        public void on(String trip, Boolean upgrade) {}

        @Saga(idempotencyKey = "#trip", fingerprint = "#nights")
        public void stay(String trip, int nights) {}

        @Saga(idempotencyKey = "#trip", storeResult = true, finalFor = SoldOutException.class)
        public Stay reserve(String trip, Callable<Stay> work) throws Exception {
            return work.call();
        }

        @Saga(name = "tour", idempotencyKey = "#trip", autoResume = true, finalFor = SoldOutException.class)
        public ResponseEntity<String> tour(@Nullable String trip, Stay stay) throws Exception {
            TOURISTS.add(stay.guest() + " of " + TENANT.get());
            return Objects.requireNonNullElse(
                            TOURS.poll(), (Callable<ResponseEntity<String>>) () -> ResponseEntity.ok("booked"))
                    .call();
        }
    }

    static class SoldOutException extends Exception {
        SoldOutException(String message) {
            super(message);
        }
    }

    /** Carries the {@link #TENANT} to a resumed call. */
    static class Tenants implements ActionContext {
        @Override
        public @Nullable String capture() {
            return TENANT.get();
        }

        @Override
        public void runWith(String value, Runnable call) {
            TENANT.set(value);
            try {
                call.run();
            } finally {
                TENANT.remove();
            }
        }
    }

    /** Leaves each attempt to {@link #resume}. */
    static class NoScans implements SagaObserver {
        @Override
        public boolean resumesInBackground() {
            return false;
        }
    }

    @Override
    void customize(SpringApplicationBuilder application) {
        application.sources(Trips.class, Tenants.class, NoScans.class).properties("spring.application.name=agency");
    }

    @AfterEach
    void deleteKeys() {
        hotel.update("DELETE FROM assent_saga_key");
        TOURS.clear();
        TOURISTS.clear();
    }

    int resume() {
        return service.getBean(SagaResumer.class).resumeAllNow();
    }

    /** Calls {@link Trips#tour}, whose first execution fails after a step. With {@code crash}, its saga stays active. */
    Lra failTour(String key, boolean crash) {
        TOURS.add(() -> {
            steps.room(ADA);
            coordinator.current().rejection = crash ? 403 : 0;
            throw new IOException("no flight \0 \ud83d\ude80");
        });
        assertThatThrownBy(() -> trips().tour(key, ADA))
                .isInstanceOf(SagaInProgressException.class)
                .hasCauseInstanceOf(IOException.class);
        coordinator.last().rejection = 0;
        return coordinator.last();
    }

    ResponseEntity<String> bookRoom() throws Exception {
        return ResponseEntity.ok(steps.room(ADA));
    }

    Trips trips() {
        return service.getBean(Trips.class);
    }

    /** Runs the steps with the key, and leaves their saga active and its lease expired. */
    Lra crashAfter(String key, Script steps) {
        List<Lra> entered = new ArrayList<>();
        assertFails(
                "crash",
                () -> trips().book(key, () -> {
                    entered.add(coordinator.current());
                    steps.run();
                    entered.getFirst().rejection = 403;
                    throw new IOException("crash");
                }));
        entered.getFirst().rejection = 0;
        hotel.update("UPDATE assent_saga_key SET running_at = 1");
        return entered.getFirst();
    }

    Lra cancelAfter(String key, Script steps) {
        assertFails(
                "no flight",
                () -> trips().book(key, () -> {
                    steps.run();
                    throw new IOException("no flight");
                }));
        return coordinator.last();
    }

    Lra close(String key) throws Exception {
        trips().book(key, () -> {});
        return coordinator.last();
    }

    private List<String> storedSagas() {
        return hotel.query("SELECT saga_url FROM assent_saga_key", (row, number) -> row.getString(1));
    }

    @Test
    @Tag("S18")
    void callAfterTheSagaHasClosedDoesNotRun() throws Exception {
        trips().book("zoë", () -> steps.room(ADA));
        trips().book("zoë", MUST_NOT_RUN);

        assertThat(trips().quote("Zoë")).isEqualTo("quote of Zoë");
        assertThatThrownBy(() -> trips().quote("Zoë")).isInstanceOf(SagaAlreadyClosedException.class);
        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    @Tag("S19")
    void callsAfterTwoCrashesResumeTheSagaWithoutRunningAStepAgain() throws Exception {
        Lra saga = crashAfter("ada", () -> steps.room(ADA));
        Script both = () -> {
            assertThat(steps.room(ADA)).isEqualTo("booking-ada");
            steps.meal(BOB);
        };
        assertThat(crashAfter("ada", both)).isSameAs(saga);

        trips().book("ada", both);

        assertThat(saga.status).isEqualTo("Closed");
        assertThat(guests(hotel)).containsExactly("ada", "bob");
        assertThat(steps.compensated()).isEmpty();
    }

    @Test
    @Tag("S20")
    void callAfterACancellationRunsInANewSaga() throws Exception {
        cancelAfter("ada", () -> steps.room(ADA));

        trips().book("ada", () -> steps.room(ADA));

        assertThat(storedSagas()).containsExactly(coordinator.last().url);
        assertThat(guests(hotel)).containsExactly("ada");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("S18")
    void callThatLosesTheRaceForTheRowCancelsItsEmptySaga(boolean afterCancellation) throws Exception {
        if (afterCancellation) {
            cancelAfter("ada", () -> {});
        }
        SagaDefinition same = SagaDefinition.of("Trips.book", TRIP.timeout()).withIdempotencyKey("ada");
        coordinator.beforeStart.add(() -> sagas.executeWithoutResult(same, () -> {}));

        trips().book("ada", MUST_NOT_RUN);

        assertThat(coordinator.last().status).isEqualTo("Cancelled");
        assertThat(storedSagas()).hasSize(1).doesNotContain(coordinator.last().url);
    }

    @Test
    @Tag("S18")
    void onlyOneOfConcurrentCallsRunsInANewOrAbandonedSaga() throws Exception {
        cancelAfter("cancelled", () -> {});
        crashAfter("crashed", () -> {});
        for (String key : List.of("new", "cancelled", "crashed")) {
            AtomicInteger runs = new AtomicInteger();
            Callable<Boolean> call = () -> {
                trips().book(key, runs::incrementAndGet);
                return true;
            };
            try (ExecutorService threads = Executors.newCachedThreadPool()) {
                for (Future<Boolean> result : threads.invokeAll(Collections.nCopies(8, call))) {
                    result.get();
                }
            }

            assertThat(runs).as(key).hasValue(1);
        }
    }

    @Test
    @Tag("S21")
    void cleanupDeletesOnlyTheRowsOfForgottenSagas() throws Exception {
        Lra active = crashAfter("active", () -> {});
        Lra held = close("held");
        held.rejection = 412;
        Lra finishedLate = close("finished late");
        for (int trip = 0; trip < 70; trip++) {
            coordinator.forget(close("trip-" + trip));
        }
        Lra retained = close("retained");

        service.getBean(SagaKeys.class).deleteForgotten();

        assertThat(storedSagas()).containsExactlyInAnyOrder(active.url, held.url, finishedLate.url, retained.url);
    }

    @Test
    void resumesASagaWhoseKeyWasStoredInTheFirstFormat() {
        new ResourceDatabasePopulator(new ClassPathResource("stored/saga-key.sql"))
                .execute(Objects.requireNonNull(hotel.getDataSource()));
        Lra saga = coordinator.add(storedSagas().getFirst());

        sagas.executeWithoutResult(TRIP.withIdempotencyKey("trip-1", "ada"), () -> remotely(() -> steps.room(ADA)));

        assertThat(saga.status).isEqualTo("Closed");
        assertThat(saga.data.values()).singleElement().asString().startsWith("6344d4e7 ");
    }

    @Test
    @Tag("S22")
    void repeatedCallReturnsTheStoredResultOrThrowsTheFinalException() throws Exception {
        Stay stay = new Stay("zo\u00eb \ud83d\ude80");
        Callable<Stay> mustNotRun = () -> fail("The work has run");
        assertThat(trips().reserve("booked", () -> stay)).isEqualTo(stay);
        assertFails(
                "full \ud83d\ude80\nhouse",
                () -> trips().reserve("rejected", () -> {
                    steps.room(ADA);
                    throw new SoldOutException("full \ud83d\ude80\nhouse");
                }));
        Lra cancelled = coordinator.last();

        assertThat(trips().reserve("booked", mustNotRun)).isEqualTo(stay);
        assertThatThrownBy(() -> trips().reserve("rejected", mustNotRun))
                .isExactlyInstanceOf(SoldOutException.class)
                .hasMessage("full \ud83d\ude80\nhouse");
        assertThat(coordinator.last()).isSameAs(cancelled);
        assertThat(guests(hotel)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("S23")
    void serviceFinishesACallWithItsArgumentsAndContext(boolean crash) {
        TENANT.set("acme");
        Lra first = failTour("ada", crash);
        TENANT.remove();
        TOURS.add(this::bookRoom);

        assertThat(resume()).isEqualTo(1);

        assertThat(first.status).isEqualTo(crash ? "Closed" : "Cancelled");
        assertThat(TOURISTS).containsExactly("ada of acme", "ada of acme");
        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(resume()).isZero();
        assertThat(hotel.queryForList("SELECT argument_json FROM assent_saga_key", String.class))
                .containsOnlyNulls();
    }

    @Test
    void leaseIsOnTheDatabasesClockInEpochMilliseconds() throws Exception {
        close("ada");

        assertThat(hotel.queryForObject("SELECT running_at - check_at FROM assent_saga_key", Long.class))
                .as("The difference from the process's clock, which no time zone may cause")
                .isBetween(-600_000L, 600_000L);
    }

    @Test
    void tableOfTheFirstFormatIsExtendedAndKeepsItsRows() throws Exception {
        DataSource database = Objects.requireNonNull(hotel.getDataSource());
        Dialect dialect = Objects.requireNonNull(hotel.execute((ConnectionCallback<Dialect>) DialectSelector::of));
        hotel.execute("DROP TABLE assent_saga_key");
        new ResourceDatabasePopulator(
                        new ClassPathResource("io/assent/participant/schema/" + dialect.name() + "-saga-keys.sql"),
                        new ClassPathResource("stored/saga-key.sql"))
                .execute(database);
        assertThatThrownBy(() -> Schema.VALIDATE.apply(database, dialect, SagaKeyTable.EXTENSION))
                .isInstanceOfSatisfying(
                        StartupRefusedException.class,
                        refusal -> assertThat(refusal.action()).contains(dialect.name() + "-saga-keys-2.sql"));

        for (Schema mode : List.of(Schema.CREATE, Schema.CREATE, Schema.VALIDATE)) {
            mode.apply(database, dialect, SagaKeyTable.EXTENSION);
        }

        Lra closed = coordinator.add(storedSagas().getFirst());
        closed.status = "Closed";
        sagas.executeWithoutResult(TRIP.withIdempotencyKey("trip-1", "ada"), () -> fail("The work has run"));
        coordinator.forget(closed);
    }
}
