package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import io.assent.launcher.Server;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A marked secret and card number, and the search for them in everything that leaves a service. A stub plays a third
 * party at {@code localhost}. At {@code 127.0.0.1}, which the services list, it redirects to that party, and plays a
 * stranger who has the address of a participant.
 */
final class PlantedValues implements AutoCloseable {

    static final String SECRET = "planted-secret-0123456789abcdef0123456789";
    static final String CARD = "4000-1234-5678";
    static final String[] AUTHORIZED = {"Authorization", "Bearer " + SECRET};

    private final HttpServer stub = HttpServers.onFreePort();
    private final Queue<String> atThirdParty = new ConcurrentLinkedQueue<>();
    private final Queue<String> atListedHost = new ConcurrentLinkedQueue<>();
    private final List<String> responseHeaders = new ArrayList<>();

    PlantedValues() throws IOException {
        stub.createContext("/", this::respond);
        stub.start();
    }

    /** Starts a server with the secret and the list of hosts. */
    static void start(Server server) {
        server.startWith(environment -> {
            environment.put("ASSENT_SECURITY_SECRET", SECRET);
            environment.put("ASSENT_PROPAGATION_HOSTS", "127.0.0.1");
        });
    }

    String thirdParty() {
        return "http://localhost:" + stub.getAddress().getPort();
    }

    String listedHost() {
        return "http://127.0.0.1:" + stub.getAddress().getPort();
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean listed = exchange.getRequestHeaders().getFirst("Host").startsWith("127.0.0.1");
            exchange.getRequestBody().readAllBytes();
            (listed ? atListedHost : atThirdParty)
                    .add(exchange.getRequestURI() + " "
                            + exchange.getRequestHeaders().entrySet());
            boolean redirects = listed && !exchange.getRequestURI().getPath().startsWith("/assent/");
            exchange.getResponseHeaders().add("Location", thirdParty() + "/redirected");
            exchange.sendResponseHeaders(redirects ? 307 : 200, -1);
        }
    }

    boolean strangerWasCalled() {
        return atListedHost.stream().anyMatch(request -> request.startsWith("/assent/"));
    }

    /** Uses a connection of its own, because Uvicorn closes one after an unhandled exception. */
    int transfer(Server service, String json) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(service.url().resolve("/transfers"))
                .header("Content-Type", "application/json")
                .timeout(Timeouts.CONDITION)
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                .build();
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            responseHeaders.add(response.headers().toString());
            return response.statusCode();
        }
    }

    /** Returns the details of each transaction or saga in a collection of the REST API. */
    static List<String> details(Server coordinator, String collection) throws IOException {
        List<String> details = new ArrayList<>();
        for (JsonNode id :
                JsonMapper.shared().readTree(read(coordinator, collection)).findValues("id")) {
            details.add(read(coordinator, collection + "/" + id.asString()));
        }
        return details;
    }

    private static String read(Server server, String path) throws IOException {
        return PlainHttp.get(server.url() + path, AUTHORIZED).body();
    }

    /** Checks the requests to other hosts, the responses' headers, the logs, and the coordinators' API and metrics. */
    void assertNothingHasLeaked(List<Server> coordinators, String collection, List<Server> services)
            throws IOException {
        assertThat(atThirdParty)
                .as("each language has called the third party, and one has followed the redirect")
                .hasSizeGreaterThan(3)
                .anyMatch(request -> request.startsWith("/redirected"))
                .allSatisfy(request -> assertThat(request.toLowerCase(Locale.ROOT))
                        .doesNotContain("long-running-action", "assent-transaction", "assent-coordinator"));

        List<String> left = new ArrayList<>(responseHeaders);
        left.addAll(atThirdParty);
        left.addAll(atListedHost);
        left.addAll(details(coordinators.getFirst(), collection));
        for (Server coordinator : coordinators) {
            left.add(read(coordinator, "/actuator/prometheus"));
            left.add(Files.readString(coordinator.log()));
        }
        assertThat(left).allSatisfy(text -> assertThat(text).doesNotContain(SECRET, CARD));
        assertThat(services)
                .anySatisfy(service -> assertThat(service.log()).content().contains(CARD))
                .allSatisfy(service -> assertThat(service.log()).content().doesNotContain(SECRET));
    }

    @Override
    public void close() {
        stub.stop(0);
    }
}
