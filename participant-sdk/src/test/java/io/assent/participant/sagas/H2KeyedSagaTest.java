package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.ShutdownWatch;
import io.assent.participant.saga.SagaAlreadyClosedException;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaException;
import io.assent.participant.saga.SagaInProgressException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaRejectedException;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.participant.sagas.Hotel.Stay;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.IllegalTransactionStateException;

/** Runs the {@link KeyedSagaContract} on H2, and tests the behavior that does not depend on the database. */
@SystemTest
class H2KeyedSagaTest extends KeyedSagaContract {

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @ParameterizedTest
    @NullAndEmptySource
    void sagaWhoseExpressionYieldsNoKeyRunsEachTime(String key) throws Exception {
        trips().book(key, () -> steps.room(ADA));
        work.saga(() -> trips().book(key, () -> steps.room(ADA)));

        assertThat(guests(hotel)).containsExactly("ada", "ada");
    }

    @Test
    void executeReturnsTheResultOnlyOfTheCallThatHasRun() {
        SagaDefinition trip = TRIP.withKey("order 7").withIdempotencyKey("ada");

        assertThat(sagas.execute(TRIP, () -> "without a key")).isEqualTo("without a key");
        assertThat(sagas.execute(trip, () -> "first")).isEqualTo("first");
        assertThat(coordinator.last().query).isEqualTo("ClientID=trip&TimeLimit=300000&Key=order%207");
        assertThatThrownBy(() -> sagas.execute(trip, () -> "second")).isInstanceOf(SagaAlreadyClosedException.class);
        assertThatThrownBy(() -> TRIP.withIdempotencyKey(" ")).hasMessageContaining("must not be blank");
    }

    @Test
    void keyOfAnotherMethodOrFingerprintIsRejected() throws Exception {
        close("ada");
        sagas.executeWithoutResult(TRIP.withIdempotencyKey("bob", "two nights"), () -> {});

        assertFails("another name or fingerprint", () -> trips().quote("ada"));
        assertFails(
                "another name or fingerprint",
                () -> sagas.executeWithoutResult(TRIP.withIdempotencyKey("bob", "three nights"), () -> {}));
    }

    @Test
    void keyOfAnOverloadIsRejected() {
        trips().on("ada", 2);
        trips().on("ada", 2);

        assertFails("another name or fingerprint", () -> trips().on("ada", true));
    }

    @Test
    void keyWithAnotherFingerprintIsRejected() {
        trips().stay("ada", 2);
        trips().stay("ada", 2);

        assertFails("another name or fingerprint", () -> trips().stay("ada", 3));
    }

    @Test
    @Tag("S22")
    void failureAfterAParticipantHasClosedTheSagaIsReportedToEachCall() {
        assertFails(
                "no flight",
                () -> trips().book("ada", () -> {
                    coordinator.current().status = "Closed";
                    throw new IOException("no flight");
                }));

        assertFails("closed before its method had returned", () -> trips().book("ada", MUST_NOT_RUN));
    }

    @Test
    @Tag("S22")
    void sagaThatAnInstanceOfTheLastReleaseHasResumedAndClosedCountsAsClosed() throws Exception {
        Lra saga = crashAfter("ada", () -> {});
        hotel.update("UPDATE assent_saga_key SET resumptions = 1");
        saga.status = "Closed";

        trips().book("ada", MUST_NOT_RUN);

        assertThat(coordinator.last()).isSameAs(saga);
    }

    @Test
    @Tag("S22")
    void overlappingExecutionsReturnOneResult() throws Exception {
        Stay late = trips().reserve("ada", () -> {
            hotel.update("UPDATE assent_saga_key SET running_at = 1");
            inBackground(() -> trips().reserve("ada", () -> ADA)).get();
            return BOB;
        });

        assertThat(late).isEqualTo(ADA);
        assertThat(trips().reserve("ada", () -> BOB)).isEqualTo(ADA);
    }

