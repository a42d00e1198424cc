package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.participant.autoconfigure.InitiatorAutoConfiguration;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.propagation.redirect.ClientBuilders;
import io.assent.participant.internal.propagation.redirect.RedirectPolicy;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.reactive.ReactiveHttpClientAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webclient.autoconfigure.WebClientAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpMethod;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

/** Tests which headers each HTTP client passes on when {@code bankA} redirects a call to {@code bankB}. */
@SystemTest
class RedirectTest extends InitiatorFixture {

    static final List<String> CLIENTS = List.of(
            "jdk",
            "http-components",
            "jetty",
            "reactor",
            "reactive jdk",
            "reactive reactor",
            "feign",
            "simple",
            "own builder");

    interface Bank {
        @feign.RequestLine("PUT")
        String take(String body);
    }

    private void with(String client, String hosts, BiConsumer<DistributedTransactionTemplate, Supplier<String>> test) {
        String library = client.matches("feign|own builder") ? "jdk" : client.replace("reactive ", "");
        ApplicationContextRunner runner = new ApplicationContextRunner();
        if (client.equals("own builder")) {
            runner = runner.withBean(
                    ClientHttpRequestFactoryBuilder.class, ClientHttpRequestFactoryBuilder::httpComponents);
        }
        runner.withConfiguration(AutoConfigurations.of(
                        HttpClientAutoConfiguration.class,
                        ImperativeHttpClientAutoConfiguration.class,
                        ReactiveHttpClientAutoConfiguration.class,
                        HttpMessageConvertersAutoConfiguration.class,
                        RestClientAutoConfiguration.class,
                        WebClientAutoConfiguration.class,
                        InitiatorAutoConfiguration.class))
                .withPropertyValues(
                        "assent.initiator.connect-timeout=60s",
                        "assent.initiator.request-timeout=60s",
                        "spring.http.clients.read-timeout=60s",
                        "assent.coordinators=" + coordinator.url(),
                        "assent.propagation.hosts=" + hosts,
                        "spring.http.clients.imperative.factory=" + library,
                        "spring.http.clients.reactive.connector=" + (client.startsWith("reactive") ? library : "jdk"))
                .run(context -> test.accept(context.getBean(DistributedTransactionTemplate.class), () -> {
                    bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
                    bankB.respond(aResponse().withBody("arrived"));
                    return send(client, context);
                }));
    }

    private String send(String client, ApplicationContext context) {
        String url = bankA.url() + "/take";
        if (client.equals("feign")) {
            return feign.Feign.builder()
                    .addCapability(context.getBean(FeignPropagation.class))
                    .target(Bank.class, url)
                    .take("order");
        }
        if (client.matches("jetty|simple")) { // These follow no redirect of a request with a body.
            return context.getBean(RestClient.Builder.class)
                    .build()
                    .method(client.equals("jetty") ? HttpMethod.DELETE : HttpMethod.GET)
                    .uri(url)
                    .retrieve()
                    .body(String.class);
        }
        return client.startsWith("reactive")
                ? context.getBean(WebClient.Builder.class)
                        .build()
                        .put()
                        .uri(url)
                        .bodyValue("order")
                        .retrieve()
                        .bodyToMono(String.class)
                        .block()
                : context.getBean(RestClient.Builder.class)
                        .build()
                        .put()
                        .uri(url)
                        .body("order")
                        .retrieve()
                        .body(String.class);
    }

    private List<String> sdkHeadersAtTarget() {
        LoggedRequest request = bankB.calls().getLast();
        assertThat(request.getBodyAsString())
                .isEqualTo(request.getMethod().value().equals("PUT") ? "order" : "");
        return request.getAllHeaderKeys().stream()
                .filter(name -> name.startsWith("Assent-") || name.equals(SagaContext.HEADER))
                .toList();
    }

    private static String authorityOf(String url) {
        return url.substring("http://".length());
    }

    @ParameterizedTest
    @FieldSource("CLIENTS")
    void unlistedTargetReceivesOnlyTheMarks(String client) {
        with(client, authorityOf(bankA.url()), (template, call) -> {
            assertThat(template.<String>execute(transaction -> call.get())).isEqualTo("arrived");
            assertThat(bankA.calls().getLast().containsHeader(Headers.TRANSACTION))
                    .isTrue();
            assertThat(sdkHeadersAtTarget()).containsExactly(Headers.UNPROPAGATED);

            SagaContext.Scope inSaga =
                    SagaContext.of("http://127.0.0.1:1/lra-coordinator/trip").bind();
            try (inSaga) {
                assertThat(call.get()).isEqualTo("arrived");
            }
            assertThat(bankA.calls().getLast().containsHeader(SagaContext.HEADER))
                    .isTrue();
            assertThat(sdkHeadersAtTarget()).isSubsetOf("Assent-Call");
            assertThat(bankB.calls().getLast().getHeader("Assent-Call"))
                    .as("a saga marks only a request that can write")
                    .isEqualTo(client.equals("simple") ? null : "unpropagated");
        });
    }

    @Test
    void targetOfFeignsRedirectCannotObtainTheCredentialsByNamingItselfAsAnInstance() {
        Propagator anyHost = new Propagator(client.coordinators(), () -> true, _ -> true, () -> true);
        Bank bank = feign.Feign.builder()
                .addCapability(new FeignPropagation(anyHost))
                .requestInterceptor(request -> request.header("Authorization", "Bearer user"))
                .target(Bank.class, bankA.url());
        bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
        bankB.respond(aResponse()
                .withStatus(409)
                .withHeader("Content-Type", "application/problem+json")
                .withBody(
                        "{\"type\":\"urn:assent:problem:branch-elsewhere\",\"instanceUrl\":\"" + bankB.url() + "\"}"));

        assertThatThrownBy(() -> template().execute(transaction -> bank.take("order")))
                .isInstanceOf(feign.FeignException.Conflict.class);

        assertThat(bankB.calls()).isNotEmpty().noneMatch(call -> call.containsHeader("Authorization"));
    }

    @Test
    void builderThatIsDerivedFromAnotherBeanStillBuilds() {
        ClientBuilders beans = new ClientBuilders(new RedirectPolicy(_ -> false));
        Object base = beans.postProcessAfterInitialization(ClientHttpRequestFactoryBuilder.jdk(), "base");
        Object derived = beans.postProcessAfterInitialization(base, "derived");

        assertThat(((ClientHttpRequestFactoryBuilder<?>) derived).build()).isNotNull();
    }

    @ParameterizedTest
    @FieldSource("CLIENTS")
    void listedTargetTakesPart(String client) {
        with(client, "127.0.0.1", (template, call) -> {
            assertThat(template.<String>execute(transaction -> call.get())).isEqualTo("arrived");
            assertThat(sdkHeadersAtTarget()).contains(Headers.TRANSACTION).doesNotContain(Headers.UNPROPAGATED);
        });
    }
}
