package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.call.CallRequest;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Lets a request that is sent again to a particular instance skip Spring Cloud's load balancer, which
 * would take the instance's address for the name of a service.
 */
final class LoadBalancerBypass {

    private static final String INSTANCE = LoadBalancerBypass.class.getName();

    private LoadBalancerBypass() {}

    /** Recognizes an interceptor or a filter by its package, because Spring Cloud is optional. */
    private static boolean isLoadBalancer(Object interceptor) {
        return interceptor.getClass().getName().startsWith("org.springframework.cloud.client.loadbalancer.");
    }

    /** Returns whether a client's interceptors or filters include a load balancer without a bypass. */
    static boolean isNeededIn(List<?> chain) {
        return chain.stream().anyMatch(LoadBalancerBypass::isLoadBalancer);
    }

    /** Replaces each load balancer among a client's interceptors or filters. */
    static <T> void addTo(List<T> chain, UnaryOperator<T> withBypass) {
        chain.replaceAll(each -> isLoadBalancer(each) ? withBypass.apply(each) : each);
    }

    /** Records in a request's attributes that it goes to another host than the application has named. */
    static void markIfRedirected(HttpCall call, Map<String, Object> attributes) {
        if (!Objects.equals(call.uri().getRawAuthority(), call.originalUri().getRawAuthority())) {
            attributes.put(INSTANCE, CallRequest.originOf(call.uri()));
        }
    }

    static boolean isMarked(URI uri, Map<String, Object> attributes) {
        return attributes.get(INSTANCE) instanceof String instance && instance.equals(CallRequest.originOf(uri));
    }
}
