package io.assent.system;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** An HTTP client that returns every response as text, whatever its status. */
public final class PlainHttp {

    private static final HttpClient CLIENT =
            HttpClient.newBuilder().connectTimeout(Timeouts.REQUEST).build();

    private PlainHttp() {}

    /** Returns the status of a GET request, or 0 if there is no response. */
    public static int status(String url) {
        try {
            return get(url).statusCode();
        } catch (IOException e) {
            return 0;
        }
    }

    /** The headers alternate between names and values. */
    public static HttpResponse<String> get(String url, String... headers) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
        return send(headers.length == 0 ? request : request.headers(headers));
    }

    /** Posts JSON. The headers alternate between names and values. */
    public static HttpResponse<String> post(String url, String json, String... headers) throws IOException {
        return send("POST", url, json, headers);
    }

    /** Sends a JSON body with any method. The headers alternate between names and values. */
    public static HttpResponse<String> send(String method, String url, String json, String... headers)
            throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return send(request);
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws IOException {
        return send(request, Duration.ofSeconds(70));
    }

    /** Sends any request, and fails if the response does not begin within the timeout. */
    public static HttpResponse<String> send(HttpRequest.Builder request, Duration timeout) throws IOException {
        try {
            return CLIENT.send(request.timeout(timeout).build(), HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted", e);
        }
    }
}
