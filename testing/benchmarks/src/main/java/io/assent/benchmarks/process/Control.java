package io.assent.benchmarks.process;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** An HTTP client for occasional control requests, which are not measured. */
public final class Control {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();
    private final JsonMapper json = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** Returns the body of a successful GET, or empty. */
    public Optional<String> get(URI uri) {
        return send(HttpRequest.newBuilder(uri).timeout(PATIENCE).build());
    }

    /** Returns the parsed body of a successful GET, or empty. */
    public <T> Optional<T> get(URI uri, Class<T> type) {
        return get(uri).flatMap(body -> read(body, type));
    }

    /** Returns the parsed body of a successful POST, or empty. */
    public <T> Optional<T> post(URI uri, Object body, Class<T> type) {
        return exchange(uri, "POST", body).flatMap(response -> read(response, type));
    }

    /** Sends a request and returns the response body, or empty if the request failed. */
    public Optional<String> exchange(URI uri, String method, Object body) {
        return send(HttpRequest.newBuilder(uri)
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofByteArray(json.writeValueAsBytes(body)))
                .build());
    }

    private Optional<String> send(HttpRequest request) {
        try {
            var response = http.send(request, BodyHandlers.ofString());
            return response.statusCode() / 100 == 2 ? Optional.of(response.body()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private <T> Optional<T> read(String body, Class<T> type) {
        try {
            return Optional.of(json.readValue(body, type));
        } catch (JacksonException e) {
            return Optional.empty();
        }
    }
}
