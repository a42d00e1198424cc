package io.assent.compliance;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Sends JSON requests. A connection failure or a timeout yields a response with the status 0. */
final class JsonClient implements AutoCloseable {

    /** The limit for a request that waits for no lock. It allows for a busy machine. */
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    static final JsonMapper JSON = JsonMapper.shared();

    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    record Response(int status, HttpHeaders headers, String body) {

        static Response of(int status, String body) {
            return new Response(
                    status,
                    HttpHeaders.of(Map.of("Content-Type", List.of("application/json")), (name, value) -> true),
                    body);
        }

        boolean succeeded() {
            return status / 100 == 2;
        }

        boolean lost() {
            return status == 0;
        }

        JsonNode json() {
            return parse(body);
        }

        @Override
        public String toString() {
            return lost() ? "no response (" + body + ")" : status + " " + body;
        }
    }

    /** Parses the text, and returns a missing node if it is not JSON. */
    static JsonNode parse(String text) {
        try {
            return JSON.readTree(text);
        } catch (JacksonException e) {
            return JSON.missingNode();
        }
    }

    Response get(URI url) {
        return send("GET", url, Map.of(), "", TIMEOUT);
    }

    Response post(URI url, Map<String, String> headers, Object body, Duration timeout) {
        return send("POST", url, headers, JSON.writeValueAsString(body), timeout);
    }

    Response send(String method, URI url, Map<String, String> headers, String body, Duration timeout) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(url).timeout(timeout).method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json");
        }
        headers.forEach(request::setHeader);
        try {
            HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
            return new Response(response.statusCode(), response.headers(), response.body());
        } catch (IOException e) {
            return Response.of(0, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while waiting for " + url, e);
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
