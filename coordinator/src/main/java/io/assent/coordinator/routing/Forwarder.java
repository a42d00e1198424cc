package io.assent.coordinator.routing;

import io.assent.protocol.api.Headers;
import io.assent.protocol.api.LraHeaders;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.transport.BoundedBody;
import io.assent.transport.ProxyPages;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;

/** Forwards a request to another node, without retries, and returns that node's response. */
@Component
public final class Forwarder implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
    private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** The response headers that are passed back to the caller. */
    private static final List<String> RESPONSE_HEADERS = List.of(
            HttpHeaders.CONTENT_TYPE,
            HttpHeaders.LOCATION,
            HttpHeaders.RETRY_AFTER,
            Headers.LEADER,
            Headers.GROUP,
            Headers.CONSISTENCY,
            Headers.TERM,
            Headers.INDEX,
            Headers.STALENESS,
            LraHeaders.CONTEXT,
            LraHeaders.RECOVERY,
            LraHeaders.PARTICIPANT_DATA,
            LraHeaders.REASON);

    /** The size limit of a response. The largest are pages of search results. Backups are never forwarded. */
    static final long MAX_RESPONSE_BYTES = 16L * 1024 * 1024;

    /** The timeout for the headers of a streaming response. */
    private static final Duration STREAM_HEADERS_TIMEOUT = Duration.ofSeconds(5);

    private final Tls tls;
    private final HttpClient plain;
    private final HttpClient secure;
    private final int limit;
    private final Semaphore permits;
    private final AtomicLong nextWarning = new AtomicLong(System.nanoTime());

    Forwarder(ClusterProperties properties, Tls tls) {
        this.tls = tls;
        limit = properties.maxForwarded();
        permits = new Semaphore(limit);
        HttpClient.Builder builder = NodeClient.httpClient(properties, tls);
        // A thread handoff costs more than reading a plain response. Only TLS benefits from several threads.
        plain = builder.executor(Runnable::run).build();
        secure = builder.executor(Executors.newVirtualThreadPerTaskExecutor()).build();
    }

    /**
     * Forwards a request and waits for the complete response.
     *
     * @param url the base URL of the other node
     * @param timeout the timeout for the response, including its body
     * @param givesUp called periodically while the request waits. The timeout ends early if it returns true
     * @return the response, except that 401 becomes 503, because this node has accepted the caller's credential
     * @throws IOException if no response arrived, a proxy responded instead, or the response exceeds the size limit.
     *     The request may or may not have taken effect
     * @throws RejectedRequestException if the limit on concurrent forwarded requests is reached
     */
    public ResponseEntity<byte[]> forward(
            IncomingRequest request, String url, Duration timeout, BooleanSupplier givesUp) throws IOException {
        ResponseEntity<byte[]> response = forwardVerbatim(request, url, timeout, givesUp);
        int status = response.getStatusCode().value();
        if (status == HttpStatus.UNAUTHORIZED.value()) {
            return unavailable(request, url);
        }
        byte[] error = response.getStatusCode().isError() ? response.getBody() : null;
        String text = error == null ? "" : new String(error, StandardCharsets.UTF_8);
        if (ProxyPages.isProxyPage(status, response.getHeaders().getFirst(HttpHeaders.CONTENT_TYPE), text)) {
            throw new IOException(url + ": " + ProxyPages.describe(status));
        }
        return response;
    }

    /** Like {@link #forward}, but returns the response whatever its status. */
    ResponseEntity<byte[]> forwardVerbatim(IncomingRequest request, String url, Duration timeout) throws IOException {
        return forwardVerbatim(request, url, timeout, () -> false);
    }

    private ResponseEntity<byte[]> forwardVerbatim(
            IncomingRequest request, String url, Duration timeout, BooleanSupplier givesUp) throws IOException {
        if (!permits.tryAcquire()) {
            throw RejectedRequestException.of(
                    ProblemType.OVERLOADED,
                    "This node is already forwarding the maximum of " + limit
                            + " requests. Retry the same request after the Retry-After delay, preferably on the"
                            + " leader.");
        }
        try {
            return toResponseEntity(exchange(
                    toHttpRequest(request, url), head -> new BoundedBody(MAX_RESPONSE_BYTES), timeout, givesUp));
        } finally {
            permits.release();
        }
    }

    /**
     * Opens a streaming response of another node.
     *
     * @param url the node's base URL
     * @return the lines as they arrive, until the response ends or the stream is closed; none if the status is not 200
     * @throws IOException if the node did not respond
     */
    public Stream<String> follow(IncomingRequest request, String url) throws IOException {
        HttpResponse<Stream<String>> response =
                exchange(toHttpRequest(request, url), BodyHandlers.ofLines(), STREAM_HEADERS_TIMEOUT, () -> false);
        return response.statusCode() == HttpStatus.OK.value()
                ? response.body()
                : response.body().limit(0);
    }

    private <T> HttpResponse<T> exchange(
            HttpRequest request, HttpResponse.BodyHandler<T> body, Duration timeout, BooleanSupplier givesUp)
            throws IOException {
        HttpClient client = "https".equalsIgnoreCase(request.uri().getScheme()) ? secure : plain;
        try {
            HttpResponse<T> response = TimedExchange.send(client, request, body, timeout, givesUp);
            if (response.statusCode() == HttpStatus.UNAUTHORIZED.value()) {
                warnOfRejection(request.uri());
            }
            return response;
        } catch (TimeoutException e) {
            throw new HttpTimeoutException("No complete response within " + timeout.toMillis() + " ms");
        } catch (ExecutionException e) {
            tls.logIfHandshakeFailed(request.uri(), e);
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while waiting for another node", e);
        }
    }

    private void warnOfRejection(URI target) {
        long now = System.nanoTime();
        long due = nextWarning.get();
        if (now - due >= 0 && nextWarning.compareAndSet(due, now + WARNING_INTERVAL_NANOS)) {
            LOG.warn("{}", describeRejection(target.getScheme() + "://" + target.getAuthority()));
        }
    }

    private static String describeRejection(String url) {
        return "The node at " + url
                + " rejects a credential that this node accepts. Give all nodes the same secrets and clients.";
    }

    private static ResponseEntity<byte[]> unavailable(IncomingRequest request, String url) {
        ProblemView problem = Problem.of(ProblemType.NO_QUORUM, describeRejection(url))
                .toView(URI.create(url + request.target()).getRawPath());
        return ResponseEntity.status(problem.status())
                .contentType(MediaType.APPLICATION_PROBLEM_JSON)
                .header(HttpHeaders.RETRY_AFTER, "1")
                .body(Problem.toJson(problem));
    }

    private HttpRequest toHttpRequest(IncomingRequest request, String url) {
        URI target;
        try {
            target = new URI(url + request.target());
        } catch (URISyntaxException e) {
            throw RejectedRequestException.ofQuery();
        }
        byte[] body = request.content().get();
        HttpRequest.Builder builder = HttpRequest.newBuilder(target)
                .method(request.method(), body.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body))
                .header(Headers.FORWARDED, "1");
        request.headers().forEach(builder::header);
        return builder.build();
    }

    private static ResponseEntity<byte[]> toResponseEntity(HttpResponse<byte[]> response) {
        HttpHeaders headers = new HttpHeaders();
        for (String name : RESPONSE_HEADERS) {
            Optional<String> value = response.headers().firstValue(name);
            value.ifPresent(known -> headers.set(name, known));
        }
        return ResponseEntity.status(response.statusCode()).headers(headers).body(response.body());
    }

    @Override
    public void destroy() {
        plain.shutdownNow();
        secure.shutdownNow();
    }
}
