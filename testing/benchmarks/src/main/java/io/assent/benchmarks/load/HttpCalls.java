package io.assent.benchmarks.load;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import org.apache.hc.core5.pool.PoolConcurrencyPolicy;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/** The load generator's blocking HTTP client. It never retries automatically. */
public final class HttpCalls implements AutoCloseable {

    private static final Timeout CONNECT = Timeout.ofSeconds(2);

    /** How long a request waits for its response. */
    public static final Timeout RESPONSE_TIMEOUT = Timeout.ofSeconds(30);

    private final CloseableHttpClient http;

    /**
     * Creates a client.
     *
     * @param connections the maximum number of connections per server
     */
    public HttpCalls(int connections) {
        PoolingHttpClientConnectionManager pool = PoolingHttpClientConnectionManagerBuilder.create()
                .setMaxConnPerRoute(connections)
                .setMaxConnTotal(4 * connections)
                .setPoolConcurrencyPolicy(PoolConcurrencyPolicy.LAX)
                .setDefaultConnectionConfig(ConnectionConfig.custom()
                        .setConnectTimeout(CONNECT)
                        .setSocketTimeout(RESPONSE_TIMEOUT)
                        .build())
                .build();
        http = HttpClients.custom()
                .setConnectionManager(pool)
                .setDefaultRequestConfig(RequestConfig.custom()
                        .setConnectionRequestTimeout(RESPONSE_TIMEOUT)
                        .setResponseTimeout(RESPONSE_TIMEOUT)
                        .build())
                .disableAutomaticRetries()
                .disableAuthCaching()
                .disableCookieManagement()
                .disableContentCompression()
                .disableRedirectHandling()
                .build();
    }

    /**
     * An HTTP response.
     *
     * @param location the Location header, or null
     * @param leader the Assent-Leader header, or null
     * @param links the Link headers
     * @param body the body as text
     */
    public record Response(
            int status, @Nullable String location, @Nullable String leader, List<String> links, String body) {

        public Response {
            links = List.copyOf(links);
        }
    }

    /**
     * Posts a JSON body.
     *
     * @throws IOException if no response is received
     */
    public Response post(URI uri, byte[] body) throws IOException {
        return post(uri, body, null);
    }

    /**
     * Posts a JSON body, with an idempotency key unless it is null.
     *
     * @throws IOException if no response is received
     */
    public Response post(URI uri, byte[] body, @Nullable String key) throws IOException {
        ClassicRequestBuilder request = ClassicRequestBuilder.post(uri).setEntity(body, ContentType.APPLICATION_JSON);
        return send((key == null ? request : request.addHeader("Idempotency-Key", key)).build());
    }

    /**
     * Sends a request.
     *
     * @throws IOException if no response is received
     */
    public Response send(ClassicHttpRequest request) throws IOException {
        return http.execute(request, HttpCalls::read);
    }

    /** Returns the failure label of a response: its problem type or status code. */
    public static String failureLabel(Response response) {
        return FailureLabels.of(response);
    }

    private static Response read(ClassicHttpResponse response) throws IOException {
        byte[] body = response.getEntity() == null ? null : EntityUtils.toByteArray(response.getEntity());
        return new Response(
                response.getCode(),
                header(response, "Location"),
                header(response, "Assent-Leader"),
                Arrays.stream(response.getHeaders("Link")).map(Header::getValue).toList(),
                body == null ? "" : new String(body, StandardCharsets.UTF_8));
    }

    private static @Nullable String header(ClassicHttpResponse response, String name) {
        Header header = response.getFirstHeader(name);
        return header == null ? null : header.getValue();
    }

    @Override
    public void close() throws IOException {
        http.close();
    }
}
