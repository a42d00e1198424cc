package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.SystemTest;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** Tests that a step does not stay in effect unnoticed if a reactive chain discards its successful response. */
@SystemTest
class ReactiveChainTest extends HotelFixture {

    private static final String LOST = "/rooms/ada succeeded, but a reactive chain failed or timed out";

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    /** Uses Reactor Netty, which assembles operators of its own. The other requests use the JDK's client. */
    private WebClient.ResponseSpec request(String path) {
        return webClient()
                .clientConnector(new ReactorClientHttpConnector())
                .build()
                .post()
                .uri(url(path))
                .retrieve();
    }

    private Mono<String> post(String path) {
        return request(path).bodyToMono(String.class);
    }

    private Mono<String> meal() {
        return webClient()
                .build()
                .post()
                .uri(url("/meals"))
                .bodyValue("bob")
                .retrieve()
                .bodyToMono(String.class);
    }

    private static String reject(String reference) {
        throw new IllegalStateException("unexpected reference");
    }

    @Test
    void fallbackAfterASuccessfulResponseCancelsTheSaga() {
        List<UnaryOperator<Mono<String>>> chains = List.of(
                room -> room.map(ReactiveChainTest::reject).onErrorResume(failure -> meal()),
                room -> room.then(post("/missing")).onErrorReturn("nothing"),
                room -> room.flux()
                        .map(ReactiveChainTest::reject)
                        .onErrorComplete()
                        .next());

        for (UnaryOperator<Mono<String>> chain : chains) {
            assertCancelled(LOST, () -> chain.apply(post("/rooms/ada")).block());
        }
    }

    @Test
    void timeoutAfterASuccessfulResponseCancelsTheSaga() {
        Sinks.One<Boolean> expiry = Sinks.one();

        assertCancelled(
                LOST,
                () -> post("/rooms/ada")
                        .flatMap(reference -> Mono.<String>never().doOnSubscribe(slow -> expiry.tryEmitValue(true)))
                        .timeout(expiry.asMono(), Mono.just("late"))
                        .block());
    }

    @Test
    void timeoutAfterTheFirstOfSeveralValuesCancelsTheSaga() {
        Sinks.One<Boolean> expiry = Sinks.one();
        Mono<String> slow = post("/rooms/ada")
                .flatMap(reference -> Mono.<String>never().doOnSubscribe(waiting -> expiry.tryEmitValue(true)));

        assertCancelled(
                LOST,
                () -> Flux.concat(meal(), slow)
                        .timeout(Mono.never(), value -> expiry.asMono(), Flux.empty())
                        .blockLast());
    }

    @Test
    void chainThatIsBuiltOnASchedulerIsObserved() {
        assertCancelled(
                LOST,
                () -> Mono.defer(() -> post("/rooms/ada")
                                .map(ReactiveChainTest::reject)
                                .onErrorReturn("nothing"))
                        .subscribeOn(Schedulers.boundedElastic())
                        .block());
    }

    @Test
    void statusHandlerThatRejectsASuccessfulResponseCancelsTheSaga() {
        assertCancelled(
                LOST,
                () -> request("/rooms/ada")
                        .onStatus(HttpStatusCode::is2xxSuccessful, response -> Mono.just(new IllegalStateException()))
                        .bodyToMono(String.class)
                        .onErrorResume(failure -> meal())
                        .block());
    }

    @Test
    void caughtFailureOfAChainCancelsTheSaga() {
        assertCancelled(
                LOST,
                () -> assertThatThrownBy(post("/rooms/ada").map(ReactiveChainTest::reject)::block)
                        .hasMessage("unexpected reference"));
    }

    @Test
    void chainThatIsBuiltOnTheThreadOfAResponseIsObserved() {
        assertCancelled(
                LOST,
                () -> meal().then(Mono.defer(() -> post("/rooms/ada")
                                .map(ReactiveChainTest::reject)
                                .onErrorReturn("nothing")))
                        .block());
    }

    @Test
    void retriedChainRepeatsItsSuccessfulRequestsAsRetries() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);

        assertClosesWith(
                "ada",
                () -> post("/rooms/ada")
                        .map(reference -> first.getAndSet(false) ? reject(reference) : reference)
                        .retry(1)
                        .block());
    }

    @Test
    void fallbackForAFailedRequestKeepsTheOtherSteps() throws Exception {
        work.saga(() -> Flux.just("/rooms/ada", "/missing")
                .concatMap(path -> post(path).onErrorResume(failure -> meal()))
                .blockLast());

        assertThat(guests(hotel)).containsExactly("ada", "bob");
    }

    @Test
    @SuppressWarnings("JUnitMethodInvoked") // Repeats two tests with another setting of Reactor.
    void chainIsObservedWithAutomaticContextPropagation() throws Exception {
        Hooks.enableAutomaticContextPropagation();
        try {
            fallbackAfterASuccessfulResponseCancelsTheSaga();
            fallbackForAFailedRequestKeepsTheOtherSteps();
        } finally {
            Hooks.disableAutomaticContextPropagation();
        }
    }

    @Test
    void chainMayCombineResponsesAndStopAfterTheFirstValue() throws Exception {
        work.saga(() -> Mono.zip(post("/rooms/ada").cache(), meal().then(Mono.just("")))
                .flux()
                .publish()
                .autoConnect()
                .blockFirst());

        assertThat(guests(hotel)).containsExactly("ada", "bob");
    }
}
