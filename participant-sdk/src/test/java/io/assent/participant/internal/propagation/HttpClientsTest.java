package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.autoconfigure.InitiatorAutoConfiguration;
import io.assent.participant.autoconfigure.InitiatorHttpClientsAutoConfiguration;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.HttpMethod;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;

/** Tests that the HTTP clients that Spring Boot supports follow redirects inside a transaction, and retry only safe requests there. */
@SystemTest
class HttpClientsTest {

    private final StubCoordinator coordinator = StubCoordinator.succeeding();
    private final StubService service = new StubService();

    @AfterEach
    void stop() {
        coordinator.close();
        service.close();
    }

    private void with(String client, Consumer<Sender> use) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        HttpClientAutoConfiguration.class,
                        ImperativeHttpClientAutoConfiguration.class,
                        HttpMessageConvertersAutoConfiguration.class,
                        RestClientAutoConfiguration.class,
                        InitiatorAutoConfiguration.class,
                        InitiatorHttpClientsAutoConfiguration.class))
                .withPropertyValues(
                        "assent.initiator.connect-timeout=60s",
                        "assent.initiator.request-timeout=60s",
                        "spring.http.clients.read-timeout=60s",
                        "assent.coordinators=" + coordinator.url(),
                        "spring.http.clients.imperative.factory=" + client)
                .run(context -> use.accept(new Sender(
                        context.getBean(RestClient.Builder.class).build(),
                        context.getBean(DistributedTransactionTemplate.class))));
    }

    private final class Sender {
        private final RestClient http;
        private final DistributedTransactionTemplate template;
        private HttpMethod method = HttpMethod.PUT;

        Sender(RestClient http, DistributedTransactionTemplate template) {
            this.http = http;
            this.template = template;
        }

        int outside() {
            return http.method(method)
                    .uri(service.url() + "/take")
                    .exchangeForRequiredValue((request, response) -> response.getStatusCode())
                    .value();
        }

        int inTransaction() {
            return template.execute(transaction -> outside());
        }
    }

    private static ResponseDefinitionBuilder redirect() {
        return aResponse().withStatus(303).withHeader("Location", "/done");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http-components", "jetty", "reactor"})
    void redirectIsFollowedInsideAndOutsideATransaction(String client) {
        with(client, caller -> {
            caller.method = HttpMethod.GET;
            service.respond(redirect(), aResponse().withStatus(200));
            assertThat(caller.outside()).isEqualTo(200);
            assertThat(service.calls()).hasSize(2);

            service.respond(redirect(), aResponse().withStatus(200));
            assertThat(caller.inTransaction()).isEqualTo(200);
            assertThat(service.calls()).hasSize(2).allMatch(call -> call.containsHeader(Headers.TRANSACTION));
        });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"429 | end | 200", "429 | \"bank\";endpoint=\"http://127.0.0.1:1\" | 429", "503 | end | 503"})
    void requestIsRetriedInATransactionOnlyIfItWasRejectedWithoutWork(int status, String branches, int result) {
        with("http-components", caller -> {
            ResponseDefinitionBuilder rejection = aResponse()
                    .withStatus(status)
                    .withHeader("Retry-After", "0")
                    .withHeader(Headers.BRANCH, branches);
            service.respond(rejection, aResponse());
            assertThat(caller.outside()).isEqualTo(200);

            service.respond(rejection, aResponse());
            assertThat(caller.inTransaction()).isEqualTo(result);
        });
    }

    @Test
    void callWithALostResponseIsRetriedInATransactionOnlyIfItIsSafe() {
        with("http-components", caller -> {
            service.respond(aResponse().withFault(Fault.EMPTY_RESPONSE), aResponse());
            assertThat(caller.outside()).isEqualTo(200);

            service.respond(aResponse().withFault(Fault.EMPTY_RESPONSE), aResponse());
            assertThatThrownBy(caller::inTransaction).isInstanceOf(ResourceAccessException.class);
            assertThat(service.calls()).hasSize(1);

            caller.method = HttpMethod.GET;
            service.respond(aResponse().withFault(Fault.EMPTY_RESPONSE), aResponse());
            assertThat(caller.inTransaction()).isEqualTo(200);
        });
    }
}
