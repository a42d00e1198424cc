package io.assent.coordinator.routing;

import io.assent.coordinator.security.Credentials;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.ApiPaths;
import io.assent.transport.BoundedBody;
import io.assent.transport.ProxyPages;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatusCode;
import org.springframework.stereotype.Component;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Sends a request to another node, without retries, and returns the response body. */
@Component
public final class NodeClient implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(NodeClient.class);

    /** The timeout for a complete response. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The response size limit. It exceeds a full batch of promises, each with the maximum number of participants. */
    private static final long MAX_RESPONSE_BYTES = 64L * 1024 * 1024;

    private final Credentials credentials;
    private final Tls tls;
    private final HttpClient http;
    private final Duration timeout;

    @Autowired
    public NodeClient(ClusterProperties properties, Credentials credentials, Tls tls) {
        this(properties, credentials, tls, TIMEOUT);
    }

    public NodeClient(ClusterProperties properties, Credentials credentials, Tls tls, Duration timeout) {
        if (properties.nodes().size() > 1 || properties.join() != null) {
            credentials.requireForNodes();
        }
        this.credentials = credentials;
        this.tls = tls;
        this.timeout = timeout;
        this.http = httpClient(properties, tls)
                .executor(Executors.newVirtualThreadPerTaskExecutor())
                .build();
    }

    /** Returns a builder with the settings of every HTTP client that calls other nodes. */
    static HttpClient.Builder httpClient(ClusterProperties properties, Tls tls) {
        return tls.httpClient().version(HttpClient.Version.HTTP_1_1).connectTimeout(properties.connectTimeout());
    }

    public Duration timeout() {
        return timeout;
    }

    /**
     * Queries a node for the replicas that its logs know to have had data, by group. The future never fails, and yields
     * an empty map if the node does not respond in time.
     */
    public CompletableFuture<Map<Integer, List<String>>> holders(String url) {
        return identity(url)
                .thenApply(identity -> identity.map(NodeIdentity::holders).orElse(Map.of()));
    }

    /**
     * Queries the identity of a node's acceptors. The future never fails, and yields empty if no valid response arrives
     * in time.
     */
    public CompletableFuture<Optional<NodeIdentity>> identity(String url) {
        return send(url, ApiPaths.ACCEPTOR, HttpRequest.newBuilder())
                .thenApply(body -> Optional.of(JsonMapper.shared().readValue(body, NodeIdentity.class)))
                .exceptionally(failure -> {
                    LOG.debug("Failed to query a node's acceptor identity: url={}", url, failure);
                    return Optional.empty();
                });
    }

    /** Queries whether a node is low on disk space. The future never fails, and yields empty without a response. */
    public CompletableFuture<Optional<Boolean>> hasLowDisk(String url) {
        return identity(url).thenApply(identity -> identity.map(NodeIdentity::hasLowDisk));
    }

    /** Queries a node's own view of the cluster. The future never fails, and yields empty without a response. */
    CompletableFuture<Optional<ClusterView>> localView(String url) {
        return send(url, ApiPaths.CLUSTER, HttpRequest.newBuilder().header(Headers.FORWARDED, "1"))
                .thenApply(body -> Optional.of(JsonMapper.shared().readValue(body, ClusterView.class)))
                .exceptionally(failure -> {
                    LOG.debug("Failed to query a node's view of the cluster: url={}", url, failure);
                    return Optional.empty();
                });
    }

    /** Sends a GET request. The future fails if no successful response arrives in time. */
    public CompletableFuture<byte[]> get(String url, String path) {
        return send(url, path, HttpRequest.newBuilder());
    }

    /**
     * Posts a JSON body. The future fails if no successful response arrives in time. The request may then still have
     * taken effect.
     */
    public CompletableFuture<byte[]> post(String url, String path, byte[] body) {
        return send(
                url,
                path,
                HttpRequest.newBuilder()
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofByteArray(body)));
    }

    /** Queries the system clock of a node's host. The future never fails, and yields empty without a response. */
    public CompletableFuture<Optional<Instant>> systemTime(String url) {
        return exchange(url, ApiPaths.ACCEPTOR, HttpRequest.newBuilder())
                .thenApply(response -> response.headers()
                        .firstValue("Date")
                        .map(date -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from)))
                .exceptionally(failure -> Optional.empty());
    }

    private CompletableFuture<byte[]> send(String url, String path, HttpRequest.Builder request) {
        return exchange(url, path, request).thenCompose(NodeClient::bodyOf);
    }

    private CompletableFuture<HttpResponse<byte[]>> exchange(String url, String path, HttpRequest.Builder request) {
        try {
            URI target = URI.create(url + path);
            request.uri(target)
                    .timeout(timeout)
                    .header("Accept", "application/json")
                    .header("User-Agent", "assent-coordinator");
            credentials.forNodes().ifPresent(value -> request.header("Authorization", value));
            CompletableFuture<HttpResponse<byte[]>> exchange =
                    http.sendAsync(request.build(), head -> new BoundedBody(MAX_RESPONSE_BYTES));
            // The HTTP client's own timeout ends with the headers. This one also covers the body.
            return exchange.copy()
                    .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((response, failure) -> {
                        exchange.cancel(true);
                        tls.logIfHandshakeFailed(target, failure);
                    });
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(new IOException("Invalid node URL: " + url, e));
        }
    }

    private static CompletableFuture<byte[]> bodyOf(HttpResponse<byte[]> response) {
        int status = response.statusCode();
        String type = response.headers().firstValue("Content-Type").orElse(null);
        if (ProxyPages.isProxyPage(status, type, "")) {
            return CompletableFuture.failedFuture(new IOException(response.uri() + ": " + ProxyPages.describe(status)));
        }
        return HttpStatusCode.valueOf(status).is2xxSuccessful()
                ? CompletableFuture.completedFuture(response.body())
                : CompletableFuture.failedFuture(new StatusException(response.uri(), status, response.body()));
    }

    /** Signals that a node responded with an unsuccessful status. */
    public static final class StatusException extends IOException {
        private final int status;
        private final byte[] body;

        private StatusException(URI uri, int status, byte[] body) {
            super(uri + " returned HTTP " + status);
            this.status = status;
            this.body = body;
        }

        /** Returns the detail of the problem in the response, or else this exception's message. */
        public String detail() {
            try {
                return JsonMapper.shared().readTree(body).path("detail").asString(getMessage());
            } catch (JacksonException e) {
                return String.valueOf(getMessage());
            }
        }

        /** Returns the HTTP status code. */
        public int status() {
            return status;
        }
    }

    @Override
    public void destroy() {
        http.shutdownNow();
    }
}
