package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import feign.Capability;
import feign.Feign;
import feign.FeignException;
import feign.RequestLine;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.sagas.Hotel.Stay;
import io.assent.participant.sagas.StubCoordinator.Lra;
import io.micrometer.context.ContextSnapshotFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.HttpStatus;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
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
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.servlet.ModelAndView;
import reactor.core.publisher.Mono;

/** Runs the {@link StepContract} on H2, and tests the behavior that does not depend on the database. */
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

    private String post(String path, String saga) {
        return coordinator.send("POST", url(path), SagaContext.HEADER, saga);
    }

    private String url(String path) {
        return "http://127.0.0.1:" + service.getEnvironment().getRequiredProperty("local.server.port") + path;
    }

    private void postWithRestClient(String path) {
        RestClient rest = service.getBean(RestClient.Builder.class).build();
        rest.post().uri(url(path)).retrieve().toBodilessEntity();
    }

    /** The hotel's routes, for an OpenFeign client. */
    interface Rooms {

        @RequestLine("POST /rooms/ada")
        String book();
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
    void secondEqualRequestToAStepWithoutAKeyFailsEvenThroughAnotherService() {
        for (String path : List.of("/rooms/ada", "/relay/ada")) {
            assertThatThrownBy(() -> work.saga(() -> {
                        postWithRestClient(path);
                        assertThat(guests(hotel)).containsExactly("ada");
                        postWithRestClient(path);
                    }))
                    .isInstanceOf(HttpServerErrorException.class);
        }

        assertThat(steps.compensated()).containsExactly("booking-ada", "booking-ada");
    }

    @Test
    void secondEqualFeignRequestToAStepWithoutAKeyFails() {
        Feign.Builder builder = Feign.builder().requestInterceptor(service.getBean(feign.RequestInterceptor.class));
        service.getBeanProvider(Capability.class).orderedStream().forEach(builder::addCapability);
        Rooms rooms = builder.target(Rooms.class, url(""));

        assertThatThrownBy(() -> work.saga(() -> {
                    assertThat(rooms.book()).isEqualTo("booking-ada");
                    rooms.book();
                }))
                .isInstanceOf(FeignException.InternalServerError.class);

        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    void retryOfARequestWhoseResponseWasLostReturnsTheStoredResult() throws Exception {
        AtomicBoolean lose = new AtomicBoolean(true);
        RestClient rest = service.getBean(RestClient.Builder.class)
                .requestInterceptor((request, body, execution) -> {
                    ClientHttpResponse response = execution.execute(request, body);
                    if (lose.getAndSet(false)) {
                        response.close();
                        throw new IOException("lost");
                    }
                    return response;
                })
                .build();
        Callable<String> call =
                () -> rest.post().uri(url("/rooms/ada")).retrieve().body(String.class);

        work.saga(() -> {
            assertThatThrownBy(call::call).hasMessageContaining("lost");
            assertThat(call.call()).isEqualTo("booking-ada");
        });

        assertThat(guests(hotel)).containsExactly("ada");
    }

    private void postAndLoseTheResponse(String path) {
        service.getBean(RestClient.Builder.class)
                .requestInterceptor((request, body, execution) -> {
                    execution.execute(request, body).close();
                    throw new IOException("lost");
                })
                .build()
                .post()
                .uri(url(path))
                .retrieve()
                .toBodilessEntity();
    }

    @Test
    void sagaThatIgnoresARequestWithoutAResponseIsCancelled() {
        assertThatThrownBy(() -> work.saga(() -> assertThatThrownBy(() -> postAndLoseTheResponse("/rooms/ada?pin=7"))
                        .hasMessageContaining("lost")))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("/rooms/ada has no response");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void nestedSagaLetsItsParentContinueAfterARequestWithoutAResponse() throws Exception {
        work.saga(() -> {
            assertThatThrownBy(() -> work.saga(() -> postAndLoseTheResponse("/rooms/ada")))
                    .hasMessageContaining("lost");
            postWithRestClient("/rooms/bob");
        });

        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void sagaMayContinueAfterARequestThatWasRejectedOrNeverSent() throws Exception {
        RestClient.RequestHeadersSpec<?> refused =
                service.getBean(RestClient.Builder.class).build().post().uri("http://127.0.0.1:1/rooms");

        work.saga(() -> {
            assertThatThrownBy(() -> refused.retrieve().toBodilessEntity()).hasMessageContaining("I/O error");
            assertThatThrownBy(() -> postWithRestClient("/missing")).hasMessageContaining("404");
            postWithRestClient("/rooms/bob");
        });

        assertThat(guests(hotel)).containsExactly("bob");
    }

    @Test
    void secondEqualWebClientRequestToAStepWithoutAKeyFails() {
        WebClient.Builder builder = WebClient.builder().clientConnector(new JdkClientHttpConnector());
        service.getBeanProvider(WebClientCustomizer.class).forEach(customizer -> customizer.customize(builder));
        Mono<String> call =
                builder.build().post().uri(url("/rooms/ada")).retrieve().bodyToMono(String.class);

        assertThatThrownBy(() -> work.saga(() -> call.then(call).block())).hasMessageContaining("500");

        assertThat(steps.compensated()).containsExactly("booking-ada");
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
                .hasMessageContaining("cannot run inside a transaction");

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
    @ValueSource(strings = {"stored/saga-step.sql", "stored/saga-step-without-schema.sql"})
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

    @Test
    void requestRunsInTheSagaOfItsHeader() {
        Lra saga = startSaga();

        assertThat(post("/rooms/ada", saga.url)).isEqualTo("200 booking-ada");
        sagas.cancel(saga.url);

        assertThat(steps.compensated()).containsExactly("booking-ada");
        assertThat(post("/rooms/ada", saga.url)).startsWith("409");
        assertThat(post("/rooms/ada", "../start")).startsWith("400").contains("Long-Running-Action is invalid");
    }

    @Test
    void httpClientsSendTheHeaderOnlyInASaga() {
        String saga = startSaga().url;
        String echo = coordinator.url() + "/echo";
        RestClient rest = service.getBean(RestClient.Builder.class).build();
        WebClient.Builder builder = WebClient.builder().clientConnector(new JdkClientHttpConnector());
        service.getBeanProvider(WebClientCustomizer.class).forEach(customizer -> customizer.customize(builder));
        WebClient web = builder.build();
        Mono<String> reactive = web.get().uri(echo).retrieve().bodyToMono(String.class);
        Supplier<List<String>> calls = () -> Arrays.asList(
                rest.get().uri(echo).retrieve().body(String.class),
                service.getBean(RestTemplateBuilder.class).build().getForObject(echo, String.class),
                reactive.then(reactive).block(),
                feignHeader());

        assertThat(sagas.call(saga, calls)).containsOnly("[" + saga + "]");
        assertThat(calls.get()).containsOnly("null");
    }

    private String feignHeader() {
        feign.RequestTemplate request = new feign.RequestTemplate();
        service.getBean(feign.RequestInterceptor.class).apply(request);
        Collection<String> values = request.headers().get(SagaContext.HEADER);
        return values == null ? "null" : List.copyOf(values).toString();
    }
}
