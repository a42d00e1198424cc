package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.http.Fault;
import feign.Feign;
import feign.RequestLine;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.autoconfigure.InitiatorAutoConfiguration;
import io.assent.participant.autoconfigure.InitiatorHttpClientsAutoConfiguration;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.OptionalFeignCall;
import io.assent.participant.internal.http.Gateway;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.propagation.http.FeignPropagation;
import io.assent.participant.internal.propagation.http.HttpPropagator;
import io.assent.participant.internal.propagation.http.WebClientPropagation;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.reactive.ReactiveHttpClientAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webclient.autoconfigure.WebClientAutoConfiguration;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignAutoConfiguration;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.ExchangeFilterFunctions;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Tests that OpenFeign and {@code WebClient} propagate a transaction with the safeguards of {@code RestClient}. */
@SystemTest
class FeignAndWebClientTest extends InitiatorFixture {

    @FeignClient(name = "bank", url = "${bank.url}")
    interface Bank {
        @PostMapping("/take")
        feign.Response take();
    }

    @EnableFeignClients(clients = Bank.class)
    static class WithFeign {}

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        HttpClientAutoConfiguration.class,
                        ReactiveHttpClientAutoConfiguration.class,
                        WebClientAutoConfiguration.class,
                        InitiatorAutoConfiguration.class,
                        InitiatorHttpClientsAutoConfiguration.class))
                .withPropertyValues(
                        "assent.initiator.connect-timeout=60s",
                        "assent.initiator.request-timeout=60s",
                        "spring.http.clients.read-timeout=60s",
                        "assent.coordinators=" + coordinator.url(),
                        "bank.url=" + bankA.url());
    }

    private void with(String client, BiConsumer<DistributedTransactionTemplate, IntSupplier> test) {
        if (client.equals("feign")) {
            runner().withConfiguration(AutoConfigurations.of(FeignAutoConfiguration.class))
                    .withUserConfiguration(WithFeign.class)
                    .run(context -> test.accept(context.getBean(DistributedTransactionTemplate.class), () -> {
                        try (feign.Response response =
                                context.getBean(Bank.class).take()) {
                            return response.status();
                        }
                    }));
        } else {
            runner().withPropertyValues("spring.http.clients.reactive.connector=" + client)
                    .run(context -> {
                        WebClient web = context.getBean(WebClient.Builder.class).build();
                        test.accept(
                                context.getBean(DistributedTransactionTemplate.class),
                                () -> take(web, bankA).block());
                    });
        }
    }

    private static Mono<Integer> take(WebClient web, StubService service) {
        return web.post()
                .uri(service.url() + "/take")
                .exchangeToMono(response -> Mono.just(response.statusCode().value()));
    }

    private List<String> committedBranches() {
        return coordinator
                .commitBody()
                .get("branches")
                .valueStream()
                .map(branch -> branch.get("participant").asString())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"feign", "reactor"})
    void callInATransactionCarriesItsIdAndIsRedirectedButNotRetried(String client) {
        with(client, (template, call) -> {
            bankA.respondWithBranches(A);
            template.execute(context -> call.getAsInt());
            assertThat(bankA.calls().getFirst().getHeader(Headers.TRANSACTION))
                    .isEqualTo(StubCoordinator.TRANSACTION.toString());
            assertThat(committedBranches()).containsExactly("bank-a");

            bankA.respond(aResponse().withStatus(303).withHeader("Location", "/done"), aResponse());
            assertThat(template.<Integer>execute(context -> call.getAsInt())).isEqualTo(200);
            bankA.respond(aResponse().withStatus(303).withHeader("Location", "/done"), aResponse());
            assertThat(call.getAsInt()).as("outside a transaction").isEqualTo(200);

            bankA.respond(aResponse().withStatus(503).withHeader("Retry-After", "0"), aResponse());
            assertThat(template.<Integer>execute(context -> call.getAsInt())).isEqualTo(503);

            bankA.respond(aResponse().withFault(Fault.EMPTY_RESPONSE), aResponse());
            assertThatThrownBy(() -> template.execute(context -> catchThrowable(call::getAsInt)))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("without a response");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"feign", "reactor"})
    void misroutedCallIsRetriedAtTheInstanceThatHoldsTheBranch(String client) {
        with(client, (template, call) -> {
            bankA.respond(aResponse()
                    .withStatus(409)
                    .withHeader("Content-Type", "application/problem+json")
                    .withBody("{\"type\":\"" + ProblemType.BRANCH_ELSEWHERE.urn() + "\",\"instanceUrl\":\""
                            + bankB.url() + "\"}"));
            bankB.respondWithBranches(A);

            assertThat(template.<Integer>execute(context -> call.getAsInt())).isEqualTo(200);
            assertThat(committedBranches()).containsExactly("bank-a");
        });
    }

    @Test
    void everyCallOfAReactiveChainCarriesTheTransaction() {
        bankA.respondWithBranches(A);
        bankB.respondWithBranches(B);
        runner().run(context -> {
            WebClient web = context.getBean(WebClient.Builder.class).build();

            context.getBean(DistributedTransactionTemplate.class)
                    .execute(transaction ->
                            take(web, bankA).flatMap(first -> take(web, bankB)).block());

            assertThat(committedBranches()).containsExactly("bank-a", "bank-b");
        });
    }

    @Test
    void aReactiveCallThatIsNotAwaitedAbortsTheTransaction() {
        runner().withPropertyValues("assent.propagation.allow-unchecked-redirects=true")
                .run(context -> assertThatThrownBy(() -> context.getBean(DistributedTransactionTemplate.class)
                                .execute(transaction -> take(
                                                context.getBean(WebClient.Builder.class)
                                                        .exchangeFunction(request -> Mono.never())
                                                        .build(),
                                                bankA)
                                        .toFuture()))
                        .hasMessageContaining("still in flight"));
    }

    @Test
    void aCallOnAnotherThreadThatIsNotAwaitedAbortsTheTransaction() {
        bankA.respondWithBranches(A);
        CountDownLatch sent = new CountDownLatch(1);
        CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
        RestClient slow = http.mutate()
                .requestInterceptor((request, body, execution) -> {
                    sent.countDown();
                    mayReturn.join();
                    return execution.execute(request, body);
                })
                .build();

        assertThatThrownBy(() -> template().executeWithoutResult(context -> {
                    Thread.ofVirtual().start(() -> {
                        TransactionContext.Scope bound = context.bind();
                        Throwable _ = catchThrowable(
                                () -> slow.post().uri(bankA.url()).retrieve().toBodilessEntity());
                        bound.close();
                    });
                    await().atMost(Duration.ofMinutes(1)).until(() -> sent.getCount() == 0);
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("still in flight");
        mayReturn.complete(true);
        assertThat(coordinator.requests()).doesNotContain("commit");
    }

    @Test
    void abortExceptionIncludesTheReasonOfANoVote() {
        bankA.respondWithBranches(A + ";vote=no;reason=\"duplicate key\"");

        assertThatThrownBy(() -> template().execute(context -> call(bankA)))
                .hasMessageContaining("branch bank-a, duplicate key");
    }

    /** A route whose response has a body. */
    interface Receipts {
        @RequestLine("POST /take")
        String take();

        @OptionalFeignCall
        @RequestLine("POST /take")
        String takeIfAvailable();
    }

    @Test
    void onlyTheAnnotatedMethodOfAFeignClientMakesAnOptionalCall() {
        HttpPropagator propagator = new HttpPropagator(
                new Propagator(client.coordinators(), () -> true, null, _ -> false, () -> true), false);
        Receipts receipts =
                Feign.builder().addCapability(new FeignPropagation(propagator)).target(Receipts.class, bankA.url());

        bankA.respondWithBranches("end");

        template().execute(_ -> receipts.takeIfAvailable() + receipts.take());

        assertThat(bankA.calls())
                .extracting(call -> call.getHeader("Assent-Optional"))
                .containsExactly("?1", null);
        assertThat(bankA.calls())
                .extracting(call -> call.getHeader("Assent-Undo"))
                .containsExactly("?1", null);
    }

    /** Runs the test with a call that reads the body, and whose client adds credentials. */
    private void withAuthorizedCall(String client, String url, Consumer<Supplier<String>> test) {
        HttpPropagator propagator = new HttpPropagator(
                new Propagator(this.client.coordinators(), () -> true, null, _ -> false, () -> true), false);
        if (client.equals("feign")) {
            test.accept(Feign.builder()
                    .addCapability(new FeignPropagation(propagator))
                    .requestInterceptor(request -> request.header("Authorization", "Bearer user"))
                    .target(Receipts.class, url)::take);
            return;
        }
        try (WebClientPropagation filter = new WebClientPropagation(propagator)) {
            WebClient web = WebClient.builder()
                    .filter(filter)
                    .filter(ExchangeFilterFunctions.basicAuthentication("user", "secret"))
                    .build();
            test.accept(() ->
                    web.post().uri(url).retrieve().bodyToMono(String.class).block());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"feign", "reactor"})
    void ignoredTruncatedBodyAbortsTheTransaction(String client) {
        bankA.respondWithBranches(A);
        try (Gateway gateway = new Gateway(bankA.url())) {
            gateway.truncatesBody = true;
            withAuthorizedCall(
                    client,
                    gateway.url(),
                    call -> assertThatThrownBy(() -> template().execute(context -> catchThrowable(call::get)))
                            .hasMessageContaining("broke off in its body"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"feign", "reactor"})
    void callWithCredentialsIsNotSentToAnUnknownInstance(String client) {
        bankA.respond(aResponse()
                .withStatus(409)
                .withHeader("Content-Type", "application/problem+json")
                .withBody("{\"type\":\"" + ProblemType.BRANCH_ELSEWHERE.urn() + "\",\"instanceUrl\":\"" + bankB.url()
                        + "\"}"));

        withAuthorizedCall(
                client,
                bankA.url(),
                call -> assertThatThrownBy(() -> template().execute(context -> call.get()))
                        .hasMessageContaining("409"));

        assertThat(bankB.calls()).isEmpty();
    }
}
