package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.StreamSupport;
import javax.net.ssl.SSLContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A plain HTTP client for a coordinator's REST API, independent of the SDK. It fails the test if the
 * {@linkplain ResponseValidator OpenAPI document} does not declare a response.
 */
final class Api {

    private static final JsonMapper JSON = JsonMapper.builder().build();

    private final HttpClient client;
    private final String url;
    private final boolean validating;

    Api(int port) {
        this(port, true);
    }

    /** Creates a client for a coordinator that serves TLS. */
    Api(URI url, SSLContext tls) {
        this(url.toString(), HttpClient.newBuilder().sslContext(tls), true);
    }

    private Api(int port, boolean validating) {
        this("http://127.0.0.1:" + port, HttpClient.newBuilder(), validating);
    }

    private Api(String url, HttpClient.Builder client, boolean validating) {
        this.client = client.version(HttpClient.Version.HTTP_1_1).build();
        this.url = url;
        this.validating = validating;
    }

    /** Creates a client for a coordinator that relays the arbitrary responses of a stub. */
    static Api withoutValidation(int port) {
        return new Api(port, false);
    }

    String url() {
        return url;
    }

    /** An HTTP response, with assertions on its status and body. */
    record Reply(HttpResponse<String> response) {

        int status() {
            return response.statusCode();
        }

        JsonNode body() {
            return JSON.readTree(response.body());
        }

        Optional<String> header(String name) {
            return response.headers().firstValue(name);
        }

        Reply expect(int status) {
            assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
            return this;
        }

        /** Asserts that the response is a complete problem detail of the given type. */
        Reply expect(ProblemType type) {
            expect(type.status());
            assertThat(header("Content-Type")).contains("application/problem+json");
            assertThat(body().path("type").asString()).isEqualTo(type.urn());
            assertThat(body().path("title").asString()).isEqualTo(type.title());
            assertThat(body().path("status").asInt()).isEqualTo(type.status());
            assertThat(body().path("detail").asString()).as("problem detail").endsWith(".");
            assertThat(body().path("instance").asString())
                    .isEqualTo(response.request().uri().getPath());
            if (type.status() == 429 || type.status() == 503) {
                assertThat(header("Retry-After").orElseThrow()).isIn("1", "2");
            }
            return this;
        }

        /** Returns the invalid fields that a problem detail lists. */
        List<String> fields() {
            return StreamSupport.stream(body().path("errors").spliterator(), false)
                    .map(error -> error.path("field").asString())
                    .toList();
        }

        String text(String pointer) {
            return body().at(pointer).asString();
        }
    }

    Reply get(String path, String... headers) {
        return send(HttpRequest.newBuilder().GET(), path, headers);
    }

    /** Posts JSON, in which single quotes stand for double quotes. An empty string sends no body. */
    Reply post(String path, String json, String... headers) {
        HttpRequest.Builder builder = json.isEmpty()
                ? HttpRequest.newBuilder().POST(BodyPublishers.noBody())
                : HttpRequest.newBuilder()
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofString(json.replace('\'', '"')));
        return send(builder, path, headers);
    }

    /** A PATCH of JSON, in which single quotes stand for double ones. */
    Reply patch(String path, String json, String... headers) {
        HttpRequest.Builder builder = HttpRequest.newBuilder()
                .header("Content-Type", "application/json")
                .method("PATCH", BodyPublishers.ofString(json.replace('\'', '"')));
        return send(builder, path, headers);
    }

    /** A PUT of plain text. */
    Reply put(String path, String text, String... headers) {
        return send(HttpRequest.newBuilder().PUT(BodyPublishers.ofString(text)), path, headers);
    }

    Reply delete(String path, String... headers) {
        return send(HttpRequest.newBuilder().DELETE(), path, headers);
    }

    Reply send(HttpRequest.Builder builder, String path, String... headers) {
        builder.uri(URI.create(url + path)).timeout(Duration.ofSeconds(90));
        if (headers.length > 0) {
            builder.headers(headers);
        }
        try {
            HttpResponse<String> response = client.send(builder.build(), BodyHandlers.ofString());
            return new Reply(validating ? validated(response) : response);
        } catch (IOException e) {
            throw new AssertionError("No response from " + url + path, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted", e);
        }
    }

    private static HttpResponse<String> validated(HttpResponse<String> response) {
        String method = response.request().method();
        String path = response.request().uri().getRawPath();
        String type = response.headers().firstValue("Content-Type").orElse("");
        var received = new ResponseValidator.Response(response.statusCode(), type, response.body());
        assertThat(ResponseValidator.violations(method, path, received))
                .as("differences from %s in the response to %s %s: %s", ResponseValidator.FILE, method, path, received)
                .isEmpty();
        return response;
    }
}
