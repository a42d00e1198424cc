package io.assent.test.ordinary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.mock.http.client.MockClientHttpResponse;
import org.springframework.util.MultiValueMap;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Mono;

/** Tests that correct sagas close unchanged, and that hidden steps still cancel theirs. */
@SystemTest
class OrdinarySagaIT extends ShopFixture {

    @Autowired
    private Sagas sagas;

    private String book(String item) {
        return post(depot("/book/" + item));
    }

    private CompletableFuture<String> bookOn(Executor executor, String item) {
        return CompletableFuture.supplyAsync(() -> book(item), executor);
    }

    private String mail() {
        return post(outside.url("/held/mail"));
    }

    /** Sends the request, and replaces its response as a gateway does after a timeout. */
    private void postThroughFailingGateway(String url) {
        failingGateway().post().uri(url).retrieve().toBodilessEntity();
    }

    private RestClient failingGateway() {
        return rest.mutate()
                .requestInterceptor((request, body, execution) -> {
                    execution.execute(request, body).close();
                    return new MockClientHttpResponse(new byte[0], HttpStatus.GATEWAY_TIMEOUT);
                })
                .build();
    }

    private void upload(RestClient client) {
        client.post()
                .uri(depot("/upload"))
                .contentType(MediaType.MULTIPART_FORM_DATA)
                .body(MultiValueMap.fromSingleValue(Map.<String, Object>of("card", "visa")))
                .retrieve()
                .toBodilessEntity();
    }

    Stream<Arguments> alternatives() {
        return Stream.of(
                flow(
                        "several steps",
                        "car flight room",
                        () -> List.of("car", "room", "flight").forEach(this::book)),
                flow("second hotel", "inn", () -> {
                    optional(() -> book("bad"));
                    book("inn");
                }),
                flow("second card after a risk check", "visa", () -> {
                    optional(() -> post(depot("/pay/bad")));
                    post(depot("/pay/visa"));
                }),
                flow("other payment after a risk check", "voucher", () -> {
                    optional(() -> post(depot("/pay/bad")));
                    book("voucher");
                }),
                flow("attempt whose response is replaced", "room", () -> {
                    book("room");
                    optional(() -> sagas.attempt(() -> postThroughFailingGateway(depot("/book/suite"))));
                }),
                flow("retry after a replaced response", "visa", () -> {
                    optional(() -> postThroughFailingGateway(depot("/pay/visa")));
                    post(depot("/pay/visa"));
                }),
                flow("retried step beside a failed mail", "tea", () -> {
                    optional(() -> postThroughFailingGateway(depot("/book/tea")));
                    book("tea");
                    optional(() -> post(outside.url("/broken/mail")));
                }),
                flow("retried upload", "visa", () -> {
                    optional(() -> upload(failingGateway()));
                    upload(rest);
                }),
                flow("moved step", "tea", () -> post(depot("/moved/book/tea"))));
    }

    Stream<Arguments> thirdParties() {
        return Stream.of(
                flow("mail fails", "tea", () -> {
                    book("tea");
                    optional(() -> post(outside.url("/broken/mail")));
                }),
                flow("mail has no response", "tea", () -> {
                    book("tea");
                    optional(() -> post(outside.url("/dropped/mail")));
                }),
                flow("mail service with the SDK fails", "tea", () -> {
                    book("tea");
                    optional(() -> post(depot("/mail")));
                }),
                flow("cart is missing", "tea", () -> {
                    book("tea");
                    optional(() -> post(outside.url("/missing/cart")));
                }),
                flow("rate has no response", "tea", () -> {
                    optional(() -> get(outside.url("/dropped/rate")));
                    book("tea");
                }),
                flow("participant ignores a failed message", "parcel tea", () -> {
                    book("tea");
                    post(depot("/ship/parcel"));
                }),
                flow("retry with a new body", "tea", () -> {
                    book("tea");
                    helpers.retried(() -> rest.post()
                            .uri(outside.url("/flaky"))
                            .body(UUID.randomUUID())
                            .retrieve()
                            .body(String.class));
                }),
                flow("fallback method", "tea", () -> {
                    helpers.orStandard(() -> post(outside.url("/broken/search")));
                    book("tea");
                }),
                flow("circuit breaker", "tea", () -> {
                    breakers.create("search").run(() -> post(outside.url("/broken/search")), failure -> "");
                    book("tea");
                }));
    }

