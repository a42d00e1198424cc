package io.assent.participant.internal.propagation.http;

import feign.Capability;
import feign.Client;
import feign.Feign;
import feign.InvocationHandlerFactory;
import feign.InvocationHandlerFactory.MethodHandler;
import feign.Request;
import feign.RequestTemplate;
import feign.Response;
import io.assent.participant.initiator.OptionalCall;
import io.assent.participant.initiator.OptionalFeignCall;
import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import io.assent.participant.internal.propagation.redirect.ConstructedClients;
import io.assent.participant.internal.propagation.redirect.FeignRedirects;
import io.assent.participant.internal.saga.SagaTask;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.openfeign.loadbalancer.FeignBlockingLoadBalancerClient;
import org.springframework.cloud.openfeign.loadbalancer.RetryableFeignBlockingLoadBalancerClient;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.util.ClassUtils;
import org.springframework.web.util.UriComponentsBuilder;

/**
 * Propagates the current transaction and saga in calls of an OpenFeign client. It only adapts that client to an {@link
 * OutgoingCall}, which has the rules.
 */
public record FeignPropagation(HttpPropagator propagator) implements Capability, Ordered {

    private static final boolean LOAD_BALANCER_PRESENT = ClassUtils.isPresent(
                    "org.springframework.cloud.client.loadbalancer.LoadBalancerClient",
                    FeignPropagation.class.getClassLoader())
            && ClassUtils.isPresent(
                    "org.springframework.cloud.openfeign.FeignClient", FeignPropagation.class.getClassLoader());

    /** Puts this capability first. It then wraps the client most closely, and so sees every attempt. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Client enrich(Client client) {
        Client delegate = withoutBalancer(client);
        ConstructedClients clients = propagator.constructedClients();
        Client balanced = FeignRedirects.decorate(client, delegate, FeignPropagation::uriOf, clients);
        Client withoutBalancer = FeignRedirects.decorate(delegate, delegate, FeignPropagation::uriOf, clients);
        return (request, options) -> {
            try (HttpCall call = propagator.start(
                    Caller.current(),
                    request.httpMethod().name(),
                    uriOf(request),
                    headersOf(request.headers()),
                    templateOf(request))) {
                return send(call, balanced, withoutBalancer, request, options);
            }
        };
    }

    private static Client withoutBalancer(Client client) {
        return LOAD_BALANCER_PRESENT ? LoadBalancers.delegateOf(client) : client;
    }

    /**
     * Runs each method of the client as a {@link SagaTask}. Feign's decoder can throw after a successful response, and
     * the saga must then learn that the application has not seen that success.
     */
    @Override
    public InvocationHandlerFactory enrich(InvocationHandlerFactory factory) {
        return (target, handlers) -> {
            Map<Method, MethodHandler> tasks = new LinkedHashMap<>(handlers);
            tasks.replaceAll((method, handler) -> asTask(Feign.configKey(target.type(), method), handler));
            return factory.create(target, tasks);
        };
    }

    private static MethodHandler asTask(String name, MethodHandler handler) {
        return arguments -> SagaTask.runBlocking(name, () -> handler.invoke(arguments));
    }

    /** Parses the URL, leniently if necessary, because some of Feign's clients accept characters that a URI forbids. */
    private static URI uriOf(Request request) {
        try {
            return URI.create(request.url());
        } catch (IllegalArgumentException e) {
            return UriComponentsBuilder.fromUriString(request.url(), UriComponentsBuilder.ParserType.WHAT_WG)
                    .build()
                    .toUri();
        }
    }

    private static @Nullable String templateOf(Request request) {
        RequestTemplate template = request.requestTemplate();
        return template == null || template.methodMetadata() == null
                ? null
                : template.methodMetadata().template().path();
    }

    private static boolean isOptional(Request request) {
        RequestTemplate template = request.requestTemplate();
        return template != null
                && template.methodMetadata() != null
                && template.methodMetadata().method() != null
                && template.methodMetadata().method().isAnnotationPresent(OptionalFeignCall.class);
    }

    /** Sends the request, and resends it for as long as the {@link OutgoingCall} asks for that. */
    private static Response send(
            HttpCall call, Client client, Client withoutBalancer, Request original, Request.Options options)
            throws IOException {
        while (true) {
            Response response = sendOnce(call, client, withoutBalancer, original, options);
            if (response != null) {
                return response;
            }
            LockSupport.parkNanos(call.pause().toNanos());
        }
    }

    /** Returns the response for the application, or null to send the request again. */
    private static @Nullable Response sendOnce(
            HttpCall call, Client client, Client withoutBalancer, Request original, Request.Options options)
            throws IOException {
        HttpHeaders headers = headersOf(original.headers());
        if (isOptional(original)) {
            OptionalCall.mark(headers);
        }
        call.beforeSend(headers, original.body());
        boolean rerouted = !call.uri().equals(call.originalUri());
        Request request = copy(original, rerouted ? call.uri().toString() : original.url(), headers);
        // A resent call can go to a particular instance, whose address a load balancer would take for a service name.
        Client sender = rerouted ? withoutBalancer : client;
        try {
            return receive(call, sender.execute(request, options));
        } catch (IOException | RuntimeException e) {
            if (call.onFailure(e) == ErrorHandling.PASS_ON) {
                throw e;
            }
            return null;
        }
    }

    /** Returns the response for the application, or null to send the request again. */
    private static @Nullable Response receive(HttpCall call, Response response) throws IOException {
        ResponseHandling handling = call.onResponse(response.status(), headersOf(response.headers()));

        Response.Body body = response.body();
        if (body != null && handling == ResponseHandling.READ_PROBLEM) {
            InputStream content = body.asInputStream();
            byte[] problem = content.readNBytes(ProblemDetails.MAX_BODY_BYTES);
            if (call.onProblem(problem, headersOf(response.request().headers())) == ErrorHandling.RESEND) {
                response.close();
                return null;
            }
            return withBody(response, ProblemDetails.wholeBody(problem, content));
        }
        Runnable onFailure = call.bodyFailureHandler();
        // A repeatable body is already in memory, and cannot break off.
        return body != null && !body.isRepeatable() && onFailure != null
                ? withBody(response, new ObservedBody(body.asInputStream(), onFailure))
                : response;
    }

    private static Response withBody(Response response, InputStream content) {
        InputStream closing = new FilterInputStream(content) {
            @Override
            public void close() {
                response.close();
            }
        };
        return response.toBuilder().body(closing, response.body().length()).build();
    }

    private static Request copy(Request original, String url, HttpHeaders headers) {
        Map<String, Collection<String>> sent = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.forEach(sent::put);
        return Request.create(
                original.httpMethod(), url, sent, original.body(), original.charset(), original.requestTemplate());
    }

    private static HttpHeaders headersOf(Map<String, Collection<String>> values) {
        HttpHeaders headers = new HttpHeaders();
        values.forEach((name, lines) -> headers.addAll(name, new ArrayList<>(lines)));
        return headers;
    }

    /** Loaded only if Spring Cloud LoadBalancer is present. */
    private static final class LoadBalancers {

        static Client delegateOf(Client client) {
            if (client instanceof FeignBlockingLoadBalancerClient balanced) {
                return balanced.getDelegate();
            }
            // Checked by name, because the class needs Spring Retry.
            return client.getClass().getSimpleName().equals("RetryableFeignBlockingLoadBalancerClient")
                    ? ((RetryableFeignBlockingLoadBalancerClient) client).getDelegate()
                    : client;
        }
    }
}
