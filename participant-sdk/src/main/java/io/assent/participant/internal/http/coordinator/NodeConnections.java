package io.assent.participant.internal.http.coordinator;

import io.assent.transport.Tls;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the connections to each coordinator in an HTTP client of its own. Shutting that client down is the only way to
 * end the blocking requests to one node without interrupting the application's threads. This class is thread-safe.
 */
final class NodeConnections {

    private final Tls tls;
    private final Duration connectTimeout;
    private final Map<URI, HttpClient> clients = new ConcurrentHashMap<>();

    NodeConnections(Tls tls, Duration connectTimeout) {
        this.tls = tls;
        this.connectTimeout = connectTimeout;
    }

    /** Returns further connections with the same settings, which closing a node here does not affect. */
    NodeConnections separate() {
        return new NodeConnections(tls, connectTimeout);
    }

    /** Returns the client for the coordinator with this base URL. */
    HttpClient to(URI node) {
        return clients.computeIfAbsent(node, this::createClient);
    }

    private HttpClient createClient(URI node) {
        // No h2c upgrade: it costs a round trip on clear text and buys nothing here.
        HttpClient.Builder builder =
                tls.httpClient().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
        // A plain client has no thread pool, because response handlers never block, and a thread handoff costs more
        // than reading the response. Only TLS benefits from several threads.
        return "https".equalsIgnoreCase(node.getScheme())
                ? builder.build()
                : builder.executor(Runnable::run).build();
    }

    /** Closes all connections to a node, which fails the requests in flight. Later requests open new ones. */
    void close(URI node) {
        HttpClient client = clients.remove(node);
        if (client != null) {
            client.shutdownNow();
        }
    }

    /** Forgets the clients of all other nodes. Each ends by itself after its last request. */
    void retain(Collection<URI> nodes) {
        clients.keySet().retainAll(nodes);
    }
}