    @Test
    @Tag("S22")
    void resultOfOtherStepsIsNotAdopted() throws Exception {
        assertThatThrownBy(() -> trips().reserve("ada", () -> {
                    coordinator.current().rejection = 403;
                    return ADA;
                }))
                .isInstanceOf(SagaException.class);
        coordinator.last().rejection = 0;
        hotel.update("UPDATE assent_saga_key SET running_at = 1");
        Callable<Stay> withAStep = () -> {
            steps.room(BOB);
            return BOB;
        };

        assertFails("stored its result after other steps", () -> trips().reserve("ada", withAStep));

        assertThat(trips().reserve("ada", withAStep)).isEqualTo(BOB);
        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void programmaticSagaStoresItsResultUnlessThatCannotBeReadBack() {
        SagaDefinition trip = TRIP.withIdempotencyKey("ada");
        assertFails("JSON", () -> sagas.executeAndStore(trip, Object.class, Object::new));
        assertThat(coordinator.last().status).isEqualTo("Cancelled");

        assertThat(sagas.executeAndStore(trip, Stay.class, () -> ADA)).isEqualTo(ADA);
        assertThat(sagas.executeAndStore(trip, Stay.class, () -> BOB)).isEqualTo(ADA);
    }

    static class NoSeatException extends SoldOutException {
        final int seat;

        NoSeatException(String message) {
            super(message);
            this.seat = message.length();
        }
    }

    @Test
    void finalExceptionWithFieldsIsReplacedByOneThatNamesIt() {
        Script call = () -> trips().reserve("ada", () -> {
            throw new NoSeatException("12A");
        });
        assertThatThrownBy(call::run).isInstanceOf(NoSeatException.class);

        assertThatThrownBy(call::run)
                .hasMessageContaining(NoSeatException.class.getName())
                .hasMessageNotContaining("12A")
                .isInstanceOfSatisfying(
                        SagaRejectedException.class,
                        rejection -> assertThat(rejection.originalMessage()).isEqualTo("12A"));
    }

    @Test
    @Tag("S22")
    void exceptionAfterTheSagasTimeoutIsNotFinal() throws Exception {
        assertThatThrownBy(() -> trips().reserve("ada", () -> {
                    coordinator.current().status = "Cancelled";
                    throw new SoldOutException("409");
                }))
                .isInstanceOf(SagaInProgressException.class)
                .hasCauseInstanceOf(SoldOutException.class);

        assertThat(trips().reserve("ada", () -> ADA)).isEqualTo(ADA);
    }

    @Test
    @Tag("S23")
    void finalExceptionOfAResumedCallEndsIt() {
        failTour("ada", false);
        TOURS.add(() -> {
            throw new SoldOutException("full");
        });

        assertThat(List.of(resume(), resume())).containsExactly(1, 0);

        assertThatThrownBy(() -> trips().tour("ada", ADA)).isInstanceOf(SoldOutException.class);
        assertThat(TOURISTS).hasSize(2);
    }

    @Test
    @Tag("S23")
    void errorResponseIsNotRepeatedByTheService() throws Exception {
        TOURS.add(() -> ResponseEntity.badRequest().build());

        assertThat(trips().tour("ada", ADA).getStatusCode().value()).isEqualTo(400);

        hotel.update("UPDATE assent_saga_key SET running_at = 1");
        assertThat(resume()).isZero();
    }

    @Test
    @Tag("S23")
    void callStopsAfterTwentyAttemptsUntilItIsRepeated() throws Exception {
        failTour("ada", false);
        TOURS.addAll(Collections.nCopies(19, () -> {
            throw new IOException("no flight");
        }));

        assertThat(IntStream.range(0, 25).map(_ -> resume()).sum()).isEqualTo(19);

        assertThat(trips().tour("ada", ADA).getBody()).isEqualTo("booked");
        assertThat(hotel.queryForList("SELECT due_at FROM assent_saga_key", Long.class))
                .containsOnlyNulls();
    }

    @Test
    @Tag("S23")
    void attemptCountsAsFourUntilItHasEnded() {
        failTour("ada", false);
        List<Integer> counted = new ArrayList<>();
        TOURS.add(() -> {
            counted.addAll(hotel.queryForList("SELECT attempts FROM assent_saga_key", Integer.class));
            throw new IOException("no flight");
        });

        resume();

        counted.addAll(hotel.queryForList("SELECT attempts FROM assent_saga_key", Integer.class));
        assertThat(counted).containsExactly(5, 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"saga_name = 'renamed'", "argument_json = '&{\"trip\":\"ada\",\"stay\":[\"secret\"]}'"})
    @Tag("S23")
    void releaseThatCannotReadACallLeavesItAlone(String change) {
        failTour("ada", true);
        hotel.update("UPDATE assent_saga_key SET " + change);

        assertThat(resume()).isZero();

        assertThat(coordinator.last().status).isEqualTo("Active");
        assertThat(hotel.queryForObject(
                        "SELECT last_error FROM assent_saga_key WHERE attempts = 1 AND due_at IS NOT NULL",
                        String.class))
                .startsWith("A release cannot read the call")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("S23")
    void forgottenSagaOfAWaitingCallIsReplacedUnlessItMayHaveClosed(boolean hadReturned) {
        coordinator.forget(failTour("ada", false));
        hotel.update("UPDATE assent_saga_key SET outcome = ?", hadReturned ? "R" : null);
        service.getBean(SagaKeys.class).deleteForgotten();

        assertThat(resume()).isEqualTo(1);

        assertThat(TOURISTS).hasSize(hadReturned ? 1 : 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAFailureThatAShutdownMayHaveCausedLeavesTheSagaToBeResumed(boolean interrupted) {
        ShutdownWatch shutdown = service.getBean(ShutdownWatch.class);
        assertFails(
                "no flight",
                () -> trips().book("ada", () -> {
                    shutdown.stop();
                    throw new IllegalStateException("no flight", interrupted ? new InterruptedException() : null);
                }));
        shutdown.start();

        assertThat(coordinator.last().status).isEqualTo(interrupted ? "Active" : "Cancelled");
    }

    @Test
    void callThatIsToFinishByItselfNeedsAKey() {
        assertFails("Require the key", () -> trips().tour(" ", ADA));
        assertThat(TOURISTS).isEmpty();
    }

    @Test
    void readsTheStoredOutcomesAndCalls() throws Exception {
        new ResourceDatabasePopulator(new ClassPathResource("stored/saga-key-with-outcome.sql"))
                .execute(Objects.requireNonNull(hotel.getDataSource()));
        Iterator<String> statuses = List.of("Closed", "Cancelled", "Cancelled").iterator();
        hotel.queryForList("SELECT saga_url FROM assent_saga_key ORDER BY saga_url", String.class)
                .forEach(url -> coordinator.add(url).status = statuses.next());

        assertThat(trips().reserve("returned", () -> BOB)).isEqualTo(ADA);
        assertFails("com.example.FullException", () -> trips().reserve("rejected", () -> BOB));
        assertThat(resume()).isEqualTo(1);
        assertThat(TOURISTS).containsExactly("bob of null");
    }

    @Test
    void keyOfANestedSagaIsRejected() {
        assertThatThrownBy(() -> work.saga(() -> trips().book("ada", MUST_NOT_RUN)))
                .isInstanceOf(IllegalTransactionStateException.class)
                .hasMessageContaining("Give the key to the top-level saga");
    }

    @Test
    void voidMethodThrowsTheExceptionOfAnotherKey() {
        trips().quote("bob");

        assertThatThrownBy(() -> trips().book("ada", () -> {
                    SagaContext.Scope independent = SagaContext.suspend();
                    try (independent) {
                        trips().quote("bob");
                    }
                }))
                .isInstanceOf(SagaAlreadyClosedException.class);
    }

    @Test
    @Tag("S19")
    void participantWithoutReceiptsCancelsTheSaga() {
        assertThatThrownBy(() -> trips().book("ada", this::joinPlainParticipant))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContainingAll("/echo/compensate has no receipts", "Remove the key");
    }

    @Test
    @Tag("S19")
    void coordinatorWithoutAStrictCloseCancelsTheSaga() {
        assertFails("too old", () -> trips().book("ada", () -> coordinator.last().strictCloseRejection = 404));

        assertThat(coordinator.last().status).isEqualTo("Cancelled");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("S19")
    void executionThatFailsAfterAnotherHasClosedItsSagaReportsSuccess(boolean callsAStep) throws Exception {
        trips().book("ada", () -> {
            hotel.update("UPDATE assent_saga_key SET running_at = 1");
            inBackground(() -> trips().book("ada", () -> steps.room(ADA))).get();
            if (callsAStep) {
                steps.room(ADA);
            }
            throw new IOException("no flight");
        });

        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    @Tag("S20")
    void callWaitsForTheCompensationsOfTheCancelledSaga() throws Exception {
        Lra cancelled = cancelAfter("ada", () -> {});
        cancelled.status = "Cancelling";
        int before = cancelled.statusRequests.get();
        AtomicInteger runs = new AtomicInteger();

        FutureTask<Boolean> call = inBackground(() -> trips().book("ada", runs::incrementAndGet));

        await().atMost(Duration.ofMinutes(1)).until(() -> cancelled.statusRequests.get() > before + 2);
        assertThat(runs).hasValue(0);
        cancelled.status = "Cancelled";
        call.get();
        assertThat(runs).hasValue(1);
    }

    @Test
    @Tag("S20")
    void failedCompensationBlocksTheKey() {
        cancelAfter("ada", () -> {}).status = "FailedToCancel";

        assertFails("operator has retried or settled", () -> trips().book("ada", MUST_NOT_RUN));
    }

    @Test
    void interruptEndsTheWaitForARunningExecution() throws Exception {
        trips().book("ada", () -> {
            Lra running = coordinator.last();
            FutureTask<Boolean> duplicate = new FutureTask<>(() -> {
                assertThatThrownBy(() -> trips().book("ada", MUST_NOT_RUN)).isInstanceOf(SagaInProgressException.class);
                return Thread.interrupted();
            });
            Thread thread = Thread.ofPlatform().start(duplicate);
            await().atMost(Duration.ofMinutes(1)).until(() -> running.statusRequests.get() > 2);
            thread.interrupt();
            assertThat(duplicate.get()).isTrue();
        });
    }

    @Test
    @Tag("S21")
    void forgottenKeyCanBeUsedForAnyOperation() throws Exception {
        coordinator.forget(close("ada"));

        assertThat(trips().quote("ada")).isEqualTo("quote of ada");
    }

    @Test
    @Tag("S21")
    void notFoundFromAProxyNeitherFreesNorDeletesTheKey() throws Exception {
        Lra saga = close("ada");
        saga.behindProxy = true;
        saga.rejection = 404;

        assertFails("status 404: Sign in", () -> trips().book("ada", MUST_NOT_RUN));
        service.getBean(SagaKeys.class).deleteForgotten();

        saga.rejection = 0;
        trips().book("ada", MUST_NOT_RUN);
    }

    @Test
    @Tag("S21")
    void sagaThatIsMissingAfterARestoreBlocksItsKeyUntilTheRowIsDeleted() throws Exception {
        close("ada").rejection = 412;

        assertThatThrownBy(() -> trips().book("ada", MUST_NOT_RUN))
                .isInstanceOf(SagaOutcomeUnknownException.class)
                .message()
                .satisfies(message -> hotel.update(message.substring(message.indexOf("DELETE"))));

        assertThat(close("ada").status).isEqualTo("Closed");
    }

    private static FutureTask<Boolean> inBackground(Hotel.Script call) {
        FutureTask<Boolean> result = new FutureTask<>(() -> {
            call.run();
            return true;
        });
        Thread.ofPlatform().start(result);
        return result;
    }
}
