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
 * The credentials in the {@code assent.security} properties. The auto-configurations ask this class which of them to
 * send to coordinators and peers, and which to require at the participant's endpoint.
 *
 * <p>A cluster has one of three setups:
 *
 * <ul>
 *   <li>No secret. The service sends none, and requires a coordinator's signature unless it is declared open.
 *   <li>One secret for everyone. The service sends it, and accepts it in place of a coordinator's signature.
 *   <li>A client secret for each service. The service sends its own to the coordinators. A shared secret then only
 *       authenticates peers, which are the other participants of a transaction.
 * </ul>
 *
 * @param sharedSecret the value of {@code assent.security.secret}, or {@code null}
 * @param clientSecret the secret of this service alone, or {@code null}
 * @param requireSignature whether only a signature identifies a coordinator
 * @param declared whether the service has a secret, or has asked for signatures
 */
record ServiceSecurity(
        @Nullable RotatingSecret sharedSecret,
        @Nullable RotatingSecret clientSecret,
        boolean requireSignature,
        boolean declared,
        Tls tls) {

    static ServiceSecurity of(InitiatorProperties.Security properties, SslBundles bundles) {
        RotatingSecret shared = read("assent.security.secret", properties.secret(), properties.secretFile());
        RotatingSecret own =
                read("assent.security.client-secret", properties.clientSecret(), properties.clientSecretFile());
        // With client secrets, a service lacks the rights of a coordinator, although it may hold the shared secret. If
        // that secret still identified a coordinator, any such service could commit or roll back the branches here.
        boolean onlySignatures = shared == null ? !properties.open() : own != null;
        return new ServiceSecurity(
                shared,
                own,
                properties.requireSignature() || onlySignatures,
                properties.requireSignature() || shared != null || own != null,
                Tls.of(ClientSecurity.SSL_BUNDLE, properties.sslBundle(), bundles));
    }

    /** Returns the secret that is set directly or in a file, or null if neither is set. */
    private static @Nullable RotatingSecret read(String property, @Nullable String value, @Nullable Path file) {
        if (value != null && file == null) {
            // A secret in a file may use only certain characters. A direct value need only be valid in a header.
            return RotatingSecret.fixed(property, value);
        }
        return RotatingSecret.of(property, value, file, System::nanoTime);
    }

    /** Returns the credentials for requests to the coordinators. */
    ClientSecurity forCoordinators() {
        return new ClientSecurity(clientSecret == null ? sharedSecret : clientSecret, tls);
    }

    /** Returns the secret with which peers authenticate each other, or null if there is no shared secret. */
    @Nullable
    PeerSecret forPeers() {
        return sharedSecret == null ? null : new PeerSecret(sharedSecret);
    }

    /**
     * Returns the authentication of the participant's endpoint.
     *
     * @param keys verifies the signatures of coordinators
     * @param acceptsPeers whether peers may ask for the outcome of a transaction
     */
    EndpointAccess endpointAccess(CoordinatorKeys keys, boolean acceptsPeers) {
        return new EndpointAccess(sharedSecret, keys, requireSignature, forPeers(), acceptsPeers, declared);
    }

    /**
     * Returns the URLs to which a Paxos Commit vote may be sent. A PREPARE names those URLs, and the vote carries this
     * service's secret, so a forged PREPARE could otherwise obtain that secret.
     */
    AcceptorClient.Recipients voteRecipients() {
        if (clientSecret != null) {
            return AcceptorClient.Recipients.COORDINATORS;
        }
        if (sharedSecret != null) {
            return AcceptorClient.Recipients.ALL; // The endpoint has authenticated the sender of the PREPARE.
        }
        return AcceptorClient.Recipients.COORDINATORS_AND_THIS_MACHINE;
    }
}
