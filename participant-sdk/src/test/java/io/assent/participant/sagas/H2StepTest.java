package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.participant.sagas.Hotel.Stay;
import io.assent.protocol.SystemTest;
import io.micrometer.context.ContextSnapshotFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.web.ErrorResponse;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.servlet.ModelAndView;

/** Runs the {@link StepContract} on H2, and tests the behavior that does not depend on the database. */
@SystemTest
class H2StepTest extends StepContract {

    /** The saga of the stored rows, and the link that a coordinator has stored for it. */
    private static final String STORED_SAGA =
            "0001297a205609fbc79901a2bf9f6660d2315c9128c0-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a";

    private static final String STORED_LINK =
            "/assent/v1/sagas/hotel/room/c3fd947bc2f1248332f0b3a930752453c88dd3e46b92b06c4c31314e5806da42";

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    @Test
    void sagaThatWasCancelledMeanwhileThrows() {
        assertThatThrownBy(() -> work.saga(() -> {
                    steps.room(ADA);
                    sagas.cancel(coordinator.last().url);
                }))
                .isInstanceOf(SagaCancelledException.class);

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void errorResponseCancelsTheSagaAndASuccessfulOneClosesIt() throws Exception {
        work.respond(409, () -> steps.room(ADA));
        work.respond(201, () -> steps.room(BOB));

        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void errorResponseOrViewWithAnErrorStatusCancelsTheSaga() throws Exception {
        ErrorResponse error = ErrorResponse.create(new IllegalStateException(), HttpStatus.CONFLICT, "full");

        work.respondWith(error, () -> steps.room(ADA));
        work.respondWith(new ModelAndView("full", HttpStatus.CONFLICT), () -> steps.room(ADA));
        work.respondWith(new ModelAndView("booked"), () -> steps.room(BOB));

        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void errorStatusOnTheServletResponseCancelsOnlyTheSagaThatSetIt() throws Exception {
        MockHttpServletResponse response = new MockHttpServletResponse();
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest(), response));
        try {
            work.saga(() -> {
                steps.room(ADA);
                response.sendError(409);
            });
            work.saga(() -> steps.room(BOB));
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }

        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void stepThatChangesItsArgumentThrowsAndRollsBack() {
        assertThatThrownBy(() -> work.saga(() -> steps.group(new ArrayList<>(List.of("ada", "bob")))))
                .hasMessageContaining("changed its argument");

        assertThat(guests(hotel)).isEmpty();
        assertThat(steps.compensated()).isEmpty();
    }

    @Test
    void compensationInAnotherSchemaThanItsStepFailsAndKeepsTheRecord() throws Exception {
        hotel.execute("CREATE SCHEMA north; CREATE TABLE north.booking (guest VARCHAR(40))");
        hotel.update("INSERT INTO booking VALUES ('ada')");
        Lra saga = startSaga();
        TransactionExecutionListener tenantSelector = new TransactionExecutionListener() {
            @Override
            public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
                hotel.execute("SET SCHEMA north");
            }
        };
        ConfigurableTransactionManager manager =
                service.getBean("transactionManager", ConfigurableTransactionManager.class);
        manager.addListener(tenantSelector);
        steps.next(() -> hotel.execute("SET SCHEMA public"));
        try {
            in(saga, () -> steps.room(ADA));
        } finally {
            manager.setTransactionExecutionListeners(manager.getTransactionExecutionListeners().stream()
                    .filter(listener -> !listener.equals(tenantSelector))
                    .collect(Collectors.toCollection(ArrayList::new)));
        }

        assertThat(coordinator.call(saga, "compensate")).startsWith("409").contains("NORTH", "ActionContext");

        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(records(hotel)).containsExactly("room");
    }

    @Test
    void cancellingAClosedSagaThrows() {
        String saga = startSaga().url;
        sagas.close(saga);

        assertThatThrownBy(() -> sagas.cancel(saga)).isInstanceOf(SagaEndedException.class);
        assertThat(sagas.status(saga)).contains(SagaStatus.CLOSED);
    }

    @Test
    void closingAnUnknownSagaIsNotReportedAsSuccess() {
        String saga = coordinator.url() + "/lra-coordinator/unknown";

        assertThatThrownBy(() -> sagas.close(saga)).isInstanceOf(SagaOutcomeUnknownException.class);
        assertThat(sagas.status(saga)).isEmpty();
    }

    @Test
    void caughtFailureLeavesNoTraceAndTheStepCanBeRetried() throws Exception {
        steps.next(() -> {
            throw new IllegalStateException("full");
        });

        work.saga(() -> {
            assertThatThrownBy(() -> steps.room(ADA)).hasMessage("full");
            steps.room(BOB);
        });

        assertThat(guests(hotel)).containsExactly("bob");
    }

    private static void soldOut() throws IOException {
        throw new IOException("sold out");
    }

    @Test
    void compensationThatAnAspectSkipsOrWhoseExceptionItHidesIsRetried() throws Exception {
        Hotel.Fallbacks aspect = service.getBean(Hotel.Fallbacks.class);
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));

