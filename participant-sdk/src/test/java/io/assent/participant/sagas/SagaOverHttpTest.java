package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import feign.FeignException;
import feign.RequestLine;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Tests how sagas travel with HTTP requests, and how repeated and unanswered requests affect them. */
@SystemTest
@SuppressWarnings("removal") // Applications still use RestTemplate.
class SagaOverHttpTest extends HotelFixture {

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    private String post(String path, String saga) {
        return coordinator.send("POST", url(path), SagaContext.HEADER, saga);
    }

    /** The hotel's routes, for an OpenFeign client. */
    interface Rooms {

        @RequestLine("POST /rooms/ada")
        String book();

        @RequestLine("GET /echo")
        String echo();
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
        Rooms rooms = feign().target(Rooms.class, url(""));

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

    @Test
    void sagaThatIgnoresARequestWithoutAResponseIsCancelled() {
        assertThatThrownBy(() -> work.saga(() -> assertThatThrownBy(() -> postAndLoseTheResponse("/rooms/ada?pin=7"))
                        .hasMessageContaining("lost")))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("/rooms/ada has no response");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void sagaThatIgnoresAFailedStepWhichHasCalledAnotherIsCancelled() {
        steps.next(() -> {
            postWithRestClient("/rooms/bob");
            throw new IllegalStateException("no table");
        });

        assertThatThrownBy(() -> work.saga(
                        () -> assertThatThrownBy(() -> steps.meal(ADA)).hasMessage("no table")))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("step \"meal\" failed after");

        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void sagaMayContinueAfterARequestOfAnAbortedTransactionHasNoResponse() throws Exception {
        work.saga(() -> {
            assertThatThrownBy(() -> work.distributed(() -> postAndLoseTheResponse("/missing")))
                    .hasMessageContaining("lost");
            postWithRestClient("/rooms/bob");
        });

        assertThat(guests(hotel)).containsExactly("bob");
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
        WebClient.Builder builder = webClient();
        Mono<String> call =
                builder.build().post().uri(url("/rooms/ada")).retrieve().bodyToMono(String.class);

        assertThatThrownBy(() -> work.saga(() -> call.then(call).block())).hasMessageContaining("500");

        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void expiredTimeoutIsLoggedWhenALateStepRespondsWithAConflict(CapturedOutput output) {
        assertFails(
                "409",
                () -> work.brief(() -> {
                    await().pollDelay(Duration.ofMillis(101))
                            .atMost(Duration.ofMinutes(1))
                            .until(() -> true);
                    coordinator.last().status = "Cancelled";
                    postWithRestClient("/rooms/ada");
                }));

        assertThat(output).contains("A saga has failed after its timeout expired", "name=Work.brief");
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
        WebClient.Builder builder = webClient();
        WebClient web = builder.build();
        Mono<String> reactive = web.get().uri(echo).retrieve().bodyToMono(String.class);
        Supplier<List<String>> calls = () -> Arrays.asList(
                rest.get().uri(echo).retrieve().body(String.class),
                service.getBean(RestTemplateBuilder.class).build().getForObject(echo, String.class),
                reactive.then(reactive).block(),
                feign().target(Rooms.class, coordinator.url()).echo());

        assertThat(sagas.call(saga, calls)).containsOnly("[" + saga + "]");
        assertThat(calls.get()).containsOnly("null");
    }
}
