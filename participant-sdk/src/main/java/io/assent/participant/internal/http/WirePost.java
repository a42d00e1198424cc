package io.assent.participant.internal.http;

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

/** Sends a request to another node and reads its answer. Redirects are not followed, and nothing is repeated. */
final class WirePost implements AutoCloseable {

    /** More than a refusal of each of the most votes that one request has, or the states of some branches. */
    private static final int ANSWER_LIMIT = 128 * 1024;

    private final Tls tls;
    private final JdkClientHttpRequestFactory requests;
    private final HttpClient http;

    /**
     * A client with its own connections.
     *
     * @param connectTimeout of every connection
     * @param patience until every answer must be there as a whole
     */
    WirePost(Tls tls, Duration connectTimeout, Duration patience) {
        this.tls = tls;

        this.http = tls.httpClient()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(connectTimeout)
                .build();
        requests = new JdkClientHttpRequestFactory(http, Thread::startVirtualThread);
        requests.enableCompression(false);
        requests.setReadTimeout(patience); // Unlike the client's own limit, this one holds for the body too.
    }

    /**
     * Sends a body as JSON and waits.
     *
     * @throws IOException with few words, when there is no answer that can be used
     */
    <T> T send(URI to, Map<String, String> headers, Object body, Class<T> answer) throws IOException {
        ClientHttpRequest request = requests.createRequest(to, HttpMethod.POST);
        request.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        request.getHeaders().setAccept(List.of(MediaType.APPLICATION_JSON));
        request.getHeaders().setAll(headers);
        byte[] json = WireJson.MAPPER.writeValueAsBytes(body);
        request.getHeaders().setContentLength(json.length);
        request.getBody().write(json);
        // The stream is closed first: the response would read all that is left of it.
        try (ClientHttpResponse response = request.execute();
                InputStream content = response.getBody()) {
            byte[] bytes = content.readNBytes(ANSWER_LIMIT + 1);
            if (bytes.length > ANSWER_LIMIT) {
                throw new IOException("an answer of more than " + ANSWER_LIMIT + " bytes");
            }
            if (response.getStatusCode().value() != 200) {
                throw new IOException("status " + response.getStatusCode().value());
            }
            return Optional.ofNullable(WireJson.MAPPER.readValue(bytes, answer))
                    .orElseThrow(() -> new IOException("an empty answer"));
        } catch (IOException e) {
            tls.logIfHandshakeFailed(to, e);
            throw e;
        } catch (JacksonException e) {
            throw new IOException(e.getOriginalMessage(), e);
        }
    }

    /** Ends what is under way. */
    @Override
    public void close() {
        http.shutdownNow();
    }
}