        aspect.hidden.add("release");
        steps.next(H2StepTest::soldOut);
        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("An aspect hid", "sold out");
        aspect.skipped.add("release");
        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("An aspect skipped");
        assertThat(guests(hotel)).containsExactly("ada");

        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");
        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    void stepThatAnAspectSkipsOrWhoseExceptionItHidesRollsBack() {
        Hotel.Fallbacks aspect = service.getBean(Hotel.Fallbacks.class);
        Lra saga = startSaga();

        aspect.hidden.add("meal");
        steps.next(H2StepTest::soldOut);
        assertThatThrownBy(() -> in(saga, () -> steps.meal(ADA))).hasMessageContaining("An aspect hid");
        aspect.skipped.add("room");
        assertThatThrownBy(() -> in(saga, () -> steps.room(ADA))).hasMessageContaining("An aspect skipped");

        assertThat(guests(hotel)).isEmpty();
        assertThat(records(hotel)).isEmpty();
    }

    @Test
    void sagaWhoseExceptionAnAspectHidesIsCancelled() {
        service.getBean(Hotel.Fallbacks.class).hidden.add("saga");

        assertThatThrownBy(() -> work.saga(() -> {
                    steps.room(ADA);
                    soldOut();
                }))
                .hasMessageContaining("An aspect hid")
                .hasRootCauseMessage("sold out");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void stepThatMarksItsTransactionRollbackOnlyThrows() {
        steps.next(() -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());

        assertThatThrownBy(() -> work.saga(() -> steps.room(ADA))).isInstanceOf(UnexpectedRollbackException.class);

        assertThat(coordinator.last().status).isEqualTo("Cancelled");
    }

    @Test
    void loopOverAStepWithoutAKeyThrows() {
        assertThatThrownBy(() -> work.saga(() -> {
                    steps.room(ADA);
                    steps.room(ADA);
                }))
                .hasMessageContaining("give @SagaStep a key");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void repeatedStepWithADifferentArgumentThrows() throws Exception {
        Lra saga = startSaga();
        in(saga, () -> steps.meal(ADA));

        assertThatThrownBy(() -> in(saga, () -> steps.meal(new Stay("ada", 2))))
                .hasMessageContaining("with a different argument");
    }

    @Test
    void blankKeyAndOversizedArgumentAreRejectedBeforeTheStepJoins() {
        Lra saga = startSaga();

        assertThatThrownBy(() -> in(saga, () -> steps.meal(new Stay(" ")))).hasMessageContaining("null or blank");
        assertThatThrownBy(() -> in(saga, () -> steps.room(new Stay("x".repeat(70_000)))))
                .hasMessageContaining("the limit is 65536");

        assertThat(saga.links).isEmpty();
    }

    @Test
    void stepOnAnotherThreadNeedsThePropagatedContext() throws Exception {
        Callable<String> step = () -> steps.room(ADA);

        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            failSagaAfter(() -> {
                assertThatThrownBy(() -> thread.submit(step).get()).hasMessageContaining("requires a saga");
                thread.submit(ContextSnapshotFactory.builder()
                                .build()
                                .captureAll()
                                .wrap(step))
                        .get();
            });
        }

        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    void stepOrSagaInsideATransactionIsRejected() {
        Lra saga = startSaga();

        assertThatThrownBy(() -> in(saga, () -> work.local(() -> steps.room(ADA))))
                .hasMessageContaining("cannot join its caller's transaction");
        assertThatThrownBy(() -> in(saga, () -> work.distributed(() -> steps.parking(ADA))))
                .hasMessageContaining("cannot run inside its caller's distributed transaction");
        assertThatThrownBy(() -> work.local(() -> work.saga(() -> {})))
                .hasMessageContaining("cannot run inside a transaction");
        assertThatThrownBy(() -> work.distributed(() -> work.saga(() -> {})))
                .hasMessageContaining("cannot run inside a distributed transaction");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void stepWithItsOwnTransactionCommitsWithItsRecordDespiteTheCallersRollback() {
        Lra saga = startSaga();

        assertThatThrownBy(() -> in(
                        saga,
                        () -> work.local(() -> {
                            steps.parking(ADA);
                            throw new IllegalStateException("withdrawn");
                        })))
                .hasMessage("withdrawn");

        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(records(hotel)).containsExactly("parking");
    }

    @Test
    void writeOutsideTheStepsTransactionIsRejectedUnlessTheSagaIsSuspended() throws Exception {
        Lra saga = startSaga();
        Runnable write = () -> steps.spa().update("INSERT INTO booking VALUES ('log')");
        steps.next(() -> {
            assertThat(guests(steps.spa())).isEmpty();
            assertThatThrownBy(write::run).hasMessageContaining("writes to \"spaDataSource\" outside its transaction");
            assertThatThrownBy(() -> work.inSpa(write)).hasMessageContaining("outside its transaction");
            assertThatThrownBy(() -> work.distributed(() -> {})).isInstanceOf(IllegalTransactionStateException.class);
            SagaContext.Scope suspended = SagaContext.suspend();
            try (suspended) {
                write.run();
            }
        });

        in(saga, () -> steps.room(ADA));

        assertThat(guests(steps.spa())).containsExactly("log");
    }

    @Test
    void compensationThatFailsAfterAWriteOutsideItsTransactionIsNotRetried() throws Exception {
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));
        steps.next(() -> {
            steps.spa().update("INSERT INTO booking VALUES ('refund')");
            throw new IllegalStateException("down");
        });

        assertThat(coordinator.call(saga, "compensate")).startsWith("409").contains("spaDataSource");

        assertThat(records(hotel)).containsExactly("room");
    }

    @Test
    void stepThatSetsAnErrorStatusThrowsAndRollsBack() {
        MockHttpServletResponse response = new MockHttpServletResponse();
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest(), response));
        steps.next(() -> response.setStatus(409));
        try {
            assertThatThrownBy(() -> in(startSaga(), () -> steps.room(ADA))).hasMessageContaining("error status");
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void closedNestedSagaKeepsItsRecordUntilItIsForgotten() throws Exception {
        Lra parent = startSaga();

        in(parent, () -> work.saga(() -> steps.room(ADA)));
        assertThat(records(hotel)).containsExactly("room");
        assertThat(coordinator.call(coordinator.last(), "forget")).isEqualTo("200");

        assertThat(records(hotel)).isEmpty();
        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    void compensationRunsWithTheCallersContext() {
        Hotel.TENANT.set("north");
        try {
            failSagaAfter(() -> steps.room(ADA));
        } finally {
            Hotel.TENANT.remove();
        }

        assertThat(steps.compensated()).containsExactly("booking-ada of north");
    }

    @Test
    void recordOfAnotherReleaseStaysUntilACompensationCanReadIt() throws Exception {
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));
        String rewrite = "UPDATE assent_saga_step SET step_name = ?, argument_json = ?";

        hotel.update(rewrite, "cabin", "{\"guest\":\"ada\"}");
        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("no compensation", "cabin");
        hotel.update(rewrite, "suite", "{\"visitor\":\"ada\"}");
        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("does not fit");
        hotel.update(rewrite, "suite", "{\"guest\":\"ada\"}");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");

        assertThat(guests(hotel)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "stored/saga-step.sql",
                "stored/saga-step-without-schema.sql",
                "stored/saga-step-with-call.sql",
                "stored/saga-step-with-names.sql",
                "stored/saga-step-with-hash.sql",
                "stored/saga-step-with-fingerprint.sql"
            })
    void compensatesAStepThatWasStoredInAnEarlierFormat(String fixture) {
        new ResourceDatabasePopulator(new ClassPathResource(fixture))
                .execute(Objects.requireNonNull(hotel.getDataSource()));
        hotel.update("INSERT INTO booking VALUES ('ada')");
        String port = service.getEnvironment().getRequiredProperty("local.server.port");

        String response = coordinator.call(
                coordinator.url() + "/lra-coordinator/" + STORED_SAGA,
                "http://127.0.0.1:" + port + STORED_LINK,
                "compensate");

        assertThat(response).isEqualTo("200");
        assertThat(steps.compensated()).containsExactly("booking-ada of north");
        assertThat(guests(hotel)).isEmpty();
        assertThat(records(hotel)).isEmpty();
    }

    @Test
    void callbackWithoutCredentialsOrForAnotherParticipantOrSagaIsRejected() throws Exception {
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));
        String link = saga.links.getFirst();

        assertThat(coordinator.send("PUT", link + "/compensate", SagaContext.HEADER, saga.url))
                .startsWith("401");
        assertThat(coordinator.call(saga.url, link.replace("/hotel/", "/airline/"), "compensate"))
                .startsWith("404");
        assertThat(coordinator.call(startSaga().url, link, "complete")).contains("another saga");

        assertThat(records(hotel)).containsExactly("room");
    }
}
