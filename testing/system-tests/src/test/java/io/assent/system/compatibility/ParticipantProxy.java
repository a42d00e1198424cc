package io.assent.system.compatibility;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.HttpServers;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import io.assent.system.YesVotingParticipant;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An HTTP proxy that gives a coordinator's participants stable host names. The coordinator's log stores participant
 * endpoints and outlives the ports on which they listened.
 *
 * <p>The proxy forwards messages to a real bank and simulates the shop. It can withhold messages of a given type from
 * either participant. It also simulates the participants of sagas.
 */
final class ParticipantProxy implements AutoCloseable {

    static final String BANK = "bank.test";
    static final String SHOP = "shop.test";
    static final String TRIPS = "trips.test";

    /** The path at which both participants receive messages. */
    static final String ENDPOINT = "/assent/v1/branches";

    private final JsonMapper json = JsonMapper.builder().build();
    private final RestClient http;
    private final URI bank;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Set<String> withheld = ConcurrentHashMap.newKeySet();
    private final Set<String> responded = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> stepStatuses = new ConcurrentHashMap<>();
    private final Queue<Callback> callbacks = new ConcurrentLinkedQueue<>();
    private volatile String horizon = "";

    private record Callback(String saga, String description) {}

    /**
     * Starts the proxy.
     *
     * @param bank the current URL of the bank
     */
    ParticipantProxy(URI bank) throws IOException {
        this.bank = bank;
        http = ClusterClient.restClient(ClusterClient.STARTUP_TIMEOUT).build();
        server = HttpServers.onFreePort();
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** Returns the JVM options that route requests through this proxy, except those to loopback addresses. */
    List<String> jvmOptions() {
        return List.of("-Dhttp.proxyHost=127.0.0.1", "-Dhttp.proxyPort=" + port());
    }

    private int port() {
        return server.getAddress().getPort();
    }

    /** Returns the shop's sales URL. Calling it in a transaction makes the shop a member. */
    URI shop() {
        return URI.create("http://127.0.0.1:" + port() + "/sales");
    }

    /** Drops all further messages of this type to the host. */
    void withhold(String type, String host) {
        withheld.add(type + host);
    }

    /** Returns whether the bank has responded to a message of this type for the transaction. */
    boolean hasResponded(String type, String transaction) {
        return responded.contains(type + transaction);
    }

    /** Returns whether the bank has received a horizon that lets it forget the transaction. */
    boolean mayForget(String transaction) {
        return horizon.compareTo(transaction) >= 0;
    }

    /** Returns the {@code Link} header of a saga's step. */
    static String linksOf(String saga, String step) {
        return "<http://%1$s/compensate>; rel=\"compensate\",<http://%1$s/complete>; rel=\"complete\""
                .formatted(String.join("/", TRIPS, saga, step));
    }

    /** Responds with this status, instead of 200, to all further callbacks of a saga's step. */
    void failStep(String saga, String step, int status) {
        stepStatuses.put(saga + "/" + step, status);
    }

    /** Returns the callbacks of a saga, each as its relation, its step and its participant data. */
    List<String> callbacksOf(String saga) {
        return callbacks.stream()
                .filter(callback -> callback.saga().equals(saga))
                .map(Callback::description)
                .toList();
    }

    private void handleCallback(HttpExchange exchange) throws IOException {
        String[] path = exchange.getRequestURI().getPath().split("/", -1);
        String data = exchange.getRequestHeaders().getFirst(LraHeaders.PARTICIPANT_DATA);
        callbacks.add(new Callback(path[1], path[3] + " " + path[2] + " " + data));
        exchange.sendResponseHeaders(stepStatuses.getOrDefault(path[1] + "/" + path[2], 200), -1);
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String host = exchange.getRequestURI().getHost();
            if (host == null) {
                exchange.getResponseHeaders()
                        .set(
                                Headers.BRANCH,
                                "\"shop\";endpoint=\"http://" + SHOP + ENDPOINT + "\";calls=1;"
                                        + "protocols=\"TWO_PHASE THREE_PHASE PAXOS_COMMIT\"");
                exchange.sendResponseHeaders(204, -1);
                return;
            }
            if (host.equals(TRIPS)) {
                handleCallback(exchange);
                return;
            }
            ObjectNode batch = (ObjectNode) json.readTree(exchange.getRequestBody());
            ArrayNode messages = (ArrayNode) batch.path("messages");
            Iterator<JsonNode> iterator = messages.iterator();
            while (iterator.hasNext()) {
                if (withheld.contains(iterator.next().path("type").asString() + host)) {
                    iterator.remove();
                }
            }
            byte[] response = (host.equals(BANK)
                            ? forwardToBank(batch, exchange.getRequestHeaders().getFirst(Headers.ENDPOINT_SIGNATURE))
                            : YesVotingParticipant.responseTo(messages).toString())
                    .getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", MediaType.APPLICATION_JSON_VALUE);
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
        } catch (RestClientException e) {
            // The bank is down. The coordinator sees a broken connection.
        }
    }

    private String forwardToBank(ObjectNode batch, String signature) {
        String response = http.post()
                .uri(bank + ENDPOINT)
                .header(Headers.ENDPOINT_SIGNATURE, signature)
                .contentType(MediaType.APPLICATION_JSON)
                .body(batch.toString())
                .retrieve()
                .requiredBody(String.class);
        batch.path("messages")
                .forEach(message -> responded.add(message.path("type").asString()
                        + message.path("transaction").asString()));
        batch.path("horizons").forEach(received -> horizon = received.asString());
        return response;
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
