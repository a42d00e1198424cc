package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.redirect.ConstructedClients;
import io.assent.participant.internal.propagation.redirect.RedirectPolicy;
import java.net.URI;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;

/** The part of the {@link Propagator} that the adapters of all HTTP clients share. This class is thread-safe. */
public final class HttpPropagator {

    private final Propagator propagator;
    private final ConstructedClients constructedClients;

    /**
     * Creates an instance.
     *
     * @param allowsUncheckedRedirects whether a client may take part although the SDK cannot check its redirects
     */
    public HttpPropagator(Propagator propagator, boolean allowsUncheckedRedirects) {
        this.propagator = propagator;
        this.constructedClients =
                new ConstructedClients(new RedirectPolicy(propagator::mayReceiveContext, allowsUncheckedRedirects));
    }

    /** Returns the headers that mark a request as sent without its caller's transaction and saga. */
    static Map<String, String> marksOf(Caller caller, HttpMethod method) {
        return Propagator.marksOf(caller, !SafeMethods.contains(method.name()));
    }

    /**
     * Starts a call, which the adapter must close.
     *
     * @param template the URI template, or null
     */
    HttpCall start(Caller caller, String method, URI uri, HttpHeaders headers, @Nullable String template) {
        CallRequest request = new CallRequest(
                method, uri, !SafeMethods.contains(method), target -> CallPath.of(method, target, template));
        return new HttpCall(propagator.start(caller, request, headers::getOrEmpty));
    }

    boolean carriesContext(Caller caller, URI uri) {
        return propagator.carriesContext(caller, uri);
    }

    boolean mayReceiveContext(URI uri) {
        return propagator.mayReceiveContext(uri);
    }

    ConstructedClients constructedClients() {
        return constructedClients;
    }
}