    Stream<Arguments> threads() {
        return Stream.of(
                flow("parallel steps", "car room", () -> {
                    var room = bookOn(PROPAGATING, "room");
                    var car = bookOn(PROPAGATING, "car");
                    CompletableFuture.allOf(room, car).join();
                }),
                flow("parallel steps with a handled timeout", "car room", () -> {
                    var room = bookOn(PROPAGATING, "room");
                    var car = bookOn(PROPAGATING, "car");
                    try {
                        CompletableFuture.allOf(room, car).get(1, TimeUnit.MINUTES);
                    } catch (TimeoutException e) {
                        book("replacement");
                    }
                }),
                flow("parallel steps beside an unrelated timeout", "car room", () -> {
                    var room = bookOn(PROPAGATING, "room");
                    var car = bookOn(PROPAGATING, "car");
                    room.join();
                    car.join();
                    CompletableFuture.supplyAsync(() -> get(outside.url("/ok")), PLAIN)
                            .completeOnTimeout("soon", 1, TimeUnit.MINUTES)
                            .join();
                }),
                flow(
                        "asynchronous methods",
                        "car room",
                        () -> CompletableFuture.allOf(
                                        helpers.later(() -> book("room")), helpers.later(() -> book("car")))
                                .join()),
                flow("score on a plain thread", "tea", () -> {
                    var score = CompletableFuture.supplyAsync(() -> post(outside.url("/ok/score")), PLAIN);
                    book("tea");
                    score.join();
                }),
                flow(
                        "reactive zip",
                        "car room",
                        () -> Mono.zip(mono(depot("/book/room")), mono(depot("/book/car")))
                                .timeout(Duration.ofMinutes(1))
                                .block()),
                flow(
                        "reactive sequence",
                        "car room",
                        () -> mono(depot("/book/room"))
                                .flatMap(room -> mono(depot("/book/car")))
                                .retry(2)
                                .block()));
    }

    Stream<Arguments> backgroundTasks() {
        return Stream.of(
                flow("subscription", "tea", () -> {
                    book("tea");
                    mono(outside.url("/held/mail")).subscribe();
                    outside.awaitRequest("/held/mail");
                }),
                flow("asynchronous method", "tea", () -> {
                    book("tea");
                    helpers.inBackground(this::mail);
                    outside.awaitRequest("/held/mail");
                }),
                flow("asynchronous method with tracing", "tea", () -> {
                    book("tea");
                    helpers.inTracedBackground(this::mail);
                    outside.awaitRequest("/held/mail");
                }),
                flow("future", "tea", () -> {
                    book("tea");
                    var _ = helpers.later(this::mail);
                    outside.awaitRequest("/held/mail");
                }),
                flow("plain thread", "tea", () -> {
                    book("tea");
                    PLAIN.execute(this::mail);
                    outside.awaitRequest("/held/mail");
                }));
    }

    @ParameterizedTest
    @MethodSource({"alternatives", "thirdParties", "threads", "backgroundTasks"})
    void correctSagaCloses(String items, Shop.Script code) throws Exception {
        work.saga(code);

        assertThat(items()).isEqualTo(items);
    }

    @Test
    void attemptThrowsOnlyAfterItsCompensationsSoThatTheyCannotUndoTheReplacement() throws Exception {
        work.saga(() -> {
            optional(() -> sagas.attempt(() -> book("stubborn") + book("bad")));
            book("stubborn");
        });

        assertThat(items()).isEqualTo("stubborn");
    }

    @Test
    void attemptThatFailsOnAnInterruptedThreadCompensatesOnlyItsOwnStepsAndKeepsTheInterrupt() throws Exception {
        work.saga(() -> {
            assertThatThrownBy(() -> sagas.attempt(() -> {
                        book("stubborn");
                        Thread.currentThread().interrupt();
                        throw new CancellationException();
                    }))
                    .isInstanceOf(CancellationException.class);
            assertThat(Thread.interrupted()).isTrue();
            book("room");
        });

        assertThat(items()).isEqualTo("room");
    }

    @Test
    void stepThatAServiceRunsThroughSagasAfterAcceptingTheRequestStays() throws Exception {
        work.saga(() -> {
            post(depot("/book-later/tea"));
            await().atMost(Duration.ofMinutes(1)).until(() -> items().equals("tea"));
        });

        assertThat(items()).isEqualTo("tea");
    }

    @Test
    void requestThatStartsAfterTheSagaHasClosedIsSentButRunsNoStep() throws Exception {
        AtomicReference<SagaContext> closed = new AtomicReference<>();
        work.saga(() -> closed.set(SagaContext.current()));

        SagaContext.Scope late = closed.get().bind();
        try (late) {
            assertThat(post(outside.url("/ok/mail"))).isEqualTo("7");
            assertThatThrownBy(() -> book("tea")).hasMessageContaining("409");
        }
        assertThat(items()).isEmpty();
    }

    @Test
    void stepWhoseResponseAGatewayHasReplacedDoesNotStayBesideItsReplacement() {
        assertThatThrownBy(() -> work.saga(() -> {
                    optional(() -> post(outside.url("/broken/mail")));
                    optional(() -> postThroughFailingGateway(depot("/book/suite")));
                    book("room");
                }))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContainingAll("/book/suite failed with status 504", "Sagas.attempt");

        assertThat(items()).isEmpty();
    }

    @Test
    void failedCallCancelsASagaThatAParticipantWithoutReceiptsHasJoined() {
        assertThatThrownBy(() -> work.saga(() -> {
                    book("room");
                    RestClient.create()
                            .put()
                            .uri(SagaContext.current().url())
                            .header("Link", "<" + outside.url("/ok/undo") + ">; rel=\"compensate\"")
                            .retrieve()
                            .toBodilessEntity();
                    optional(() -> post(outside.url("/broken/seat")));
                }))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("/ok/undo, which has no receipts");

        outside.awaitRequest("/ok/undo");
        assertThat(items()).isEmpty();
    }
}
