package io.assent.participant.autoconfigure;

import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.endpoint.CoordinatorKeys;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.http.endpoint.PeerSecret;
import io.assent.participant.internal.xa.http.AcceptorClient;
import io.assent.transport.RotatingSecret;
import io.assent.transport.Tls;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;

/**
 * The secrets and the TLS configuration that the {@code assent.security} properties describe.
 *
 * @param secret the shared secret, or {@code null}
 * @param clientSecret the secret of this service alone, or {@code null}
 */
record ServiceSecurity(
        @Nullable RotatingSecret secret, @Nullable RotatingSecret clientSecret, boolean requireSignature, Tls tls) {

    static ServiceSecurity of(InitiatorProperties.Security properties, SslBundles bundles) {
        return new ServiceSecurity(
                read("assent.security.secret", properties.secret(), properties.secretFile()),
                read("assent.security.client-secret", properties.clientSecret(), properties.clientSecretFile()),
                properties.requireSignature(),
                Tls.of(ClientSecurity.SSL_BUNDLE, properties.sslBundle(), bundles));
    }

    /** A literal secret may contain any character, so it is not validated like the contents of a file. */
    private static @Nullable RotatingSecret read(String property, @Nullable String value, @Nullable Path file) {
        return value != null && file == null
                ? RotatingSecret.fixed(property, value)
                : RotatingSecret.of(property, value, file, System::nanoTime);
    }

    ClientSecurity forCoordinators() {
        return new ClientSecurity(clientSecret == null ? secret : clientSecret, tls);
    }

    @Nullable
    PeerSecret forPeers() {
        return secret == null ? null : new PeerSecret(secret, clientSecret == null);
    }

    /** Returns whether the participant's endpoint authenticates its callers. */
    boolean protectsEndpoint() {
        return secret != null || requireSignature;
    }

    /**
     * A client secret means that the coordinators distinguish between services. Any of those may have received the
     * shared secret, so it then no longer identifies a coordinator.
     */
    EndpointAccess endpointAccess(CoordinatorKeys keys, boolean peers) {
        boolean signatureRequired = requireSignature || (secret != null && clientSecret != null);
        return new EndpointAccess(secret, keys, signatureRequired, forPeers(), peers);
    }

    /** Returns which of the acceptors that a PREPARE names may receive this service's secret with its vote. */
    AcceptorClient.Recipients voteRecipients() {
        if (clientSecret != null) {
            return AcceptorClient.Recipients.COORDINATORS;
        }
        return secret == null ? AcceptorClient.Recipients.COORDINATORS_AND_THIS_MACHINE : AcceptorClient.Recipients.ALL;
    }
}
