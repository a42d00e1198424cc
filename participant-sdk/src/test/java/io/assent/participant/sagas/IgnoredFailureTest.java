package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.protocol.SystemTest;
import io.micrometer.context.ContextSnapshotFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests that a saga closes only with the steps that its application has seen succeed. The hotel calls itself over HTTP,
 * and so also acts as the intermediate and the called service.
 */
@SystemTest
class IgnoredFailureTest extends HotelFixture {

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    private static void conflict() {
        throw new ResponseStatusException(HttpStatus.CONFLICT);
    }

    private WebClient.RequestBodySpec orderMeal(boolean loseResponse) {
        return webClient()
                .filter((request, next) -> next.exchange(request)
                        .flatMap(response -> loseResponse
                                ? response.releaseBody().then(Mono.error(new IOException("lost")))
                                : Mono.just(response)))
                .build()
                .post()
                .uri(url("/meals"));
    }

    private static void send(WebClient.RequestHeadersSpec<?> request) {
        request.retrieve().toBodilessEntity().block();
    }

    @Test
    void webClientRequestWithAnotherBodyIsNoRetry() {
        assertCancelled("/meals has no response", () -> {
            assertFails("lost", () -> send(orderMeal(true).bodyValue("ada")));
            send(orderMeal(false).bodyValue("bob"));
        });
    }

    @Test
    void webClientRequestWithAStreamedBodyIsNoRetry() {
        assertCancelled("/meals has no response", () -> {
            assertFails("lost", () -> send(orderMeal(true).body(Flux.just("a", "da"), String.class)));
            send(orderMeal(false).body(Flux.just("b", "ob"), String.class));
        });
    }

    @Test
    void webClientRequestWithTheSameBodyIsARetry() throws Exception {
        assertClosesWith("ada", () -> {
            assertFails("lost", () -> send(orderMeal(true).bodyValue("ada")));
            send(orderMeal(false).bodyValue("ada"));
        });
    }

    @Test
    void lostResponseThatAnIntermediateServiceIgnoresCancelsTheSaga() {
        assertCancelled(
                "ignored a call",
                () -> remotely(() -> remotely(() -> assertFails("lost", () -> postAndLoseTheResponse("/rooms/ada")))));
    }

