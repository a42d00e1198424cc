package io.assent.participant.internal.xa.http;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.WireJson;
import io.assent.transport.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import tools.jackson.core.JacksonException;

/**
 * Posts a JSON request to an acceptor or to another participant, and reads the response. This class neither retries nor
 * follows redirects.
 */
final class JsonPoster implements AutoCloseable {

    /**
     * The maximum response size. It is enough for an acceptor to reject every vote of the largest request, or for a
     * participant to report the states of several branches.
     */
    private static final int MAX_RESPONSE_BYTES = 128 * 1024;

    private final Tls tls;
    private final JdkClientHttpRequestFactory requests;
    private final HttpClient http;

    /**
     * Creates a client with its own connections.
     *
     * @param connectTimeout the timeout for establishing a connection
     * @param readTimeout the timeout for receiving the complete response
     */
    JsonPoster(Tls tls, Duration connectTimeout, Duration readTimeout) {
        this.tls = tls;

        this.http = tls.httpClient()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(connectTimeout)
                .build();
        requests = new JdkClientHttpRequestFactory(http, task -> BackgroundThreads.start("assent-body", task));
        requests.enableCompression(false);
        requests.setReadTimeout(readTimeout); // Unlike the client's own timeout, this also covers the body.
    }

    /**
     * Posts the body as JSON and waits for the response.
     *
     * @throws IOException with a short message, if there is no usable response
     */
    <T> T send(URI url, Map<String, String> headers, Object body, Class<T> responseType) throws IOException {
        ClientHttpRequest request = requests.createRequest(url, HttpMethod.POST);
        request.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        request.getHeaders().setAccept(List.of(MediaType.APPLICATION_JSON));
        request.getHeaders().setAll(headers);
        byte[] json = WireJson.MAPPER.writeValueAsBytes(body);
        request.getHeaders().setContentLength(json.length);
        request.getBody().write(json);
        // The stream is declared last, so that it is closed first. Closing the response would otherwise read the rest
        // of the body.
        try (ClientHttpResponse response = request.execute();
                InputStream content = response.getBody()) {
            byte[] bytes = content.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (bytes.length > MAX_RESPONSE_BYTES) {
                throw new IOException("the response exceeds " + MAX_RESPONSE_BYTES + " bytes");
            }
            if (response.getStatusCode().value() != 200) {
                throw new IOException("status " + response.getStatusCode().value());
            }
            return Optional.ofNullable(WireJson.MAPPER.readValue(bytes, responseType))
                    .orElseThrow(() -> new IOException("empty response"));
        } catch (IOException e) {
            tls.logIfHandshakeFailed(url, e);
            throw e;
        } catch (JacksonException e) {
            throw new IOException(e.getOriginalMessage(), e);
        }
    }

    /** Cancels requests in flight. */
    @Override
    public void close() {
        http.shutdownNow();
    }
}
