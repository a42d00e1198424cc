package io.assent.coordinator.paxos.network;

import io.assent.coordinator.delivery.BoundedBody;
import io.assent.coordinator.routing.ClusterProperties;
import io.assent.coordinator.security.Credentials;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.stereotype.Component;

/** Sends one request to another node, once, and brings the body of its answer. */
@Component
public final class NodeClient implements DisposableBean {
    static final String IDENTITY = "/v1/acceptor";

    private static final Logger LOG = LoggerFactory.getLogger(NodeClient.class);

    /** The time for a whole answer. */
    static final Duration PATIENCE = Duration.ofSeconds(2);

    /** More than the promises of one batch take, each with as many participants as a transaction may have. */
    private static final long MOST_ANSWERED = 64L * 1024 * 1024;

    private static final int OK = 200;
    private static final int NO_CONTENT = 204;

    private final Credentials credentials;
    private final Tls tls;
    private final HttpClient http;

    NodeClient(ClusterProperties properties, Credentials credentials, Tls tls) {
        if (properties.nodes().size() > 1) {
            credentials.requireForNodes();
        }
        this.credentials = credentials;
        this.tls = tls;
        this.http = tls.httpClient()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(properties.connectTimeout())
                .executor(Executors.newVirtualThreadPerTaskExecutor())
                .build();
    }

    /**
     * Which replicas are known to have had data, by group, as a node's log tells; none when it does not answer in time.
     * Never fails.
     */
    public CompletableFuture<Map<Integer, List<String>>> holders(String url) {
        return identity(url).thenApply(told -> told.map(IdentityForm::holders).orElse(Map.of()));
    }

    /** Who the acceptors of a node are; nothing when it does not answer in time and readably. Never fails. */
    CompletableFuture<Optional<IdentityForm>> identity(String url) {
        return send(url, IDENTITY, HttpRequest.newBuilder())
                .thenApply(body -> Optional.of(AcceptorJson.LENIENT.readValue(body, IdentityForm.class)))
                .exceptionally(failure -> {
                    LOG.debug("A node did not say who its acceptors are: url={}", url, failure);
                    return Optional.empty();
                });
    }

    /** Fails when there is no answer of success in time; what it did is not known then. */
    public CompletableFuture<byte[]> post(String url, String path, byte[] body) {
        return send(
                url,
                path,
                HttpRequest.newBuilder()
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofByteArray(body)));
    }

    private CompletableFuture<byte[]> send(String url, String path, HttpRequest.Builder request) {
        try {
            URI target = URI.create(url + path);
            request.uri(target)
                    .timeout(PATIENCE)
                    .header("Accept", "application/json")
                    .header("User-Agent", "assent-coordinator");
            credentials.forNodes().ifPresent(value -> request.header("Authorization", value));
            CompletableFuture<HttpResponse<byte[]>> exchange =
                    http.sendAsync(request.build(), head -> new BoundedBody(MOST_ANSWERED));
            // The client's own time limit ends with the headers; this one holds for the body too.
            return exchange.copy()
                    .orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((response, failure) -> {
                        exchange.cancel(true);
                        tls.logIfHandshakeFailed(target, failure);
                    })
                    .thenCompose(NodeClient::bodyOf);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(new IOException("No URL that can be called: " + url, e));
        }
    }

    private static CompletableFuture<byte[]> bodyOf(HttpResponse<byte[]> response) {
        int status = response.statusCode();
        return status == OK || status == NO_CONTENT
                ? CompletableFuture.completedFuture(response.body())
                : CompletableFuture.failedFuture(new IOException(response.uri() + " answered " + status));
    }

    @Override
    public void destroy() {
        http.shutdownNow();
    }
}
