package io.assent.participant.internal.http;

import io.assent.transport.RotatingSecret;
import io.assent.transport.Tls;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * The secret and the TLS configuration for this service's requests to coordinators.
 *
 * @param secret the secret to send as a bearer token, or {@code null} if the coordinators require none
 */
public record ClientSecurity(@Nullable RotatingSecret secret, Tls tls) {

    public static final String SSL_BUNDLE = "assent.security.ssl-bundle";

    /** Returns the settings for a secret that never changes, with the JVM's default TLS configuration. */
    public static ClientSecurity of(@Nullable String secret) {
        return new ClientSecurity(
                secret == null || secret.isBlank() ? null : RotatingSecret.fixed("The secret", secret),
                Tls.jvmDefault(SSL_BUNDLE));
    }

    /** Returns the headers that authenticate a request now. */
    public Map<String, String> headers() {
        return secret == null
                ? Map.of()
                : Map.of(HttpHeaders.AUTHORIZATION, secret.primary().authorization());
    }
}
