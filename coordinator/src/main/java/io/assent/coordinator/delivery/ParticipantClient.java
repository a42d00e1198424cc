package io.assent.coordinator.delivery;

import io.assent.coordinator.delivery.DeliveryResult.Result;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Credentials;
import io.assent.protocol.message.Message;
import io.assent.transport.BoundedBody;
import io.assent.transport.RemoteText;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

/**
 * The HTTP client for participant endpoints, shared by the whole process. It sends each request once and reports the
 * result. It neither retries nor follows redirects.
 */
final class ParticipantClient implements AutoCloseable {

    private static final String FILTER_ADVICE = ". If a login filter or a proxy has responded, exempt /assent/ from it";

    private static final Logger log = LoggerFactory.getLogger(ParticipantClient.class);

    /**
     * The system property for the idle connection timeout in seconds. The value is below the 20 seconds that servers
     * commonly use, so that a request rarely uses a connection that the server is closing. The JDK has no other way to
     * set it, and reads it once per process, when the first client is created.
     */
    private static final String KEEP_ALIVE = "jdk.httpclient.keepalive.timeout";

    private static final String KEEP_ALIVE_SECONDS = "15";

    private static final int MAX_DETAIL_LENGTH = 200;

    private final BatchCodec codec = new BatchCodec();
    private final DeliveryProperties settings;
    private final AllowedEndpoints endpoints;
    private final Credentials credentials;
    private final ScheduledExecutorService timer;
    private final Tls tls;
    private final HttpClient plain;
    private final HttpClient secure;

    /**
     * Creates a client.
     *
     * @param executor runs the tasks of the HTTPS client
     * @param timer cancels requests that time out
     * @param tls the configuration for https endpoints
     */
    ParticipantClient(
            DeliveryProperties settings,
            AllowedEndpoints endpoints,
            Credentials credentials,
            Executor executor,
            ScheduledExecutorService timer,
            Tls tls) {
        this.settings = settings;
        this.endpoints = endpoints;
        this.credentials = credentials;
        this.timer = timer;
        this.tls = tls;
        if (System.getProperty(KEEP_ALIVE) == null) {
            System.setProperty(KEEP_ALIVE, KEEP_ALIVE_SECONDS);
        }
        HttpClient.Builder builder = tls.httpClient().connectTimeout(settings.connectTimeout());
        // A thread handoff costs more than reading a plain response. Only TLS benefits from several threads.
        plain = builder.version(HttpClient.Version.HTTP_1_1)
                .executor(Runnable::run)
                .build();
        // Without TLS, HTTP/2 would need an upgrade. With TLS, the handshake negotiates the version.
        secure = builder.version(HttpClient.Version.HTTP_2).executor(executor).build();
    }

    /**
     * Sends messages to an endpoint in one request.
     *
     * @param horizons the horizons to include, possibly none
     * @param now the current time in milliseconds, by the clock that set the deadlines of the messages
     * @return a future that never completes exceptionally. Its dependent stages run on a shared thread, and must not
     *     block
     */
    CompletableFuture<DeliveryResult> send(String endpoint, List<Message> messages, List<String> horizons, long now) {
        Optional<AllowedEndpoints.Rejection> rejection = endpoints.findRejection(endpoint);
        if (rejection.isPresent()) {
            return CompletableFuture.completedFuture(
                    DeliveryResult.failed(Result.FORBIDDEN, rejection.get().sentence()));
        }
        HttpRequest request;
        try {
            request = request(endpoint, messages, codec.encode(messages, horizons, now));
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(
                    DeliveryResult.failed(Result.FORBIDDEN, "is not a valid HTTP URL"));
        }
        HttpClient http = "https".equalsIgnoreCase(request.uri().getScheme()) ? secure : plain;
        CompletableFuture<HttpResponse<byte[]>> exchange = http.sendAsync(
                request, head -> new BoundedBody(settings.answerSize().toBytes()));
        // The HTTP client's own timeout ends with the headers. This one also covers the body.
        Future<?> timeoutTask = timer.schedule(
                () -> exchange.cancel(true), settings.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
        return exchange.handle((response, error) -> {
            timeoutTask.cancel(false);
            tls.logIfHandshakeFailed(request.uri(), error);
            return error == null ? read(response) : toFailure(error);
        });
    }

    private HttpRequest request(String endpoint, List<Message> messages, byte[] body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(endpoint))
                .header("Content-Type", "application/json")
                .header("Accept", "application/json")
                .header("User-Agent", "assent-coordinator")
                .POST(BodyPublishers.ofByteArray(body));
        credentials
                .forParticipants(
                        endpoint, messages.stream().map(Message::branch).toList())
                .forEach(request::header);
        return request.build();
    }

