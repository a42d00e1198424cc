package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.participant.saga.SagaContext;
import io.assent.participant.sagas.Hotel.Script;
import io.micrometer.context.ContextSnapshotFactory;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.web.client.RestClient;

/** Tests that work on a thread without its saga is rejected, and that independent work is not. */
class LostSagaTest extends AgencyFixture {

    @Test
    void awaitedLambdaOfASagaMethodCannotSendARequestOrStartASagaWithoutTheSaga() {
        List<Script> calls = List.of(
                this::callSagaEndpoint,
                this::bookInOwnSaga,
                () -> service.getBean(Agency.Remote.class).script(URI.create(url(""))),
                () -> futures.async(this::callSagaEndpoint).join(),
                () -> webClient()
                        .build()
                        .post()
                        .uri(url("/script"))
                        .retrieve()
                        .toBodilessEntity()
                        .block(),
                () -> feign().target(SagaOverHttpTest.Rooms.class, url("")).book());

        for (Script call : calls) {
            assertThatThrownBy(() -> trips.awaitLambda(call))
                    .rootCause()
                    .isInstanceOf(IllegalTransactionStateException.class)
                    .hasMessageContainingAll("without the saga of", "Trips.awaitLambda", "SagaContext.suspend()");
        }
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void awaitedTaskOfAnAnonymousOrNamedClassCannotStartASagaWithoutTheSaga() {
        ignore("without the saga of", () -> trips.awaitAnonymousClass(this::callSagaEndpoint));
        ignore("without the saga of", () -> trips.awaitNamedClass(this::bookInOwnSaga));
        ignore("without the saga of", () -> trips.awaitForkedTask(this::bookInOwnSaga));

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void taskOfANamedClassMayRunWithoutASagaWhileNoneWaitsForIt() {
        trips.awaitNamedClass(() -> {});

        CompletableFuture.supplyAsync(new Agency.Errand(this::bookInOwnSaga), Agency.NEW_THREAD)
                .join();

        assertLastSagaIsIndependent();
    }

    @Test
    void threadOfALongRunningSagaCannotStartASagaWithoutIt() {
        Agency.Resumption resumption = new Agency.Resumption(sagas, startSaga().url);

        ignore("without the saga of", () -> resumption.awaitLambda(this::bookInOwnSaga));
        ignore("500", () -> resumption.awaitLambda(this::callSagaEndpoint));

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void lambdaThatBindsTheSagaIsPartOfIt() {
        trips.awaitBoundLambda(this::callSagaEndpoint);

        assertLastSagaIsNested();
    }

    @Test
    void lambdaThatSuspendsTheSagaOrOnlyReadsIsNotRejected() {
        RestClient rest = service.getBean(RestClient.Builder.class).build();

        trips.awaitLambda(() -> {
            rest.get().uri(coordinator.url() + "/echo").retrieve().toBodilessEntity();
            SagaContext.Scope independent = SagaContext.suspend();
            try (independent) {
                callSagaEndpoint();
            }
        });

        assertLastSagaIsIndependent();
    }

    @Test
    void lambdaWhoseOutcomeIsIgnoredIsNotRejected() throws Exception {
        RestClient rest = service.getBean(RestClient.Builder.class).build();
        Function<CompletableFuture<Throwable>, Script> notify = failure -> () -> failure.complete(catchThrowable(
                () -> rest.post().uri(coordinator.url() + "/echo").retrieve().toBodilessEntity()));
        CompletableFuture<Throwable> first = new CompletableFuture<>();
        CompletableFuture<Throwable> second = new CompletableFuture<>();
        CompletableFuture<Throwable> third = new CompletableFuture<>();

        trips.forgetLambdas(notify.apply(first), notify.apply(second), CompletableFuture.allOf(first, second));
        trips.forgetThread(notify.apply(third), third);

        assertThat(first).isCompletedWithValue(null);
        assertThat(second).isCompletedWithValue(null);
        assertThat(third).isCompletedWithValue(null);
    }

    @Test
    void sagaEndpointRejectsARequestFromAnotherBeansThreadWithoutTheSaga() {
        CompletableFuture<Throwable> rejection = new CompletableFuture<>();
        Script endpoint = () -> rejection.complete(catchThrowable(this::bookInOwnSaga));

        trips.awaitSender(() -> remotely(() -> remotely(endpoint)));

        assertThat(rejection.join()).hasMessageContaining("sent the request from a thread without its own saga");
        ignore(
                "without the saga of",
                () -> trips.awaitReference(() -> {
                    Agency.run(this::bookInOwnSaga);
                    return 1;
                }));
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void beanThatPropagatesTheSagaAlsoServesCallersWithoutOne() {
        Executor propagating = task -> Agency.NEW_THREAD.execute(
                ContextSnapshotFactory.builder().build().captureAll().wrap(task));
        Agency.Sender sender = service.getBean(Agency.Sender.class);

        trips.awaitSharedSender(
                () -> {
                    postWithRestClient("/relay/bob");
                    sender.inAnyContext(this::callSagaEndpoint, Agency.NEW_THREAD)
                            .join();
                },
                propagating);

        assertLastSagaIsIndependent();
    }

    @Test
    void rejectionThatTheThreadDropsCancelsTheSaga() {
        ignore("has passed work to a thread without the saga", () -> trips.awaitLatch(this::bookInOwnSaga));

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void threadOfAControllerCannotStartASagaWithoutThatOfItsRequest() {
        onNextRequest(this::bookInOwnSaga);
        ignore("500", () -> work.saga(() -> postWithRestClient("/script/thread")));
        assertThat(guests(hotel)).isEmpty();

        onNextRequest(this::bookInOwnSaga);
        postWithRestClient("/script/thread");
        assertLastSagaIsIndependent();
    }
}
