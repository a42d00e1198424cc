package io.assent.lra.camel;

import static io.assent.lra.camel.TripRoutes.FLAKY;
import static io.assent.lra.camel.TripRoutes.SOLD_OUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.apache.camel.CamelContext;
import org.apache.camel.ProducerTemplate;
import org.apache.camel.impl.DefaultCamelContext;
import org.apache.camel.service.lra.LRASagaService;
import org.apache.camel.spi.RestConfiguration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests the coordinator at {@code lra.url} with Camel's LRA client. Each test sends a trip to {@link TripRoutes}, waits
 * until the coordinator reports the saga's final state, and then compares all callbacks that the routes have received.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CamelClientTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final CamelContext context = new DefaultCamelContext();
    private final TripRoutes routes = new TripRoutes();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private ProducerTemplate producer;

    @BeforeAll
    void startCamel() throws Exception {
        RestConfiguration server = new RestConfiguration();
        server.setComponent("netty-http");
        server.setHost("127.0.0.1");
        server.setPort(Integer.getInteger("lra.port"));
        context.setRestConfiguration(server);

        URI coordinator = URI.create(System.getProperty("lra.url"));
        LRASagaService client = new LRASagaService();
        client.setCoordinatorUrl(coordinator.getScheme() + "://" + coordinator.getRawAuthority());
        client.setLocalParticipantUrl("http://" + server.getHost() + ":" + server.getPort());
        context.addService(client);

        context.addRoutes(routes);
        context.start();
        producer = context.createProducerTemplate();
    }

    @AfterAll
    void stopCamel() {
        context.stop();
    }

    @BeforeEach
    void discardEarlierSagas() {
        routes.takeSagas();
    }

    @Test
    void completesEveryStepWhenTheRouteSucceeds() {
        send("direct:trip", "flight", "hotel");

        assertThat(callbacksWhen("Closed")).containsExactlyInAnyOrder("confirm flight", "confirm hotel");
    }

    @Test
    void compensatesInReverseOrderWhenTheRouteFails() {
        sendFailing("direct:trip", "flight", "hotel", SOLD_OUT, "car");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release sold-out", "release hotel", "release flight");
    }

    @Test
    void completesAManualSagaOnRequest() {
        send("direct:confirmedTrip", "flight");

        assertThat(callbacksWhen("Closed")).containsExactly("confirm flight");
    }

    @Test
    void compensatesAManualSagaOnRequest() {
        send("direct:withdrawnTrip", "flight", "hotel");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release hotel", "release flight");
    }

    @Test
    void compensatesAnAbandonedSagaAtItsTimeLimit() {
        send("direct:abandonedTrip", "flight");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release flight");
    }

    /** Camel puts a step's options into the query of its links, and the links identify a participant. */
    @Test
    void compensatesARepeatedStepOnceForEachDistinctOption() {
        send("direct:withdrawnTrip", "outbound", "return", "outbound");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release return", "release outbound");
    }

    @Test
    void retriesAFailedCompensationBeforeCompensatingEarlierSteps() {
        send("direct:withdrawnTrip", "flight", FLAKY);

        assertThat(callbacksWhen("Cancelled")).containsExactly("fail flaky", "release flaky", "release flight");
    }

    /** Camel does not encode the space, so the coordinator does. Camel does not decode it either. */
    @Test
    void compensatesAStepWithASpaceInAnOption() {
        send("direct:withdrawnTrip", "night train");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release night%20train");
    }

    /** A comma also separates the links of a join. Camel's HTTP server splits the returned value into a list. */
    @Test
    void compensatesAStepWithACommaInAnOption() {
        send("direct:withdrawnTrip", "bed,breakfast");

        assertThat(callbacksWhen("Cancelled")).containsExactly("release [bed, breakfast]");
    }

    @Test
    void keepsAnIndependentSagaClosedWhenItsCallerFails() {
        sendFailing("direct:tripWithVisa", SOLD_OUT);

        assertThat(routes.takeSagas())
                .satisfiesExactly(
                        trip -> assertThat(callbacksWhen(trip, "Cancelled")).containsExactly("release sold-out"),
                        visa -> assertThat(callbacksWhen(visa, "Closed")).containsExactly("confirm visa"));
    }

    private void send(String endpoint, String... items) {
        producer.sendBody(endpoint, List.of(items));
    }

    private void sendFailing(String endpoint, String... items) {
        assertThatThrownBy(() -> send(endpoint, items)).hasRootCauseInstanceOf(TripRoutes.SoldOutException.class);
    }

    /** Waits until the test's only saga has the state, and returns its callbacks. */
    private List<String> callbacksWhen(String state) {
        List<URI> sagas = routes.takeSagas();
        assertThat(sagas).hasSize(1);
        return callbacksWhen(sagas.get(0), state);
    }

    private List<String> callbacksWhen(URI saga, String state) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(stateOf(saga)).isEqualTo(state));
        return routes.callbacksOf(saga);
    }

    private String stateOf(URI saga) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(saga + "/status"))
                .timeout(TIMEOUT)
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
}
