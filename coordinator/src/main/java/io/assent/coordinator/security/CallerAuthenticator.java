package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundles;

/** Authenticates callers by secret, JSON Web Token or client certificate. Thread-safe. */
public final class CallerAuthenticator {

    private static final Logger LOG = LoggerFactory.getLogger(CallerAuthenticator.class);

    private final @Nullable RotatingSecret shared;
    private final List<Client> clients;
    private final @Nullable JwtAuthenticator jwtCallers;

    /**
     * A client configured in {@code assent.security.clients}.
     *
     * @param secrets the client's secret, or {@code null} if it authenticates only by certificate
     * @param certificate the subject of the client's certificate, or {@code null}
     */
    record Client(
            Caller caller,
            @Nullable RotatingSecret secrets,
            @Nullable X500Principal certificate) {

        List<BearerToken> bearerTokens() {
            return secrets == null ? List.of() : secrets.values();
        }
    }

    private CallerAuthenticator(
            @Nullable RotatingSecret shared, List<Client> clients, @Nullable JwtAuthenticator jwtCallers) {
        this.shared = shared;
        this.clients = List.copyOf(clients);
        this.jwtCallers = jwtCallers;
    }

    /**
     * Creates an instance from the configuration.
     *
     * @throws io.assent.transport.SecurityPropertyException if a secret is too weak or unreadable
     * @throws StartupRefusedException if a secret is used twice, if a client or the token configuration is not valid,
     *     or if two-person resolution is enabled although callers are not identified individually
     */
    public static CallerAuthenticator of(SecurityProperties properties, SslBundles bundles) {
        return of(properties, bundles, System::nanoTime, IssuerKeys.TIMEOUT);
    }

    static CallerAuthenticator of(
            SecurityProperties properties, SslBundles bundles, LongSupplier nanos, Duration issuerTimeout) {
        RotatingSecret shared =
                RotatingSecret.of("assent.security.secret", properties.secret(), properties.secretFile(), nanos);
        List<Client> clients = ClientReader.read(properties.clients(), nanos);
        List<BearerToken> seen = new ArrayList<>();
        if (shared != null) {
            seen.addAll(shared.values());
        }
        for (Client client : clients) {
            for (BearerToken token : client.bearerTokens()) {
                if (seen.stream().anyMatch(token::matches)) {
                    throw new StartupRefusedException(
                            "The client \"" + client.caller().name()
                                    + "\" in assent.security.clients has the same secret as another client or as"
                                    + " assent.security.secret.",
                            "Give each client a unique secret, because the secret identifies the client.");
                }
                seen.add(token);
            }
        }
        SecurityProperties.Jwt jwt = properties.jwt();
        if (properties.twoPerson() && (shared != null || (clients.isEmpty() && jwt == null))) {
            throw new StartupRefusedException(
                    "assent.security.two-person is true, but callers are not identified individually, so one person"
                            + " could use two names.",
                    "Identify the operators with assent.security.clients or assent.security.jwt, and remove"
                            + " assent.security.secret.");
        }
        return new CallerAuthenticator(
                shared, clients, jwt == null ? null : JwtAuthenticator.of(jwt, bundles, issuerTimeout));
    }

    /** Returns whether callers must authenticate. */
    boolean requiresAuthentication() {
        return shared != null || !clients.isEmpty() || jwtCallers != null;
    }

    /**
     * Authenticates a caller by its bearer token. The comparison does not stop at the first matching secret, so that
     * response times reveal nothing about individual secrets.
     *
     * @param authorization the value of the {@code Authorization} header, or {@code null} if it is absent
     * @return the caller, or {@code null} if the secret is missing, unknown or ambiguous
     * @throws AccessRejectedException if the header contains a JSON Web Token that is not valid
     */
    @Nullable
    Caller identify(@Nullable String authorization) {
        if (!requiresAuthentication()) {
            return Caller.UNRESTRICTED;
        }
        BearerToken presented = BearerToken.fromHeader(authorization);
        if (presented == null) {
            return null;
        }
        Caller bySecret = identifyBySecret(presented);
        return bySecret == null && jwtCallers != null && JwtAuthenticator.isToken(presented.text())
                ? jwtCallers.identify(presented.text())
                : bySecret;
    }

    private @Nullable Caller identifyBySecret(BearerToken presented) {
        Caller match = shared != null && shared.accepts(presented) ? Caller.SHARED : null;
        for (Client client : clients) {
            for (BearerToken token : client.bearerTokens()) {
                if (token.matches(presented)) {
                    // Secrets are unique at startup, but a reloaded file can introduce a duplicate.
                    if (match != null && !match.equals(client.caller())) {
                        LOG.warn(
                                "Rejected a secret that two clients share: {}, {}",
                                match.description(),
                                client.caller().description());
                        return null;
                    }
                    match = client.caller();
                }
            }
        }
        return match;
    }

    /** Returns the client with the subject of a certificate that TLS has already verified, or {@code null}. */
    @Nullable
    Caller identifyByCertificate(X509Certificate certificate) {
        X500Principal subject = certificate.getSubjectX500Principal();
        return clients.stream()
                .filter(client -> subject.equals(client.certificate()))
                .findFirst()
                .map(Client::caller)
                .orElse(null);
    }

    /** Returns the configured client with the name given in a forwarded request, or {@code null} if there is none. */
    @Nullable
    Caller findByName(String name) {
        return clients.stream()
                .map(Client::caller)
                .filter(caller -> name.equals(caller.name()))
                .findFirst()
                .orElse(null);
    }

    @Nullable
    RotatingSecret sharedSecret() {
        return shared;
    }

    /**
     * Returns the {@code Authorization} header value for requests to other nodes: the shared secret, or else the secret
     * of the first {@code NODE} client that has one.
     */
    Optional<String> nodeAuthorization() {
        return nodeSecrets().findFirst().map(BearerToken::authorization);
    }

    /** Returns the values of the shared secret, and then those of the {@code NODE} clients. */
    Stream<BearerToken> nodeSecrets() {
        return Stream.concat(
                Stream.ofNullable(shared).flatMap(secret -> secret.values().stream()),
                clients.stream()
                        .filter(client -> client.caller().is(Role.NODE))
                        .flatMap(client -> client.bearerTokens().stream()));
    }
}
