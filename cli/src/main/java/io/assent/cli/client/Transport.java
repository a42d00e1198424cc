package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/** Exchanges one request with one coordinator, within limits on time and size. It follows no redirects. */
final class Transport implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int MAX_ERROR_BYTES = 1024 * 1024;

    private final HttpClient http;
    private final Optional<String> secret;

    Transport(CredentialFiles credentials, Duration connectTimeout) {
        secret = credentials.readSecret();
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
        http = (credentials.configuresTls() ? builder.sslContext(credentials.readTls()) : builder).build();
    }

    boolean sendsSecret() {
        return secret.isPresent();
    }

    /**
     * Sends a request, and writes the body of a successful response to the sink.
     *
     * @throws IOException if the sink fails; a failure of the coordinator or the network is a {@link CommandException}
     */
    HttpResponse<?> exchange(String url, Request request, TransferLimits limits, OutputStream sink) throws IOException {
        HttpResponse<InputStream> response =
                await(url, http.sendAsync(build(url, request), HttpResponse.BodyHandlers.ofInputStream()), limits);
        try (InputStream body = response.body()) {
            if (response.statusCode() / 100 != 2) {
                byte[] problem = await(url, start(() -> body.readNBytes(MAX_ERROR_BYTES)), limits);
                throw ErrorResponseException.of(
                        url, request, response.statusCode(), new String(problem, StandardCharsets.UTF_8));
            }
            copy(url, body, limits, sink);
        }
        return response;
    }

    private HttpRequest build(String url, Request request) {
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create(url + request.target()));
        secret.ifPresent(value -> builder.header("Authorization", "Bearer " + value));
        if (request.body() == null) {
            return builder.method(request.method(), HttpRequest.BodyPublishers.noBody())
                    .build();
        }
        String json = Json.MAPPER.writeValueAsString(request.body());
        return builder.header("Content-Type", "application/json")
                .method(request.method(), HttpRequest.BodyPublishers.ofString(json))
                .build();
    }

    private static void copy(String url, InputStream body, TransferLimits limits, OutputStream sink)
            throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        long total = 0;
        int count;
        do {
            count = await(url, start(() -> body.readNBytes(buffer, 0, buffer.length)), limits);
            total += count;
            if (total > limits.bytes()) {
                throw new CommandException(
                        ExitCode.FAILED,
                        "The response of " + url + " exceeds " + Text.bytes(limits.bytes()) + ". "
                                + limits.sizeRemedy());
            }
            sink.write(buffer, 0, count);
        } while (count == buffer.length);
    }

    /** Reads on another thread, because the JDK's client has no timeout for a body. */
    private static <T> Future<T> start(Callable<T> read) {
        FutureTask<T> task = new FutureTask<>(read);
        Thread.startVirtualThread(task);
        return task;
    }

    private static <T> T await(String url, Future<T> step, TransferLimits limits) {
        try {
            return step.get(limits.deadline().limit(limits.stall()).toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            step.cancel(true);
            throw new CommandException(
                    ExitCode.UNAVAILABLE, url + " did not respond in time. Check the node, or increase the timeout.");
        } catch (ExecutionException e) {
            throw translate(url, Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            throw Deadline.interrupted();
        }
    }

    private static CommandException translate(String url, Throwable failure) {
        return switch (failure) {
            case SSLException e ->
                new CommandException(
                        ExitCode.UNAVAILABLE,
                        url + " failed the TLS handshake: " + Text.cause(e)
                                + ". Check the URL, --ca-file and --cert-file.");
            case ConnectException e ->
                new CommandException(
                        ExitCode.UNAVAILABLE,
                        url + " is unreachable. Check the address, and that the node is running.");
            default ->
                new IncompleteResponseException(url + " sent no complete response: " + Text.cause(failure)
                        + ". Check the node's log, and whether it requires https or a client certificate.");
        };
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
