package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.autoconfigure.InitiatorAutoConfiguration;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.propagation.FollowingClients.Bank;
import io.assent.participant.internal.propagation.http.FeignPropagation;
import io.assent.participant.internal.propagation.http.HttpPropagator;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.participant.internal.propagation.redirect.ClientBuilders;
import io.assent.participant.internal.propagation.redirect.ConstructedClients;
import io.assent.participant.internal.propagation.redirect.RedirectPolicy;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.hc.client5.http.async.methods.SimpleRequestBuilder;
import org.apache.hc.client5.http.impl.async.CloseableHttpAsyncClient;
import org.apache.hc.client5.http.impl.async.HttpAsyncClients;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.reactive.ReactiveHttpClientAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.webclient.autoconfigure.WebClientAutoConfiguration;
import org.springframework.http.client.BufferingClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.http.client.reactive.HttpComponentsClientHttpConnector;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.client.RestClient;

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
            "own builder",
            "own jdk",
            "own http-components",
            "own jetty",
            "own reactor",
            "own reactive jdk",
            "own reactive reactor",
            "own lazy reactor",
            "own reactive lazy reactor",
            "own feign",
            "own decorator of jdk",
            "own decorator of http-components",
            "own decorator of jetty",
            "own decorator of reactor",
            "own decorator of reactive jdk",
            "own decorator of reactive reactor",
            "own wrapper of jdk",
            "own scoped http-components",
            "own choice of http-components",
            "own wrapper of jetty",
            "own decorator of apache feign");

    /** The clients in which the application's code sees each request that the SDK sends. */
    static final List<String> EXTENDED_CLIENTS =
            List.of("own simple", "own decorator of simple", "own wrapper of simple");

    /** The clients in which the application's code decides about redirects. */
    static final List<String> UNCHECKED_CLIENTS = List.of(
            "own subclass of jdk",
            "own adapter",
            "own reactive router",
            "own subclass of feign",
            "own decorator of feign");

    private boolean allowsUnchecked;

    @AutoClose
    private final FollowingClients clients = new FollowingClients();

    private void with(String client, String hosts, BiConsumer<DistributedTransactionTemplate, Supplier<String>> test) {
        String library = client.matches("feign|own .*") ? "jdk" : client.replace("reactive ", "");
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
                        "assent.propagation.allow-unchecked-redirects=" + allowsUnchecked,
                        "spring.http.clients.imperative.factory=" + library,
                        "spring.http.clients.reactive.connector=" + (client.startsWith("reactive") ? library : "jdk"))
                .run(context -> test.accept(context.getBean(DistributedTransactionTemplate.class), () -> {
                    bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
                    bankB.respond(aResponse().withBody("arrived"));
                    return clients.send(client, context, bankA.url() + "/take");
                }));
    }

    @Test
    void asynchronousApacheClientOfTheApplicationPassesOnOnlyTheMark() throws Exception {
        bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
        bankB.respond(aResponse());
        try (CloseableHttpAsyncClient own = HttpAsyncClients.createDefault()) {
            new ConstructedClients(new RedirectPolicy(_ -> false, false))
                    .adapt(new HttpComponentsClientHttpConnector(own));

            own.execute(
                            SimpleRequestBuilder.get(bankA.url() + "/take")
                                    .addHeader(Headers.TRANSACTION, "1")
                                    .build(),
                            null)
                    .get();
        }

        assertThat(sdkHeadersAtTarget()).containsExactly(Headers.UNPROPAGATED);
    }

    private List<String> sdkHeadersAtTarget() {
        LoggedRequest request = bankB.calls().getLast();
        assertThat(request.getBodyAsString())
                .isEqualTo(request.getMethod().value().equals("PUT") ? "order" : "");
        assertThat(request.getHeader("Authorization")).isNull();
        return request.getAllHeaderKeys().stream()
                .filter(name -> name.startsWith("Assent-") || name.equals(SagaContext.HEADER))
                .toList();
    }

    @ParameterizedTest
    @FieldSource("CLIENTS")
    void unlistedTargetReceivesOnlyTheMarks(String client) {
        with(client, "127.0.0.0/8:" + URI.create(bankA.url()).getPort(), (template, call) -> {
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
                    .isEqualTo(client.endsWith("simple") ? null : "unpropagated");
        });
    }

    @ParameterizedTest
    @FieldSource("EXTENDED_CLIENTS")
    void clientThatCouldAddCredentialsIsNotFollowedToAnotherOrigin(String client) {
        with(client, "127.0.0.1", (template, call) -> {
            assertThatThrownBy(() -> template.execute(transaction -> call.get()))
                    .hasMessageContaining("could add its credentials");
            assertThat(bankB.calls()).isEmpty();
        });
    }

    @ParameterizedTest
    @FieldSource("UNCHECKED_CLIENTS")
    void uncheckedClientIsRejectedBeforeItSendsATransaction(String client) {
        with(client, "127.0.0.1", (template, call) -> {
            assertThatThrownBy(() -> template.withRepeatableCalls().execute(_ -> catchThrowable(call::get)))
                    .as("a fallback does not hide the rejection")
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("allow-unchecked-redirects=true");
            assertThat(bankA.calls()).isEmpty();
            assertThat(call.get()).as("a call outside a transaction").isEqualTo("arrived");
        });
    }

    @ParameterizedTest
    @FieldSource("UNCHECKED_CLIENTS")
    void uncheckedClientTakesPartOnceItIsAllowed(String client) {
        allowsUnchecked = true;
        with(client, "127.0.0.1", (template, call) -> {
            assertThat(template.<String>execute(transaction -> call.get())).isEqualTo("arrived");
            assertThat(sdkHeadersAtTarget()).contains(Headers.TRANSACTION);
        });
    }

    @ParameterizedTest
    @FieldSource("UNCHECKED_CLIENTS")
    void uncheckedClientMayCallAnUnlistedHost(String client) {
        with(client, "bank.internal", (template, call) -> {
            assertThat(template.<String>execute(transaction -> call.get())).isEqualTo("arrived");
            assertThat(sdkHeadersAtTarget()).doesNotContain(Headers.TRANSACTION);
        });
    }

    @ParameterizedTest
    @FieldSource({"EXTENDED_CLIENTS", "UNCHECKED_CLIENTS"})
    void clientFollowsRedirectsByItselfIfAllHostsAreListed(String client) {
        with(client, "*", (template, call) -> {
            assertThat(template.<String>execute(transaction -> call.get())).isEqualTo("arrived");
            assertThat(sdkHeadersAtTarget()).contains(Headers.TRANSACTION);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {303, 307})
    void feignsDefaultClientFollowsNoRedirectOfARequestWithABody(int status) {
        Bank bank = redirectedBank(false);
        bankA.respond(aResponse().withStatus(status).withHeader("Location", bankB.url() + "/moved"));
        bankB.respond(aResponse());

        assertThatThrownBy(() -> template().execute(transaction -> bank.take("order")))
                .isInstanceOfSatisfying(
                        feign.FeignException.class, e -> assertThat(e.status()).isEqualTo(status));

        assertThat(bankB.calls()).isEmpty();
    }

    private Bank redirectedBank(boolean listsAllHosts) {
        Predicate<URI> listed =
                url -> listsAllHosts || url.getPort() == URI.create(bankA.url()).getPort();
        bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));
        return feign.Feign.builder()
                .addCapability(new FeignPropagation(new HttpPropagator(
                        new Propagator(client.coordinators(), () -> true, listed, _ -> false, () -> true), false)))
                .requestInterceptor(request -> request.header("Authorization", "Bearer user"))
                .target(Bank.class, bankA.url());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void targetOfFeignsRedirectCannotObtainTheCredentialsByNamingItselfAsAnInstance(boolean listsAllHosts) {
        Bank bank = redirectedBank(listsAllHosts);
        bankB.respond(aResponse()
                .withStatus(409)
                .withHeader("Content-Type", "application/problem+json")
                .withBody(
                        "{\"type\":\"urn:assent:problem:branch-elsewhere\",\"instanceUrl\":\"" + bankB.url() + "\"}"));

        assertThatThrownBy(() -> template().execute(transaction -> bank.remove()))
                .isInstanceOf(feign.FeignException.Conflict.class);

        assertThat(bankB.calls()).isNotEmpty().noneMatch(call -> call.containsHeader("Authorization"));
    }

    @Test
    void redirectOfAHeadRequestIsCheckedWithoutChangingASharedWrapper() {
        SimpleClientHttpRequestFactory simple = new SimpleClientHttpRequestFactory() {
            @Override
            protected void prepareConnection(HttpURLConnection connection, String method) throws IOException {
                super.prepareConnection(connection, method);
                connection.setInstanceFollowRedirects(true);
            }
        };
        BufferingClientHttpRequestFactory shared = new BufferingClientHttpRequestFactory(simple);
        Predicate<URI> listed = url -> url.getPort() == URI.create(bankA.url()).getPort();
        RestClient rest = RestClient.builder()
                .requestFactory(shared)
                .requestInterceptor(new PropagationInterceptor(new HttpPropagator(
                        new Propagator(client.coordinators(), () -> true, listed, _ -> false, () -> true), false)))
                .build();
        bankA.respond(aResponse().withStatus(307).withHeader("Location", bankB.url() + "/moved"));

        assertThatThrownBy(() -> template()
                        .execute(_ -> rest.head().uri(bankA.url()).retrieve().toBodilessEntity()))
                .hasMessageContaining("could add its credentials");

        assertThat(bankB.calls()).isEmpty();
        assertThat(shared.getDelegate()).isSameAs(simple);
    }

    @Test
    void clientKeepsItsOneHookAfterAGarbageCollection() {
        ConstructedClients constructed = new ConstructedClients(new RedirectPolicy(_ -> false, false));
        ReactorClientHttpConnector connector =
                new ReactorClientHttpConnector(FollowingClients.followingReactorClient());
        constructed.adapt(connector);
        Object hooked = ReflectionTestUtils.getField(connector, "httpClient");

        System.gc();
        constructed.adapt(connector);

        assertThat(ReflectionTestUtils.getField(connector, "httpClient")).isSameAs(hooked);
    }

    @Test
    void builderThatIsDerivedFromAnotherBeanStillBuilds() {
        ClientBuilders beans = new ClientBuilders(new RedirectPolicy(_ -> false, false));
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
