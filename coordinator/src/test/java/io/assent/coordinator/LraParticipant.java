package io.assent.coordinator;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.HttpServers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A participant of sagas on loopback. It records every request, and responds with 200 unless told otherwise. */
final class LraParticipant implements AutoCloseable {

    static final Map<String, String> CONFIRMED = Map.of("Assent-Callback", "done");

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
    private final Map<String, Response> responses = new ConcurrentHashMap<>();
    private volatile CompletableFuture<Boolean> responsive = CompletableFuture.completedFuture(true);

    /** A received request. {@code line} is its method and path. */
    record Call(String line, Headers headers, String body) {}

    private record Response(int status, String body, Map<String, String> headers) {}

    LraParticipant() {
        try {
            server = HttpServers.onFreePort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        server.start();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            Response response = responses.getOrDefault(path, new Response(200, "", CONFIRMED));
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            calls.add(new Call(exchange.getRequestMethod() + " " + path, exchange.getRequestHeaders(), body));
            responsive.join();
            byte[] bytes = response.body().getBytes(StandardCharsets.UTF_8);
            response.headers().forEach(exchange.getResponseHeaders()::add);
            exchange.sendResponseHeaders(response.status(), bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    String url(String path) {
        return HttpServers.urlOf(server) + path;
    }

    /** Returns a {@code Link} header whose URLs have the path {@code /<step>/<relation>}. */
    String links(String step, String... relations) {
        return Stream.of(relations)
                .map(relation -> "<" + url("/" + step + "/" + relation) + ">; rel=\"" + relation + "\"")
                .collect(Collectors.joining(","));
    }

    void respond(String path, int status, String body) {
        responses.put(path, new Response(status, body, Map.of()));
    }

    void respond(String path, int status, String body, Map<String, String> headers) {
        responses.put(path, new Response(status, body, headers));
    }

    void respondWithLocation(String path, int status, String location) {
        responses.put(path, new Response(status, "", Map.of("Location", location)));
    }

    /** Accepts requests without responding, until {@link #resume} is called. */
    void hang() {
        responsive = new CompletableFuture<>();
    }

    void resume() {
        responsive.complete(true);
    }

    List<Call> calls() {
        return List.copyOf(calls);
    }

    List<String> lines() {
        return calls.stream().map(Call::line).toList();
    }

    @Override
    public void close() {
        resume();
        server.stop(0);
        threads.close();
    }
}
