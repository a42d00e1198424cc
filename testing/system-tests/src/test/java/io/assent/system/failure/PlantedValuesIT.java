package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.HttpServers;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Plants a secret and a card number, runs failing sagas in a Spring, a Node.js and a Python service, and searches
 * everything that has left them. The database's errors quote the card number. A stub plays a third party, and a stranger
 * who has the address of a participant.
 */
@FullTierTest
class PlantedValuesIT {

    private static final String SECRET = "planted-secret-0123456789abcdef0123456789";
    private static final String CARD = "4000-1234-5678";
    private static final String CHECK_VIOLATION = "23514";
    private static final String[] AUTHORIZED = {"Authorization", "Bearer " + SECRET};

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<Server> services = new ArrayList<>();
    private final Queue<String> receivedByStub = new ConcurrentLinkedQueue<>();
    private ServerGroup servers;
    private Server coordinator;
    private HttpServer stub;

    @BeforeEach
    void startServers() throws IOException {
        stub = HttpServers.onFreePort();
        stub.createContext("/", exchange -> {
            receivedByStub.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().entrySet());
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        stub.start();
        servers = new ServerGroup(directory);
        coordinator = servers.startCoordinator(
                TestJars.coordinator().program(),
                "--assent.security.secret=" + SECRET,
                "--assent.lra.url=http://127.0.0.1:${server.port}/lra-coordinator");
        servers.awaitReady();
        services.add(Ledgers.ofSpring(newDatabase(), List.of(coordinator), directory));
        for (ClientLibrary library : ClientLibrary.values()) {
            services.add(Ledgers.ofClient(library, newDatabase(), List.of(coordinator), directory));
        }
        for (Server service : services) {
            service.startWith(environment -> {
                environment.put("ASSENT_SECURITY_SECRET", SECRET);
                environment.put("ASSENT_PROPAGATION_HOSTS", "127.0.0.1");
            });
        }
        for (Server service : services) {
            service.awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(service.url() + "/health") == 200);
        }
    }

    @AfterEach
    void stopServers() {
        services.forEach(Server::kill);
        servers.close();
        stub.stop(0);
    }

    /** The step of a transfer named "rejected" violates the constraint, and so does the compensation of "stuck". */
    private static String newDatabase() {
        String url = DatabaseServer.postgresWithoutPreparedTransactions().newDatabase();
        new JdbcTemplate(new DriverManagerDataSource(url, DatabaseServer.USER, DatabaseServer.PASSWORD))
                .execute("create table entry (transfer text, leg int, kind text, card text default '" + CARD
                        + "', check (transfer not like 'rejected%' and (transfer not like 'stuck%' or kind = 'do')))");
        return url;
    }

    @Test
    void secretTokensAndCustomerDataStayWhereTheyBelong() throws Exception {
        List<String> left = new ArrayList<>();
        for (Server service : services) {
            String thirdParty = "\"http://localhost:" + stub.getAddress().getPort() + "\"";
            assertThat(transfer(service, "mail", thirdParty, false).statusCode())
                    .isEqualTo(200);
            left.add(transfer(service, "rejected", "", false).headers().toString());
            left.add(transfer(service, "stuck", "", true).headers().toString());
        }
        assertThat(receivedByStub)
                .hasSameSizeAs(services)
                .allSatisfy(request -> assertThat(request).doesNotContain("lra-coordinator"));
        callStranger();

        Awaitility.await()
                .atMost(Timeouts.CONDITION)
                .untilAsserted(() -> assertThat(sagas())
                        .as("each service reports the SQL state of its step and of its compensation")
                        .filteredOn(saga -> saga.contains(CHECK_VIOLATION))
                        .hasSize(2 * services.size()));
        left.addAll(sagas());
        left.addAll(receivedByStub);
        left.add(read("/actuator/prometheus"));
        left.add(Files.readString(coordinator.log()));

        assertThat(left).allSatisfy(text -> assertThat(text).doesNotContain(SECRET, CARD));
        assertThat(services.getFirst().log()).content().contains(CARD);
        assertThat(services)
                .allSatisfy(service -> assertThat(service.log()).content().doesNotContain(SECRET));
    }

    /** Uses a connection of its own, because Uvicorn closes one after an unhandled exception. */
    private static HttpResponse<String> transfer(Server service, String name, String next, boolean fail)
            throws IOException, InterruptedException {
        String body = "{\"transfer\":\"%s-%s\",\"leg\":0,\"next\":[%s],\"fail\":%s}"
                .formatted(name, service.name(), next, fail);
        HttpRequest request = HttpRequest.newBuilder(service.url().resolve("/transfers"))
                .header("Content-Type", "application/json")
                .timeout(Timeouts.CONDITION)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return client.send(request, HttpResponse.BodyHandlers.ofString());
        }
    }

    /** Cancels a saga that has a step at the stub's address, and waits for the callback. */
    private void callStranger() throws IOException {
        String saga = PlainHttp.post(coordinator.url() + "/lra-coordinator/start", "", AUTHORIZED)
                .body();
        String link = "<" + HttpServers.urlOf(stub) + "/assent/v1/sagas/gone/leg/1/compensate>; rel=compensate";
        assertThat(PlainHttp.send("PUT", saga, link, AUTHORIZED).statusCode()).isEqualTo(200);
        PlainHttp.send("PUT", saga + "/cancel", "", AUTHORIZED);
        Awaitility.await()
                .atMost(Timeouts.CONDITION)
                .until(() -> receivedByStub.stream().anyMatch(request -> request.contains("/compensate")));
    }

    private List<String> sagas() throws IOException {
        List<String> sagas = new ArrayList<>();
        for (JsonNode id : JsonMapper.shared().readTree(read("/v1/sagas")).findValues("id")) {
            sagas.add(read("/v1/sagas/" + id.asString()));
        }
        return sagas;
    }

    private String read(String path) throws IOException {
        return PlainHttp.get(coordinator.url() + path, AUTHORIZED).body();
    }
}