    @Test
    void lostResponseThatTheWorkOfRunIgnoresCancelsTheSaga() {
        assertThatThrownBy(() -> sagas.run(
                        startSaga().url, () -> assertFails("lost", () -> postAndLoseTheResponse("/rooms/ada"))))
                .isInstanceOf(SagaCancelledException.class);
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void runThatThrowsCanBeRepeated() {
        String saga = startSaga().url;

        assertFails("lost", () -> sagas.run(saga, () -> postAndLoseTheResponse("/relay/ada")));
        sagas.run(saga, () -> postWithRestClient("/relay/ada"));
        sagas.close(saga);

        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    void ignoredErrorOfAServiceThatHasCalledAStepCancelsTheSaga() {
        assertCancelled(
                "status 409 after a step",
                () -> assertFails(
                        "409",
                        () -> remotely(() -> {
                            postWithRestClient("/rooms/ada");
                            conflict();
                        })));
    }

    @Test
    void ignoredAsynchronousErrorAfterAStepCancelsTheSaga() {
        onNextRequest(() -> steps.room(ADA));

        assertCancelled("status 409 after a step", () -> assertFails("409", () -> postWithRestClient("/script/async")));
    }

    @Test
    void sagaMayContinueAfterAnUnhandledExceptionOfARemoteStep() throws Exception {
        steps.next(() -> {
            throw new IOException("full");
        });

        assertClosesWith("bob", () -> {
            assertFails("500", () -> postWithRestClient("/relay/ada"));
            postWithRestClient("/relay/bob");
        });
    }

    @Test
    void exceptionAfterAStepThatAHandlerReportsWithStatus200CancelsTheSaga() {
        assertCancelled("which responded with status 200", () -> {
            remotely(() -> {
                steps.room(ADA);
                throw new UnsupportedOperationException();
            });
        });
    }

    @Test
    void failedStepThatAServiceReportsWithStatus200CancelsTheSaga() {
        for (Script step : List.<Script>of(() -> steps.room(BOB), () -> postWithRestClient("/rooms/bob"))) {
            assertCancelled("which responded with status 200", () -> {
                steps.meal(ADA);
                steps.next(IgnoredFailureTest::conflict);
                remotely(() -> assertFails("409", step));
            });
        }
    }

    @Test
    void calledServiceMayReplaceAFailedStepWithAnother() throws Exception {
        steps.next(IgnoredFailureTest::conflict);

        assertClosesWith(
                "bob",
                () -> remotely(() -> {
                    assertFails("409", () -> steps.room(ADA));
                    steps.room(BOB);
                }));
    }

    @Test
    void calledServiceMayIgnoreAFailedStepOfANestedSaga() throws Exception {
        assertClosesWith(
                "bob",
                () -> remotely(() -> {
                    steps.room(BOB);
                    steps.next(IgnoredFailureTest::conflict);
                    assertFails("409", () -> work.saga(() -> steps.meal(ADA)));
                }));
    }

    private void ignoreFailureAtTheCommit(boolean afterIt) {
        steps.next(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                if (!afterIt) {
                    conflict();
                }
            }

            @Override
            public void afterCommit() {
                conflict();
            }
        }));
        assertFails("409", () -> steps.room(ADA));
    }

    @Test
    void ignoredExceptionAfterTheCommitOfAStepCancelsTheSaga() {
        assertCancelled("may have committed", () -> ignoreFailureAtTheCommit(true));
    }

    @Test
    void stepThatFailedAfterItsCommitCanBeRetried() throws Exception {
        assertClosesWith("ada", () -> {
            ignoreFailureAtTheCommit(true);
            steps.room(ADA);
        });
    }

    @Test
    void sagaMayContinueAfterTheCommitOfAStepHasRolledBack() throws Exception {
        assertClosesWith("bob", () -> {
            ignoreFailureAtTheCommit(false);
            steps.meal(BOB);
        });
    }

    @Test
    void equalRequestsOfTwoServicesToAStepWithoutAKeyAreNoRetry() {
        assertFails(
                "500",
                () -> work.saga(() -> {
                    postWithRestClient("/relay/ada");
                    remotely(() -> postWithRestClient("/rooms/ada"));
                }));

        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    void retryOfARequestThatClosesANestedSagaCancelsTheParent() {
        Script nested = () -> work.saga(() -> steps.room(ADA));
        onNextRequest(nested);

        assertFails(
                "each attempt may have closed a nested saga",
                () -> work.saga(() -> {
                    assertFails("lost", () -> postAndLoseTheResponse("/script"));
                    remotely(nested);
                }));
    }

    @ParameterizedTest
    @ValueSource(strings = {"close", "cancel"})
    void nestedSagaWithAStepAndAnUnknownOutcomeCancelsItsParent(String end) {
        Script stepAndOutage = () -> {
            steps.room(ADA);
            coordinator.last().rejection = 200; // The response has no status of the saga.
        };

        assertFails(
                "did not " + end,
                () -> work.saga(() ->
                        assertFails("is unknown", () -> work.respond(end.equals("close") ? 200 : 409, stepAndOutage))));
    }

    /** Sends a request to one path and then to another, as a proxy does after a timeout. The SDK sees only the last. */
    private void postWithHiddenAttempt(String hidden, String path) {
        service.getBean(RestClient.Builder.class)
                .requestInterceptor((request, body, execution) -> {
                    HttpHeaders headers = request.getHeaders();
                    coordinator.send(
                            "POST",
                            url(hidden),
                            SagaContext.HEADER,
                            headers.getFirst(SagaContext.HEADER),
                            "Assent-Call",
                            headers.getFirst("Assent-Call"));
                    return execution.execute(request, body);
                })
                .build()
                .post()
                .uri(url(path))
                .retrieve()
                .toBodilessEntity();
    }

    @Test
    void hiddenRetryOfAStepClosesTheSaga() throws Exception {
        assertClosesWith("ada", () -> postWithHiddenAttempt("/relay/ada", "/relay/ada"));
    }

    @Test
    void successOfAStepAccountsForItsHiddenAttemptOnAnotherInstance() throws Exception {
        steps.next(() -> {
            FakeLraCoordinator.Lra saga = coordinator.last();
            saga.data.put("http://other-instance", saga.data.remove(saga.links.getFirst()));
            conflict();
        });

        assertClosesWith("ada", () -> postWithHiddenAttempt("/rooms/ada", "/rooms/ada"));
    }

    @Test
    void hiddenCommitBeforeARejectedAttemptCancelsTheSaga() {
        Runnable call = () -> assertFails("404", () -> postWithHiddenAttempt("/relay/ada", "/missing"));

        assertThatThrownBy(() -> sagas.run(startSaga().url, call)).isInstanceOf(SagaCancelledException.class);
        assertCancelled("/hotel/room has not reached it", call::run);
    }

    @Test
    void hiddenRetryThatRunsANestedSagaTwiceCancelsTheParent() throws Exception {
        Script nested = () -> work.saga(() -> steps.room(ADA));
        assertClosesWith("ada", () -> remotely(nested));
        onNextRequest(nested);
        onNextRequest(nested);

        assertFails(
                "/hotel/room has not reached it", () -> work.saga(() -> postWithHiddenAttempt("/script", "/script")));
    }

    @Test
    void stepBehindAServiceWithoutTheSdkNeedsNoReceipt() throws Exception {
        assertClosesWith(
                "ada", () -> coordinator.send("POST", url("/relay/ada"), SagaContext.HEADER, coordinator.last().url));
    }

    @Test
    void stepThatIsStillRunningCancelsTheSaga() {
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch ended = new CountDownLatch(1);
        steps.next(() -> {
            running.countDown();
            ended.await();
        });
        Callable<String> step = () -> steps.room(ADA);

        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            try {
                assertCancelled("/hotel/room has not reached it", () -> {
                    var _ = thread.submit(ContextSnapshotFactory.builder()
                            .build()
                            .captureAll()
                            .wrap(step));
                    running.await();
                });
            } finally {
                ended.countDown();
            }
        }
    }

    @Test
    void requestToAThirdPartyDoesNotReplaceAFailedStep() {
        RestClient rest = service.getBean(RestClient.Builder.class).build();
        steps.next(IgnoredFailureTest::conflict);

        assertCancelled(
                "which responded with status 200",
                () -> remotely(() -> {
                    assertFails("409", () -> steps.room(ADA));
                    rest.post().uri(coordinator.url() + "/echo").retrieve().toBodilessEntity();
                }));
    }

    @ParameterizedTest
    @CsvSource({"403, so repeat the work or cancel the saga", "200, Unable to check the steps", "404, is unknown"})
    void runThrowsIfNoCoordinatorHasCheckedItsReceipts(int status, String message) {
        FakeLraCoordinator.Lra saga = startSaga();

        assertFails(
                message,
                () -> sagas.run(saga.url, () -> {
                    postWithRestClient("/rooms/ada");
                    saga.rejection = status;
                }));
    }

    @Test
    void interceptorThatReplacesTheIdOfACallCancelsTheSaga() {
        RestClient copying = service.getBean(RestClient.Builder.class)
                .requestInterceptor((request, body, execution) -> {
                    request.getHeaders().set("Assent-Call", "copied");
                    return execution.execute(request, body);
                })
                .build();

        assertCancelled(
                "Exclude both from the headers",
                () -> copying.post().uri(url("/rooms/ada")).retrieve().toBodilessEntity());
    }
}
