package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.SagaRequest;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/**
 * Propagates the current transaction and saga in calls of a {@code RestClient} or {@code RestTemplate}. It only adapts
 * these clients to an {@link OutgoingCall}, which has the rules.
 *
 * <p>It runs after the builder's other interceptors, so that it sees each attempt if one of them retries. Only the
 * interceptor of a load balancer runs later.
 */
public final class PropagationInterceptor implements ClientHttpRequestInterceptor, Ordered {

    /** The request attribute in which {@link RestClient} keeps the URI template. */
    private static final String TEMPLATE = RestClient.class.getName() + ".uriTemplate";

    /** The headers of the request that this thread is sending in a transaction or saga. */
    private static final ThreadLocal<@Nullable HttpHeaders> SENDING = new ThreadLocal<>();

    private final HttpPropagator propagator;

    /**
     * Creates an interceptor for a program without auto-configuration, in which all hosts take part.
     *
     * @param coordinators the base URLs of the coordinators
     * @param acceptsVotes whether the coordinators accept votes that branches give in their responses
     */
    public PropagationInterceptor(List<URI> coordinators, BooleanSupplier acceptsVotes) {
        this(new HttpPropagator(
                new Propagator(coordinators, acceptsVotes, url -> true, _ -> false, () -> true), false));
    }

    public PropagationInterceptor(HttpPropagator propagator) {
        this.propagator = propagator;
    }

    HttpPropagator propagator() {
        return propagator;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }

    @Override
    public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        if (isAlreadyIntercepted(request)) {
            return execution.execute(request, body);
        }
        String template = request.getAttributes().get(TEMPLATE) instanceof String text ? text : null;
        Caller caller = Caller.current();
        try (HttpCall call = propagator.start(
                caller, request.getMethod().name(), request.getURI(), request.getHeaders(), template)) {
            return caller.hasContext()
                    ? sendInContext(call, request, body, execution)
                    : send(call, request, body, execution);
        }
    }

    /**
     * Sends a request in a transaction or saga, so that each attempt is intercepted exactly once. {@link #SENDING}
     * prevents a second interception, and {@link RepeatableExecution} prevents a missed one.
     */
    private ClientHttpResponse sendInContext(
            HttpCall call, HttpRequest request, byte[] body, ClientHttpRequestExecution execution) throws IOException {
        if (propagator.mayReceiveContext(request.getURI())) {
            propagator.constructedClients().adaptFactoryOf(request, execution);
        }
        HttpHeaders outer = SENDING.get();
        SENDING.set(request.getHeaders());
        // On Spring 6, a retry by an earlier interceptor would otherwise skip this one, and the commit could miss the
        // branches in its response.
        try (RepeatableExecution repeatable = new RepeatableExecution(this, execution)) {
            return send(call, request, body, repeatable);
        } finally {
            SENDING.set(outer);
        }
    }

    /**
     * Returns whether this thread is already intercepting the request, which must not count as a second call. A request
     * arrives twice if a factory wraps the result of {@code RestTemplate.getRequestFactory}, because that result
     * includes the interceptors.
     *
     * <p>The request is recognized by a header whose value differs between calls: the transaction's remaining time, or
     * the ID of a saga's call.
     */
    private static boolean isAlreadyIntercepted(HttpRequest request) {
        HttpHeaders outer = SENDING.get();
        if (outer == null) {
            return false;
        }
        HttpHeaders inner = request.getHeaders();
        return Stream.of(Headers.TIMEOUT, SagaCall.HEADER)
                .anyMatch(name -> outer.getFirst(name) != null && Objects.equals(outer.get(name), inner.get(name)));
    }

    /** Adds this interceptor to a template. If the application removes it, participants reject the template's calls. */
    @SuppressWarnings("removal") // Applications still use RestTemplate.
    public void addTo(RestTemplate template) {
        template.getInterceptors().add(this);
        template.getClientHttpRequestInitializers().add(request -> markIfRemoved(template, request));
        StreamingRequests.installFactory(template, "requestFactory");
    }

    /**
     * If the template no longer has this interceptor, adds the headers that tell a participant that the request was
     * sent without its caller's transaction or saga.
     */
    @SuppressWarnings("removal") // Applications still use RestTemplate.
    private void markIfRemoved(RestTemplate template, HttpRequest request) {
        if (!template.getInterceptors().contains(this)) {
            HttpPropagator.marksOf(Caller.current(), request.getMethod()).forEach(request.getHeaders()::set);
        }
    }

    /** Sends the request, and resends it for as long as the {@link OutgoingCall} returns {@code RESEND}. */
    static ClientHttpResponse send(
            HttpCall call, HttpRequest request, byte[] body, ClientHttpRequestExecution execution) throws IOException {
        HttpRequest attempt = request;
        while (true) {
            ClientHttpResponse response = sendOnce(call, attempt, body, execution);
            if (response != null) {
                return response;
            }
            LockSupport.parkNanos(call.pause().toNanos());
            attempt = nextAttempt(call, attempt);
        }
    }

    /** Returns the response for the application, or null to send the request again. */
    private static @Nullable ClientHttpResponse sendOnce(
            HttpCall call, HttpRequest request, byte[] body, ClientHttpRequestExecution execution) throws IOException {
        call.beforeSend(request.getHeaders(), body);
        ClientHttpResponse response = null;
        try {
            response = execution.execute(request, body);
            return receive(call, request, response);
        } catch (IOException | RuntimeException e) {
            if (response != null) {
                response.close();
            }
            if (call.onFailure(e) == ErrorHandling.PASS_ON) {
                throw e;
            }
            return null;
        }
    }

    /** Returns the request with the URL that the call has chosen for its next attempt. */
    private static HttpRequest nextAttempt(HttpCall call, HttpRequest request) {
        URI next = call.uri();
        LoadBalancerBypass.markIfRedirected(call, request.getAttributes());
        return new HttpRequestWrapper(request) {
            @Override
            public URI getURI() {
                return next;
            }
        };
    }

    /** Returns the response for the application, or null to send the request again. */
    private static @Nullable ClientHttpResponse receive(HttpCall call, HttpRequest request, ClientHttpResponse response)
            throws IOException {
        if (call.rules() instanceof SagaRequest saga) {
            saga.afterSend(request.getHeaders()::getOrEmpty);
            // The client converts the body after its interceptors have returned. Only the ReadFailureObserver sees a
            // failed conversion, and it finds the call in this attribute.
            request.getAttributes().put(ReadFailureObserver.CALL, saga.sagaCall());
        }
        ResponseHandling handling = call.onResponse(response.getStatusCode().value(), response.getHeaders());
        if (handling == ResponseHandling.PASS_ON) {
            Runnable onFailure = call.bodyFailureHandler();
            return onFailure == null
                    ? response
                    : new ReplacedBodyResponse(response, () -> new ObservedBody(response.getBody(), onFailure));
        }
        InputStream body = response.getBody();
        byte[] problem = body.readNBytes(ProblemDetails.MAX_BODY_BYTES);
        if (call.onProblem(problem, request.getHeaders()) == ErrorHandling.RESEND) {
            response.close();
            return null;
        }
        return new ReplacedBodyResponse(response, () -> ProblemDetails.wholeBody(problem, body));
    }
}
