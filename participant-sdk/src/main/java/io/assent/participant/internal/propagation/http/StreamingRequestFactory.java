package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.propagation.Caller;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.StreamingHttpOutputMessage;
import org.springframework.http.client.AbstractClientHttpRequest;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.InterceptingClientHttpRequestFactory;
import org.springframework.util.FastByteArrayOutputStream;

/**
 * The request factory that {@link StreamingRequests} gives a client. A request that carries no transaction or saga
 * skips the interceptor chain, and so is not buffered, provided that the {@link PropagationInterceptor} is the only
 * interceptor.
 */
final class StreamingRequestFactory extends InterceptingClientHttpRequestFactory {

    /** The client's own list, not a copy, because the application can still add interceptors to it. */
    private final List<ClientHttpRequestInterceptor> interceptors;

    StreamingRequestFactory(ClientHttpRequestFactory direct, List<ClientHttpRequestInterceptor> interceptors) {
        super(direct, interceptors);
        this.interceptors = interceptors;
    }

    @Override
    protected ClientHttpRequest createRequest(URI uri, HttpMethod method, ClientHttpRequestFactory direct) {
        Caller caller = Caller.current();
        if (interceptors.size() == 1
                && interceptors.getFirst() instanceof PropagationInterceptor own
                && !own.propagator().carriesContext(caller, uri)) {
            // Even this request needs an OutgoingCall, which marks it if the caller's transaction or saga is not sent.
            HttpCall call = own.propagator().start(caller, method.name(), uri, HttpHeaders.EMPTY, null);
            return new DirectRequest(uri, method, direct, call);
        }
        return super.createRequest(uri, method, direct);
    }

    /**
     * A request that bypasses the interceptors. Like an intercepted one, it creates the underlying request only when it
     * is executed, and then passes its body on.
     */
    private static final class DirectRequest extends AbstractClientHttpRequest implements StreamingHttpOutputMessage {

        private final URI uri;
        private final HttpMethod method;
        private final ClientHttpRequestFactory direct;
        private final HttpCall call;
        private final FastByteArrayOutputStream written = new FastByteArrayOutputStream();
        private @Nullable Body streamed;

        DirectRequest(URI uri, HttpMethod method, ClientHttpRequestFactory direct, HttpCall call) {
            this.uri = uri;
            this.method = method;
            this.direct = direct;
            this.call = call;
        }

        @Override
        public URI getURI() {
            return uri;
        }

        @Override
        public HttpMethod getMethod() {
            return method;
        }

        @Override
        public void setBody(Body body) {
            streamed = body;
        }

        @Override
        protected OutputStream getBodyInternal(HttpHeaders headers) {
            return written;
        }

        @Override
        protected ClientHttpResponse executeInternal(HttpHeaders headers) throws IOException {
            ClientHttpRequest request = direct.createRequest(uri, method);
            headers.forEach(request.getHeaders()::addAll);
            request.getAttributes().putAll(getAttributes());
            if (streamed != null && request instanceof StreamingHttpOutputMessage streaming) {
                streaming.setBody(streamed);
            } else if (streamed != null) {
                streamed.writeTo(request.getBody());
            } else if (written.size() > 0) {
                written.writeTo(request.getBody());
            }
            // Without a transaction or saga, the OutgoingCall only adds its headers and examines the response. It does
            // not read the body and never resends the request, so an empty array replaces the body.
            return PropagationInterceptor.send(call, request, new byte[0], (same, _) -> request.execute());
        }
    }
}
