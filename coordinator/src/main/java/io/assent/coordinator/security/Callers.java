package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import java.security.cert.X509Certificate;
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

/** Tells by its secret, its token or its certificate who calls. Safe for use by several threads. */
public final class Callers {

    /** Nobody needs a secret. */
    static final Callers ALL = new Callers(null, List.of(), null);

    private static final Logger LOG = LoggerFactory.getLogger(Callers.class);

    private final @Nullable RotatingSecret shared;
    private final List<Client> clients;
    private final @Nullable JwtCallers tokens;

    /**
     * Somebody of the settings.
     *
     * @param secrets its own; null when its certificate is enough
     * @param certificate subject of its certificate, or null
     */
    record Client(
            Caller caller,
            @Nullable RotatingSecret secrets,
            @Nullable X500Principal certificate) {

        List<BearerToken> bearerTokens() {
            return secrets == null ? List.of() : secrets.values();
        }
    }

    private Callers(@Nullable RotatingSecret shared, List<Client> clients, @Nullable JwtCallers tokens) {
        this.shared = shared;
        this.clients = List.copyOf(clients);
        this.tokens = tokens;
    }

    /**
     * Those of the settings.
     *
     * @throws StartupRefusedException when a secret is too weak, unreadable or given twice, or a client is described wrongly
     */
    public static Callers of(SecurityProperties properties, SslBundles bundles) {
        return of(properties, bundles, System::nanoTime);
    }

    static Callers of(SecurityProperties properties, SslBundles bundles, LongSupplier nanos) {
        RotatingSecret shared =
                Secrets.read("assent.security.secret", properties.secret(), properties.secretFile(), nanos);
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
                                    + "\" of assent.security.clients has a secret that is"
                                    + " also that of another client, or assent.security.secret.",
                            "Give each client a secret of its own: it is all that tells them apart.");
                }
                seen.add(token);
            }
        }
        SecurityProperties.Jwt jwt = properties.jwt();
        if (properties.twoPerson() && (shared != null || clients.isEmpty() && jwt == null)) {
            throw new StartupRefusedException(
                    "assent.security.two-person is true, and one person could give two names: callers are not told apart.",
                    "Name the operators in assent.security.clients or by assent.security.jwt, and set no"
                            + " assent.security.secret.");
        }
        return new Callers(shared, clients, jwt == null ? null : JwtCallers.of(jwt, bundles));
    }

    /** Whether whoever calls needs a secret. */
    boolean needSecret() {
        return shared != null || !clients.isEmpty() || tokens != null;
    }

    /**
     * Who calls, or null when the secret is missing or wrong. All secrets are compared, so that the time does not tell
     * which one was nearly right.
     *
     * @param authorization the header's value, or null when it is missing
     * @throws AccessRefusedException when it has a token that is not good
     */
    @Nullable
    Caller identify(@Nullable String authorization) {
        if (!needSecret()) {
            return Caller.ANYBODY;
        }
        BearerToken offered = BearerToken.fromHeader(authorization);
        if (offered == null) {
            return null;
        }
        Caller known = identifyBySecret(offered);
        return known == null && tokens != null && JwtCallers.isToken(offered.text())
                ? tokens.identify(offered.text())
                : known;
    }

    private @Nullable Caller identifyBySecret(BearerToken offered) {
        Caller found = shared != null && shared.accepts(offered) ? Caller.SHARED : null;
        for (Client client : clients) {
            for (BearerToken token : client.bearerTokens()) {
                if (token.matches(offered)) {
                    // Files may have become alike since the start.
                    if (found != null && !found.equals(client.caller())) {
                        LOG.warn(
                                "Two clients have the same secret, which is refused: {}, {}",
                                found.description(),
                                client.caller().description());
                        return null;
                    }
                    found = client.caller();
                }
            }
        }
        return found;
    }

    /** The client with this certificate, which the connection has checked; null when there is none. */
    @Nullable
    Caller withCertificate(X509Certificate certificate) {
        X500Principal subject = certificate.getSubjectX500Principal();
        return clients.stream()
                .filter(client -> subject.equals(client.certificate()))
                .findFirst()
                .map(Client::caller)
                .orElse(null);
    }

    /** The client of this name, for whom another node asks; null when there is none. */
    @Nullable
    Caller named(String name) {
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

    /** Returns whether the token is the shared secret or a client's secret. */
    boolean accepts(BearerToken token) {
        return shared != null && shared.accepts(token)
                || clients.stream()
                        .flatMap(client -> client.bearerTokens().stream())
                        .anyMatch(token::matches);
    }

    /** Returns whether a caller with limited permissions can make this node send a request to an endpoint. */
    boolean limitedCallersNameEndpoints() {
        Stream<Role> ofClients = clients.stream().flatMap(client -> client.caller().roles().stream());
        return Stream.concat(ofClients, tokens == null ? Stream.empty() : tokens.possibleRoles().stream())
                .anyMatch(role -> role != Role.OPERATOR && role != Role.VIEWER);
    }

    /** The value of an Authorization header that other nodes take, if there is one. */
    Optional<String> nodeAuthorization() {
        return Optional.ofNullable(shared)
                .map(secret -> secret.primary().authorization())
                .or(() -> clients.stream()
                        .filter(client -> client.caller().is(Role.NODE))
                        .flatMap(client -> client.bearerTokens().stream())
                        .findFirst()
                        .map(BearerToken::authorization));
    }
}
