package io.assent.coordinator.security;

import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.server.PathContainer;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.util.ServletRequestPathUtils;

/**
 * Authenticates each request and authorizes it against {@link AccessRules}.
 *
 * <p>Some routes need no credentials: the health probes, because orchestrators call them without any, the public keys,
 * the API description, and the static files of the console, which prompts for a secret itself.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 10)
final class AccessFilter extends OncePerRequestFilter {

    /** The request attribute in which the container stores the verified client certificate chain. */
    private static final String CERTIFICATES = "jakarta.servlet.request.X509Certificate";

    private final CallerAuthenticator callers;
    private final @Nullable LocalHosts localHosts;
    private final HandlerExceptionResolver exceptionResolver;
    private final boolean anonymousLra;

    AccessFilter(
            CallerAuthenticator callers,
            SecurityProperties properties,
            LraProperties lra,
            LocalHosts localHosts,
            @Qualifier("handlerExceptionResolver") HandlerExceptionResolver exceptionResolver) {
        this.callers = callers;
        this.localHosts = callers.requiresAuthentication() || properties.open() ? null : localHosts;
        this.exceptionResolver = exceptionResolver;
        this.anonymousLra = lra.anonymous();
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        Caller caller = admit(request, response);
        if (caller == null) {
            return;
        }
        HttpServletRequest effectiveRequest = request;
        if (caller.name() != null) {
            response.setHeader(Headers.CALLER, caller.name());
            effectiveRequest =
                    isAuthenticatedByCertificate(request) ? withNodeCredentials(request, caller.name()) : request;
        }
        chain.doFilter(effectiveRequest, response);
    }

    /** Returns the caller if it may send the request. Otherwise writes the rejection, and returns {@code null}. */
    @Nullable
    Caller admit(HttpServletRequest request, HttpServletResponse response) {
        try {
            Caller caller = authorize(request);
            caller.attachTo(request);
            return caller;
        } catch (RuntimeException rejection) {
            if (rejection instanceof AccessRejectedException e && e.type() == ProblemType.UNAUTHENTICATED) {
                response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
            }
            exceptionResolver.resolveException(request, response, null, rejection);
            return null;
        }
    }

    private static boolean isAuthenticatedByCertificate(HttpServletRequest request) {
        return request.getHeader(HttpHeaders.AUTHORIZATION) == null;
    }

    /**
     * Wraps a request that was authenticated by certificate so that it can be forwarded. The next node does not see the
     * certificate, so the wrapper supplies this node's credential and the name of the client.
     */
    private HttpServletRequest withNodeCredentials(HttpServletRequest request, String name) {
        return callers.nodeAuthorization()
                .<HttpServletRequest>map(authorization -> new HttpServletRequestWrapper(request) {
                    @Override
                    public @Nullable String getHeader(String field) {
                        return HttpHeaders.AUTHORIZATION.equalsIgnoreCase(field)
                                ? authorization
                                : Headers.CALLER.equalsIgnoreCase(field) ? name : super.getHeader(field);
                    }
                })
                .orElse(request);
    }

    private @Nullable Caller identify(HttpServletRequest request) {
        String authorization = request.getHeader(HttpHeaders.AUTHORIZATION);
        if (authorization == null
                && callers.requiresAuthentication()
                && request.getAttribute(CERTIFICATES) instanceof X509Certificate[] chain
                && chain.length > 0) {
            return callers.identifyByCertificate(chain[0]);
        }
        Caller caller = callers.identify(authorization);
        String name = request.getHeader(Headers.CALLER);
        if (name == null || caller == null || request.getHeader(Headers.FORWARDED) == null || !caller.is(Role.NODE)) {
            return caller;
        }
        Caller forwardedCaller = callers.findByName(name);
        // A caller with all permissions keeps them if it names a client that is unknown on this node.
        return forwardedCaller == null && caller.hasAllPermissions() ? caller : forwardedCaller;
    }

    private Caller authorize(HttpServletRequest request) {
        if (localHosts != null) {
            localHosts.require(request);
        }
        Caller caller = identify(request);
        if (caller != null && caller.hasAllPermissions()) {
            return caller; // The common case, which needs no path parsing.
        }
        PathContainer path = ServletRequestPathUtils.parse(request).pathWithinApplication();
        if (caller == null && anonymousLra && AccessRules.isOfLraClients(request.getMethod(), path)) {
            return Caller.ANONYMOUS;
        }
        if (caller == null && !AccessRules.isPublic(request.getMethod(), path)) {
            throw AccessRejectedException.unauthenticated(
                    "This coordinator requires authentication. Send \"Authorization: Bearer <secret>\" with the"
                            + " coordinators' assent.security.secret or the secret of a client in"
                            + " assent.security.clients.");
        }
        if (caller == null) {
            return Caller.ANONYMOUS;
        }
        AccessRules.require(caller, request.getMethod(), path);
        return caller;
    }
}
