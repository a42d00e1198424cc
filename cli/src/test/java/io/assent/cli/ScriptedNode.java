package io.assent.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.assent.cli.output.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** An HTTP server that records requests and returns scripted responses. Any other route receives 404. */
final class ScriptedNode implements AutoCloseable {

    final List<String> requests = new CopyOnWriteArrayList<>();
    final List<String> authorizations = new CopyOnWriteArrayList<>();

    private final Map<String, HttpHandler> routes = new ConcurrentHashMap<>();
    private final HttpServer server;

    ScriptedNode() {
        this(null);
    }

    /** Starts a node that serves TLS, unless the configurator is null. */
    ScriptedNode(HttpsConfigurator tls) {
        try {
            server = tls == null ? HttpServer.create() : HttpsServer.create();
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (server instanceof HttpsServer secure) {
            secure.setHttpsConfigurator(tls);
        }
        server.createContext("/", this::serve);
        server.start();
    }

    String url() {
        return (server instanceof HttpsServer ? "https" : "http") + "://127.0.0.1:"
                + server.getAddress().getPort();
    }

    Run run(String command, Object... more) {
        return Run.at(url(), command, more);
    }

    /** Returns the bodies in turn, and then repeats the last. */
    void respond(String route, int status, Object... bodies) {
        AtomicInteger calls = new AtomicInteger();
        handle(route, exchange -> send(exchange, status, bodies[Math.min(calls.getAndIncrement(), bodies.length - 1)]));
    }

    void handle(String route, HttpHandler handler) {
        routes.put(route, handler);
    }

    static void send(HttpExchange exchange, int status, Object body) throws IOException {
        byte[] bytes = body instanceof byte[] raw ? raw : Json.MAPPER.writeValueAsBytes(body);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private void serve(HttpExchange exchange) throws IOException {
        String route = exchange.getRequestMethod() + " " + exchange.getRequestURI();
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        requests.add((route + " " + body).strip());
        authorizations.add(exchange.getRequestHeaders().getFirst("Authorization"));
        exchange.getResponseHeaders().add("Connection", "close");
        routes.getOrDefault(route, unknown -> send(unknown, 404, Map.of("type", "about:blank")))
                .handle(exchange);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
