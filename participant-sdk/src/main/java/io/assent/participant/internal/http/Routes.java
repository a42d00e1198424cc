package io.assent.participant.internal.http;

import jakarta.servlet.http.HttpServletRequest;
import java.util.Objects;

/** Names the route that handles an incoming request. */
final class Routes {

    /** Spelled out, because Spring MVC is optional. */
    private static final String PATTERN = "org.springframework.web.servlet.HandlerMapping.bestMatchingPattern";

    private Routes() {}

    /** Returns the method and the pattern of the handler, or that of the servlet if Spring MVC has chosen no handler. */
    static String of(HttpServletRequest request) {
        return request.getMethod() + " "
                + Objects.requireNonNullElseGet(
                        request.getAttribute(PATTERN),
                        () -> request.getHttpServletMapping().getPattern());
    }
}
