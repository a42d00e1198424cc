package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The secret for participants that do not verify signatures. Unlike a signature, a secret is valid wherever it is
 * presented, so only the hosts that are declared for it receive it.
 */
record ParticipantSecret(RotatingSecret secret, AllowedEndpoints hosts, Network network) {

    private static final String PROPERTY = "assent.security.participant-secret";
    private static final String HOSTS = PROPERTY + "-hosts";

    /**
     * Returns the participant secret, which defaults to the shared secret, or {@code null} if no host receives one.
     *
     * @throws StartupRefusedException if a participant secret has no hosts
     */
    static @Nullable ParticipantSecret of(SecurityProperties properties, CallerAuthenticator callers, Network network) {
        RotatingSecret dedicated = RotatingSecret.of(
                PROPERTY, properties.participantSecret(), properties.participantSecretFile(), System::nanoTime);
        List<String> hosts = properties.participantSecretHosts();
        if (dedicated != null && hosts.isEmpty()) {
            throw new StartupRefusedException(
                    PROPERTY + " is set, but no host is declared to receive it.",
                    "List the participants that do not verify signatures in " + HOSTS
                            + ". If there are none, remove the secret.");
        }
        RotatingSecret secret = dedicated == null ? callers.sharedSecret() : dedicated;
        return secret == null || hosts.isEmpty()
                ? null
                : new ParticipantSecret(secret, AllowedEndpoints.of(HOSTS, hosts), network);
    }

    /** Returns the token to send to the endpoint, or {@code null} if it must not receive one. */
    @Nullable
    BearerToken tokenFor(String endpoint) {
        return hosts.findRejection(endpoint).isEmpty() && network.protects(URI.create(endpoint))
                ? secret.primary()
                : null;
    }
}
