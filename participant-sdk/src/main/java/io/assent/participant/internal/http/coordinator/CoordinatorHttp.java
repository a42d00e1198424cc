package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.WireJson;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;

/**
 * Sends a single request to one coordinator, and never retries. The result is a {@link Response}, a {@link
 * CoordinatorRefusedException} for a final rejection, or a {@link NoResponseException} if a retry may succeed. {@link
 * ReceivedResponse} decides which of these a response is. A request is addressed by its node's base URL and a path.
 *
 * @param observer learns which nodes are awaited, and which respond
 * @param requestTimeout the timeout for the headers of a response
 */
record CoordinatorHttp(
        NodeConnections connections, Observer observer, ClientSecurity security, Duration requestTimeout) {

    /** The additional time allowed for the body of a response, beyond the request timeout. */
    private static final Duration BODY_GRACE_PERIOD = Duration.ofMillis(500);

    /**
     * A final response.
     *
     * @param body the parsed body
     * @param leader the group's leader, if the response names it
     */
    record Response<T>(T body, Optional<URI> leader) {

        static <T> Response<T> of(T body) {
            return new Response<>(body, Optional.empty());
        }

        /** Returns a copy with another body. */
        <U> Response<U> withBody(U other) {
            return new Response<>(other, leader);
        }
    }

    /** Follows the requests, in order to detect a lost node. The default methods do nothing. */
    interface Observer {

        /** Called when a request begins to wait for a node. The result is run when the wait ends. */
        default Runnable onWait(URI node) {
            return () -> {};
        }

        /** Called when the headers of a response arrive. */
        default void onResponse(URI node) {}

        /** Returns whether the node was found to be lost, and has not responded since. */
        default boolean isLost(URI node) {
            return false;
        }
    }

    /** Creates a client with its own connections. The request timeout covers only the response headers. */
    CoordinatorHttp(ClientSecurity security, Duration connectTimeout, Duration requestTimeout) {
        this(new NodeConnections(security.tls(), connectTimeout), new Observer() {}, security, requestTimeout);
    }

    /** Returns a client that shares these connections but uses the given request timeout. */
    CoordinatorHttp withTimeout(Duration requestTimeout) {
        return new CoordinatorHttp(connections, observer, security, requestTimeout);
    }

    /** Returns a client that shares these connections but has the given observer. */
    CoordinatorHttp observedBy(Observer observer) {
        return new CoordinatorHttp(connections, observer, security, requestTimeout);
    }

    /** Returns a client whose requests are never abandoned, because it has its own connections and no observer. */
    CoordinatorHttp unobserved() {
        return new CoordinatorHttp(connections.separate(), new Observer() {}, security, requestTimeout);
    }

    /** Runs code that waits for a node, and reports that wait to the observer. */
    <T> T waitingFor(URI node, Supplier<T> wait) {
        Runnable end = observer.onWait(node);
        try {
            return wait.get();
        } finally {
            end.run();
        }
    }

    /**
     * Posts a JSON body and waits for the headers of the response.
     *
     * @param reader reads the response as it arrives
     * @return the future body. Cancelling it closes the connection
     * @throws NoResponseException if there is no response
     */
    <T> CompletableFuture<T> post(URI node, String path, byte[] json, HttpResponse.BodyHandler<T> reader) {
        HttpRequest request = request(HttpMethod.POST, node, path, json).build();
        return waitingFor(node, () -> sendAndAwaitHeaders(node, request, reader))
                .body();
    }

    private HttpRequest.Builder request(HttpMethod method, URI node, String path, byte @Nullable [] json) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(node + path))
                .timeout(requestTimeout)
                .header(HttpHeaders.ACCEPT, MediaType.ALL_VALUE);
        if (json != null) {
            request.header(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON_VALUE);
        }
        security.headers().forEach(request::header);
        return request.method(method.name(), json == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(json));
    }

    /**
     * Sends a request once.
     *
     * @param body the object to send as JSON, or null
     * @throws NoResponseException if there is no response, or a retry may give a different one
     * @throws CoordinatorRefusedException if the coordinator rejects the request permanently
     */
    <T> Response<T> send(HttpMethod method, URI node, String path, @Nullable Object body, Class<T> type) {
        byte[] json = body == null ? null : WireJson.MAPPER.writeValueAsBytes(body);
        return exchange(node, request(method, node, path, json)).readJson(type);
    }

    <T> Response<T> get(URI node, String path, Class<T> type) {
        return send(HttpMethod.GET, node, path, null, type);
    }

    /**
     * Requests a node's own view of the cluster, for which that node asks no other. This does not count as a wait,
     * because the probes for two silent nodes would otherwise cause each other without end.
     */
    ClusterView probe(URI node) {
        HttpRequest.Builder request =
                request(HttpMethod.GET, node, ApiPaths.CLUSTER, null).header(Headers.FORWARDED, "1");
        return receive(node, request).readJson(ClusterView.class).body();
    }

    /** Sends a begin request with an idempotency key once. */
    Response<CoordinatorClient.KeyedBegin> begin(URI node, BeginRequest body, String key) {
        byte[] json = WireJson.MAPPER.writeValueAsBytes(body);
        ReceivedResponse received = exchange(
                node,
                request(HttpMethod.POST, node, ApiPaths.TRANSACTIONS, json).header(Headers.IDEMPOTENCY_KEY, key));
        Response<TransactionView> begun = received.readJson(TransactionView.class);
        boolean created = received.head().statusCode() == HttpStatus.CREATED.value();
        return begun.withBody(new CoordinatorClient.KeyedBegin(begun.body(), created));
    }

    /**
     * Sends a request without a body once, and returns any response that a retry would not change.
     *
     * @throws NoResponseException if there is no such response
     */
    Response<TextRequests.Reply> sendForText(HttpMethod method, URI node, String path, Map<String, String> headers) {
        HttpRequest.Builder request = request(method, node, path, null);
        headers.forEach(request::header);
        return exchange(node, request).readText(node);
    }

    private ReceivedResponse exchange(URI node, HttpRequest.Builder request) {
        return waitingFor(node, () -> receive(node, request));
    }

    /** Sends the request, and waits for the whole response. */
    private ReceivedResponse receive(URI node, HttpRequest.Builder request) {
        Deadline until = Deadline.in(requestTimeout.plus(BODY_GRACE_PERIOD));
        HttpResponse<CompletableFuture<byte[]>> response =
                sendAndAwaitHeaders(node, request.build(), HttpResponse.BodyHandlers.ofByteArray());
        try {
            byte[] body = await(response.body(), until.left(), response.uri().toString());
            return new ReceivedResponse(response, new String(body, UTF_8));
        } finally {
            response.body().cancel(false); // Closes the connection if the body is still incomplete.
        }
    }

    /**
     * Sends the request, and returns when the headers of the response have arrived. It does not use {@code sendAsync},
     * which completes on the common pool, because the application may keep that pool busy.
     */
    private <T> HttpResponse<CompletableFuture<T>> sendAndAwaitHeaders(
            URI node, HttpRequest request, HttpResponse.BodyHandler<T> reader) {
        URI url = request.uri();
        try {
            return connections.to(node).send(request, head -> {
                observer.onResponse(node);
                return new PendingBody<>(reader.apply(head));
            });
        } catch (IOException | IllegalArgumentException e) {
            security.tls().logIfHandshakeFailed(url, e);
            String failure = observer.isLost(node) ? "the node does not respond and leads no group" : e.toString();
            throw new NoResponseException(url + ": " + failure, Duration.ZERO, e);
        } catch (InterruptedException e) {
            throw interrupted(url.toString(), e);
        }
    }

    /**
     * Waits for the response from the given URL.
     *
     * @throws NoResponseException if the request fails or times out
     */
    static <T> T await(CompletableFuture<T> response, Duration timeout, String url) {
        try {
            return response.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new NoResponseException(url + ": the request timed out", Duration.ZERO, e);
        } catch (ExecutionException e) {
            throw new NoResponseException(url + ": " + e.getCause(), Duration.ZERO, e.getCause());
        } catch (InterruptedException e) {
            throw interrupted(url, e);
        }
    }

    private static NoResponseException interrupted(String url, InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new NoResponseException(url + ": the thread was interrupted", Duration.ZERO, cause);
    }

    /** Parses a URL reported by a coordinator. Returns empty if it is absent or malformed. */
    static Optional<URI> url(@Nullable String text) {
        try {
            return text == null ? Optional.empty() : Optional.of(URI.create(text.trim()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