    private DeliveryResult read(HttpResponse<byte[]> response) {
        int status = response.statusCode();
        return switch (status) {
            case 200 -> decode(response.body());
            case 401, 403 -> rejected(status, credentialsAdvice(response.request()) + FILTER_ADVICE);
            case 404 -> rejected(status, ": no participant is listening at this path");
            case 413 ->
                DeliveryResult.failed(Result.TOO_LARGE, "returned HTTP 413: even a single message is too large");
            case 503 ->
                DeliveryResult.failed(Result.BUSY, "returned HTTP 503: it is temporarily unable to process messages");
            default ->
                rejected(
                        status, status / 100 == 3 ? ": redirects are not followed" + FILTER_ADVICE : " instead of 200");
        };
    }

    private static String credentialsAdvice(HttpRequest request) {
        return request.headers().firstValue("Authorization").isPresent()
                ? ": it rejected the secret or the signature. Check its assent.security.secret and its log"
                : ": it was sent no secret. If it verifies signatures, check its log. Otherwise list its host in"
                        + " assent.security.participant-secret-hosts, and use https or set assent.raft.open";
    }

    private static DeliveryResult rejected(int status, String advice) {
        return DeliveryResult.failed(Result.REJECTED, "returned HTTP " + status + advice);
    }

    private DeliveryResult decode(byte[] body) {
        try {
            return codec.decode(body);
        } catch (JacksonException e) {
            return DeliveryResult.failed(
                    Result.MALFORMED,
                    "returned HTTP 200 with a body that is not JSON of the form {\"replies\":[...]}" + FILTER_ADVICE);
        }
    }

    private DeliveryResult toFailure(Throwable error) {
        Throwable cause = error;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return switch (cause) {
            case HttpConnectTimeoutException e ->
                DeliveryResult.failed(
                        Result.REFUSED, "did not accept a connection within " + seconds(settings.connectTimeout()));
            case ConnectException e -> DeliveryResult.failed(Result.REFUSED, describeConnectFailure(e));
            case CancellationException e ->
                DeliveryResult.failed(
                        Result.TIMEOUT,
                        "did not send a complete response within " + seconds(settings.requestTimeout()));
            case BoundedBody.TooLongException e ->
                DeliveryResult.failed(Result.MALFORMED, "sent a response that is too large" + detail(e));
            case SSLException e ->
                DeliveryResult.failed(
                        Result.LOST,
                        "failed to establish a TLS connection" + detail(e)
                                + "; check the trusted certificates in assent.delivery.ssl-bundle");
            case IOException e -> DeliveryResult.failed(Result.LOST, "closed the connection unexpectedly" + detail(e));
            default -> {
                log.error("A request to a participant failed unexpectedly", cause);
                yield DeliveryResult.failed(
                        Result.LOST, "could not be reached; see this coordinator's log for the cause");
            }
        };
    }

    private static String describeConnectFailure(ConnectException error) {
        return switch (error.getCause()) {
            case UnresolvedAddressException e -> "has an unknown host name";
            case NoRouteToHostException e -> "is unreachable: no route to host";
            case null, default -> "refused the connection";
        };
    }

    /** Returns the exception's message, truncated and on one line, because it may contain text from the remote side. */
    private static String detail(IOException error) {
        @Nullable String message = error.getMessage();
        if (message == null || message.isBlank()) {
            return "";
        }
        return " (" + RemoteText.singleLine(message, MAX_DETAIL_LENGTH) + ")";
    }

    private static String seconds(Duration duration) {
        return duration.toMillis() / 1000.0 + " s";
    }

    /** Aborts the requests in flight. Their futures complete with a failure result or not at all. */
    @Override
    public void close() {
        plain.shutdownNow();
        secure.shutdownNow();
    }
}
