package io.assent.participant.internal.propagation.http;

import java.io.IOException;
import java.io.InputStream;
import org.springframework.core.io.InputStreamSource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpResponse;

/** A response whose body comes from another source. */
record ReplacedBodyResponse(ClientHttpResponse original, InputStreamSource body) implements ClientHttpResponse {

    @Override
    public HttpStatusCode getStatusCode() throws IOException {
        return original.getStatusCode();
    }

    @Override
    public String getStatusText() throws IOException {
        return original.getStatusText();
    }

    @Override
    public HttpHeaders getHeaders() {
        return original.getHeaders();
    }

    @Override
    public InputStream getBody() throws IOException {
        return body.getInputStream();
    }

    @Override
    public void close() {
        original.close();
    }
}
