package io.assent.participant.internal.http.propagation;

import io.assent.participant.TransactionContext;
import io.assent.protocol.api.Headers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.springframework.core.Ordered;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.web.client.RestClient;

/**
 * Propagates the current transaction in calls of a {@code RestClient} or {@code RestTemplate}. It is the last
 * interceptor, so that it sees every attempt of those before it.
 */
public final class PropagationInterceptor implements ClientHttpRequestInterceptor, Ordered {

    /** The request attribute in which {@link RestClient} keeps the URI template. */
    private static final String TEMPLATE = RestClient.class.getName() + ".uriTemplate";

    private final Propagator propagator;

    /** Creates an interceptor with its own {@link Propagator}. */
    public PropagationInterceptor(List<URI> coordinators, BooleanSupplier acceptsVotes) {
        this(new Propagator(coordinators, acceptsVotes));
    }

    /** Creates the interceptor. */
    public PropagationInterceptor(Propagator propagator) {
        this.propagator = propagator;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            if (propagator.isUnpropagated()) {
                request.getHeaders().set(Headers.UNPROPAGATED, "?1");
            }
            return execution.execute(request, body);
        }
        String template = request.getAttributes().get(TEMPLATE) instanceof String text ? text : null;
        try (RepeatableExecution repeatable = new RepeatableExecution(this, execution);
                OutgoingCall call =
                        propagator.start(context, request.getMethod().name(), request.getURI(), template)) {
            return send(call, request, body, repeatable);
        }
    }

    private static ClientHttpResponse send(
            OutgoingCall call, HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        call.beforeSend(request.getHeaders());
        ClientHttpResponse response;
        try {
            response = execution.execute(request, body);
            if (!call.onResponse(response.getStatusCode().value(), response.getHeaders())) {
                return response;
            }
        } catch (IOException | RuntimeException e) {
            if (call.failsOver(e)) {
                return send(call, new RedirectedRequest(request, call.uri()), body, execution);
            }
            call.onFailure(e);
            throw e;
        }
        byte[] problem = response.getBody().readNBytes(ConflictResponse.MAX_BODY_BYTES);
        if (!call.onConflict(problem)) {
            return new ReplacedBodyResponse(response, () -> new ByteArrayInputStream(problem));
        }
        response.close();
        LockSupport.parkNanos(call.pause().toNanos());
        return send(call, new RedirectedRequest(request, call.uri()), body, execution);
    }

    /** A request redirected to another instance of the service. */
    private static final class RedirectedRequest extends HttpRequestWrapper {

        private final URI uri;

        RedirectedRequest(HttpRequest request, URI uri) {
            super(request);
            this.uri = uri;
        }

        @Override
        public URI getURI() {
            return uri;
        }
    }
}
