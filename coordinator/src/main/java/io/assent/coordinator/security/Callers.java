package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.Sha256;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells by its secret, its token or its certificate who calls. Safe for use by several threads. */
public final class Callers {

    /** Nobody needs a secret. */
    static final Callers ALL = new Callers(null, List.of(), null);

    private static final Logger LOG = LoggerFactory.getLogger(Callers.class);

    private final @Nullable BearerToken shared;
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
            @Nullable ClientSecrets secrets,
            @Nullable X500Principal certificate) {

        List<BearerToken> bearerTokens() {
            return secrets == null ? List.of() : secrets.current();
        }
    }

    private Callers(@Nullable BearerToken shared, List<Client> clients, @Nullable JwtCallers tokens) {
        this.shared = shared;
        this.clients = List.copyOf(clients);
        this.tokens = tokens;
    }

    /**
     * Those of the settings.
     *
     * @throws StartupRefusedException when a secret is too weak, unreadable or given twice, or a client is described wrongly
     */
    public static Callers of(SecurityProperties properties) {
        return of(properties, System::nanoTime);
    }

    static Callers of(SecurityProperties properties, LongSupplier nanos) {
        BearerToken shared = shared(properties);
        List<Client> clients = ClientReader.read(properties.clients(), nanos);
        List<BearerToken> seen = new ArrayList<>();
        if (shared != null) {
            seen.add(shared);
        }
        for (Client client : clients) {
            for (BearerToken token : client.bearerTokens()) {
                if (seen.stream().anyMatch(token::isSame)) {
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
        return new Callers(shared, clients, jwt == null ? null : JwtCallers.of(jwt));
    }

    private static @Nullable BearerToken shared(SecurityProperties properties) {
        String given = properties.secret();
        Path file = properties.secretFile();
        if (given == null && file == null) {
            return null;
        }
        if (given != null && file != null) {
            throw new StartupRefusedException(
                    "assent.security.secret and assent.security.secret-file are both set.", "Keep one of them.");
        }
        String text = file == null ? String.valueOf(given) : ClientSecrets.read(file, "assent.security.secret-file");
        return BearerToken.of(text.strip(), "The shared secret (assent.security.secret or -file)");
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
        String offered = BearerToken.textOf(authorization);
        if (offered == null) {
            return null;
        }
        Caller known = identifyBySecret(Sha256.of(offered));
        return known == null && tokens != null && JwtCallers.isToken(offered) ? tokens.identify(offered) : known;
    }

    private @Nullable Caller identifyBySecret(byte[] offered) {
        Caller found = shared != null && shared.isOffered(offered) ? Caller.SHARED : null;
        for (Client client : clients) {
            for (BearerToken token : client.bearerTokens()) {
                if (token.isOffered(offered)) {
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

    /** The value of an Authorization header with the shared secret, if there is one. */
    Optional<String> sharedAuthorization() {
        return Optional.ofNullable(shared).map(BearerToken::authorization);
    }

    /** The value of an Authorization header that other nodes take, if there is one. */
    Optional<String> nodeAuthorization() {
        return sharedAuthorization()
                .or(() -> clients.stream()
                        .filter(client -> client.caller().is(Role.NODE))
                        .flatMap(client -> client.bearerTokens().stream())
                        .findFirst()
                        .map(BearerToken::authorization));
    }
}
