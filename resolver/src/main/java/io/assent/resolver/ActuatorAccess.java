package io.assent.resolver;

import io.assent.participant.autoconfigure.InitiatorProperties;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.HandlerInterceptor;

/**
 * Requires one of the resolver's secrets, if it has any. Unlike a filter, an interceptor also applies to a separate
 * port of Actuator.
 */
record ActuatorAccess(List<RotatingSecret> secrets) implements HandlerInterceptor {

    static ActuatorAccess of(InitiatorProperties.Security security) {
        return new ActuatorAccess(Stream.concat(
                        read("assent.security.secret", security.secret(), security.secretFile()),
                        read("assent.security.client-secret", security.clientSecret(), security.clientSecretFile()))
                .toList());
    }

    private static Stream<RotatingSecret> read(String property, @Nullable String value, @Nullable Path file) {
        return Stream.ofNullable(RotatingSecret.of(property, value, file, System::nanoTime));
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
            throws IOException {
        BearerToken offered = BearerToken.fromHeader(request.getHeader(HttpHeaders.AUTHORIZATION));
        if (secrets.isEmpty() || (offered != null && secrets.stream().anyMatch(secret -> secret.accepts(offered)))) {
            return true;
        }
        response.setStatus(HttpServletResponse.SC_UNAUTHORIZED);
        response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
        response.setContentType(MediaType.TEXT_PLAIN_VALUE);
        response.getWriter()
                .println("Send \"Authorization: Bearer <secret>\" with this resolver's assent.security.secret or"
                        + " assent.security.client-secret.");
        return false;
    }
}
