package io.assent.participant.internal.http.propagation;

import feign.Capability;
import feign.Client;
import feign.Request;
import feign.RequestTemplate;
import feign.Response;
import io.assent.participant.TransactionContext;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.openfeign.loadbalancer.FeignBlockingLoadBalancerClient;
import org.springframework.cloud.openfeign.loadbalancer.RetryableFeignBlockingLoadBalancerClient;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.util.ClassUtils;

/** Propagates the current transaction in calls of an OpenFeign client, and keeps them from following redirects. */
public final class FeignPropagation implements Capability, Ordered {

    private static final boolean LOAD_BALANCER = ClassUtils.isPresent(
                    "org.springframework.cloud.client.loadbalancer.LoadBalancerClient",
                    FeignPropagation.class.getClassLoader())
            && ClassUtils.isPresent(
                    "org.springframework.cloud.openfeign.FeignClient", FeignPropagation.class.getClassLoader());

    private final Propagator propagator;

    /** Creates the capability. */
    public FeignPropagation(Propagator propagator) {
        this.propagator = propagator;
    }

    /** The first capability wraps the client most closely, and so sees every attempt. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public Client enrich(Client client) {
        Client direct = LOAD_BALANCER ? LoadBalancers.delegateOf(client) : client;
        return (request, options) -> {
            TransactionContext context = TransactionContext.current();
            if (context == null) {
                return client.execute(propagator.isUnpropagated() ? markUnpropagated(request) : request, options);
            }
            Request.Options withoutRedirects = new Request.Options(
                    options.connectTimeout(),
                    options.connectTimeoutUnit(),
                    options.readTimeout(),
                    options.readTimeoutUnit(),
                    false);
            try (OutgoingCall call = propagator.start(
                    context, request.httpMethod().name(), URI.create(request.url()), templateOf(request))) {
                return send(call, client, direct, request, withoutRedirects);
            }
        };
    }

    private static @Nullable String templateOf(Request request) {
        RequestTemplate template = request.requestTemplate();
        return template == null || template.methodMetadata() == null
                ? null
                : template.methodMetadata().template().path();
    }

    /** Sends the call. A redirected one names its instance, and therefore bypasses the load balancer. */
    private static Response send(
            OutgoingCall call, Client client, Client direct, Request original, Request.Options options)
            throws IOException {
        HttpHeaders headers = headersOf(original.headers());
        call.beforeSend(headers);
        Request request = copy(original, call.uri().toString(), headers);
        Response response;
        try {
            response = (call.isRedirected() ? direct : client).execute(request, options);
        } catch (IOException | RuntimeException e) {
            if (call.failsOver(e)) {
                return send(call, client, direct, original, options);
            }
            call.onFailure(e);
            throw e;
        }
        if (!call.onResponse(response.status(), headersOf(response.headers())) || response.body() == null) {
            return response;
        }
        byte[] problem;
        try (response) {
            problem = response.body().asInputStream().readNBytes(ConflictResponse.MAX_BODY_BYTES);
        }
        if (!call.onConflict(problem)) {
            return response.toBuilder().body(problem).build();
        }
        LockSupport.parkNanos(call.pause().toNanos());
        return send(call, client, direct, original, options);
    }

    private static Request markUnpropagated(Request request) {
        HttpHeaders headers = headersOf(request.headers());
        headers.set(Headers.UNPROPAGATED, "?1");
        return copy(request, request.url(), headers);
    }

    private static Request copy(Request original, String url, HttpHeaders headers) {
        Map<String, Collection<String>> sent = new LinkedHashMap<>();
        headers.forEach(sent::put);
        return Request.create(
                original.httpMethod(), url, sent, original.body(), original.charset(), original.requestTemplate());
    }

    private static HttpHeaders headersOf(Map<String, Collection<String>> values) {
        HttpHeaders headers = new HttpHeaders();
        values.forEach((name, lines) -> headers.addAll(name, List.copyOf(lines)));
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
