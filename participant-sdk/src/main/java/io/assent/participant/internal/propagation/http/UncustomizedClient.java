package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.OutsideCallWarnings.Source;
import io.assent.participant.internal.propagation.Propagator;
import java.net.URI;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestInitializer;

/**
 * Marks and reports the calls of a client bean that lacks Spring Boot's customizers. Unlike an interceptor, an initializer changes
 * neither the client's request factory nor its buffering.
 *
 * @param propagator is obtained only in a transaction or a saga, because the client can be in use before it exists
 * @param loadBalanced whether the client calls services by name. These are no third parties, even if they are not listed
 */
record UncustomizedClient(Supplier<Propagator> propagator, Source source, boolean loadBalanced)
        implements ClientHttpRequestInitializer {

    @Override
    public void initialize(ClientHttpRequest request) {
        onCall(Caller.current(), request.getMethod(), request.getURI()).forEach(request.getHeaders()::set);
    }

    /** Returns the headers that make a participant reject the call. */
    Map<String, String> onCall(Caller caller, HttpMethod method, URI uri) {
        if (!(caller.hasContext() || caller.hasLostContext())
                || !(loadBalanced || propagator.get().takesPart(uri))) {
            return Map.of();
        }
        if (caller.hasContext() || caller.asyncMethod() != null) {
            propagator.get().warnings().report(source, uri);
        }
        return HttpPropagator.marksOf(caller, method);
    }
}
