package io.assent.compliance;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.compliance.JsonClient.Response;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Carries all requests between the coordinator and the services, and applies the faults of each transaction.
 *
 * <p>The coordinator uses it as its HTTP proxy, so endpoints and their signatures stay unchanged. A service uses it as
 * the coordinator's URL. The proxy also acts as the other participant of each transaction.
 */
final class FaultProxy implements AutoCloseable {

    private static final String OTHER_PATH = "/other-participant";
    private static final Pattern FORWARDED_HEADER =
            Pattern.compile("(?i)authorization|content-type|retry-after|assent-(?!leader).*");
    private static final Pattern TRANSACTION_ID = Pattern.compile("[0-9a-v]{40}");

    private final Map<String, Traffic> transactions = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final JsonClient http;
    private final URI coordinator;
    private final HttpServer server;

    FaultProxy(JsonClient http, URI coordinator) throws IOException {
        this.http = http;
        this.coordinator = coordinator;
        server = HttpServer.create(new InetSocketAddress(coordinator.getHost(), 0), 256);
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    URI url() {
        return URI.create(
                "http://" + coordinator.getHost() + ":" + server.getAddress().getPort());
    }

    /** Returns the JVM options that route all HTTP requests through this proxy, including those to loopback. */
    List<String> jvmOptions() {
        return List.of(
                "-Dhttp.proxyHost=" + url().getHost(), "-Dhttp.proxyPort=" + url().getPort(), "-Dhttp.nonProxyHosts=");
    }

    /** Returns the other participant's entry for a commit request. */
    Map<String, Object> otherBranch() {
        return Map.of("participant", "other", "endpoint", url() + OTHER_PATH, "calls", 1);
    }

    void register(String transaction, Traffic traffic) {
        transactions.put(transaction, traffic);
    }

    private Traffic trafficOf(String transaction) {
        return transactions.getOrDefault(transaction, new Traffic(line -> {}));
    }

    private Traffic trafficOf(JsonNode item) {
        return trafficOf(item.path("transaction").asString(""));
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            URI target = exchange.getRequestURI();
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            if (target.getPath().equals(OTHER_PATH)) {
                respond(exchange, replyAsOther(JsonClient.parse(body)));
            } else if (target.isAbsolute() && JsonClient.parse(hideCoordinator(body)) instanceof ObjectNode batch) {
                respond(exchange, deliver(target, forwarded(exchange.getRequestHeaders()), batch));
            } else if (target.getPath().equals("/v1/outcomes/lookup")) {
                lookUp(exchange, body);
            } else {
                Response response = toCoordinator(exchange, body);
                TRANSACTION_ID
                        .matcher(target.getPath())
                        .results()
                        .forEach(id -> trafficOf(id.group())
                                .log("the service requests " + target.getPath().replace(id.group(), "{id}") + " -> "
                                        + (response.succeeded() ? response.status() : response)));
                respond(exchange, response);
            }
        }
    }

    private Response replyAsOther(JsonNode batch) {
        ObjectNode body = JsonClient.JSON.createObjectNode();
        ArrayNode replies = body.putArray("replies");
        for (JsonNode message : batch.path("messages")) {
            ObjectNode reply = ((ObjectNode) message).deepCopy().retain("transaction", "branch");
            if (!message.path("type").asString().equals("PREPARE")) {
                replies.add(reply.put("type", "ACK"));
            } else if (!trafficOf(message).isOtherVoteHeld()) {
                replies.add(reply.put("type", "VOTE").put("vote", "YES"));
            }
        }
        return Response.of(200, body.toString());
    }

    private Response deliver(URI endpoint, Map<String, String> headers, ObjectNode batch) {
        List<Envelope> admitted = batch.path("messages")
                .valueStream()
                .map(message -> new Envelope(endpoint, headers, (ObjectNode) message))
                .filter(envelope -> trafficOf(envelope.message()).admit(envelope))
                .toList();
        if (admitted.isEmpty()) {
            return Response.of(200, "{\"replies\":[]}");
        }
        batch.putArray("messages")
                .addAll(admitted.stream().map(Envelope::message).toList());
        Response response = http.post(endpoint, headers, batch, JsonClient.TIMEOUT);
        admitted.forEach(envelope -> trafficOf(envelope.message()).recordResponse(envelope, response));
        return response;
    }

    /** Applies the faults after the coordinator has responded, so that a lookup in flight cannot escape them. */
    private void lookUp(HttpExchange exchange, String body) throws IOException {
        Response response = toCoordinator(exchange, body);
        List<Traffic> affected = JsonClient.parse(body)
                .path("branches")
                .valueStream()
                .map(this::trafficOf)
                .toList();
        if (affected.stream().anyMatch(Traffic::takeTruncation)) {
            affected.forEach(traffic -> traffic.log("lookup -> truncated response"));
            byte[] bytes = response.body().getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, bytes.length);
            exchange.getResponseBody().write(bytes, 0, bytes.length / 2);
            exchange.getResponseBody().flush();
            throw new IOException("Closing the connection to truncate the response");
        }
        if (affected.stream().anyMatch(Traffic::areLookupsBlocked)) {
            affected.forEach(traffic -> traffic.log("lookup is dropped"));
            return;
        }
        if (!response.succeeded()) {
            affected.forEach(traffic -> traffic.log("lookup -> " + response));
        }
        response.json()
                .path("outcomes")
                .forEach(item ->
                        trafficOf(item).log("lookup -> " + item.path("outcome").asString()));
        respond(exchange, response);
    }

    private Response toCoordinator(HttpExchange exchange, String body) {
        URI target = exchange.getRequestURI();
        String query = target.getRawQuery() == null ? "" : "?" + target.getRawQuery();
        Response response = http.send(
                exchange.getRequestMethod(),
                URI.create(coordinator + target.getRawPath() + query),
                forwarded(exchange.getRequestHeaders()),
                body,
                JsonClient.TIMEOUT);
        return new Response(response.status(), response.headers(), hideCoordinator(response.body()));
    }

    /** Replaces the coordinator's URL, so that a service that discovers nodes cannot bypass the proxy. */
    private String hideCoordinator(String body) {
        return body.replace(coordinator.toString(), url().toString());
    }

    /**
     * Selects the headers to pass on. {@code Assent-Leader} is omitted because it would lead a service past the proxy.
     */
    private static Map<String, String> forwarded(Map<String, List<String>> headers) {
        return headers.entrySet().stream()
                .filter(header -> FORWARDED_HEADER.matcher(header.getKey()).matches())
                .collect(Collectors.toMap(Map.Entry::getKey, header -> String.join(", ", header.getValue())));
    }

    private static void respond(HttpExchange exchange, Response response) throws IOException {
        if (!response.lost()) {
            byte[] bytes = response.body().getBytes(StandardCharsets.UTF_8);
            forwarded(response.headers().map()).forEach(exchange.getResponseHeaders()::set);
            exchange.sendResponseHeaders(response.status(), bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
