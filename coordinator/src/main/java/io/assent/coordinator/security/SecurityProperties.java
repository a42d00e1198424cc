package io.assent.coordinator.security;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;

/**
 * Configuration properties for authentication and authorization.
 *
 * @param secret Secret shared by coordinators, participants and clients, which send it as a bearer token. It grants all
 *     permissions and must have at least 32 characters. Use the environment (ASSENT_SECURITY_SECRET) or secret-file to
 *     keep it off the command line.
 * @param secretFile File that contains the shared secret and is reloaded when it changes. During a rotation it contains
 *     two values separated by whitespace: both are accepted, and the first is sent.
 * @param clients Services and people with their own credentials and permissions. Each has a name, a secret, secret-file
 *     or certificate, roles (INITIATOR, PARTICIPANT, OPERATOR, VIEWER, PAUSER, NODE) and, for a PARTICIPANT,
 *     participants. Must be the same on every node.
 * @param participantSecret Secret sent to participants that do not verify signatures, which configure it as their
 *     assent.security.secret. It grants no permissions on the coordinator. Defaults to the shared secret.
 * @param participantSecretFile File that contains the participant secret and is reloaded when it changes.
 * @param participantSecretHosts Hosts that receive the participant secret, in the syntax of
 *     assent.delivery.allowed-hosts. Other hosts receive only a signature.
 * @param participantHosts Hosts to which a participant ID is pinned, such as bank-a=*.bank-a.internal, in the syntax of
 *     assent.delivery.allowed-hosts. Other endpoints are rejected for that ID. Because environment variables lose case
 *     and punctuation, a pin also applies to IDs that differ only in those, unless they have their own pin.
 * @param jwt Authentication with JSON Web Tokens, in addition to the configured clients.
 * @param twoPerson Whether a second operator must confirm the manual resolution of a branch within ten minutes.
 * @param open Whether a node without a secret serves remote callers: on any address, and with any Host, Origin and
 *     Authorization header.
 */
@ConfigurationProperties("assent.security")
public record SecurityProperties(
        @Nullable String secret,
        @Nullable Path secretFile,
        @DefaultValue List<Client> clients,
        @Nullable String participantSecret,
        @Nullable Path participantSecretFile,
        @DefaultValue List<String> participantSecretHosts,
        @DefaultValue Map<String, List<String>> participantHosts,
        @Nullable Jwt jwt,
        @DefaultValue("false") boolean twoPerson,
        @DefaultValue("false") boolean open) {

    public SecurityProperties {
        clients = List.copyOf(clients);
        participantSecretHosts = List.copyOf(participantSecretHosts);
        participantHosts = Map.copyOf(participantHosts);
    }

    /**
     * A service or person that may call the coordinator.
     *
     * @param name Name of the client. Appears in logs and error responses, and as the operator of a resolved branch.
     * @param secret Secret of the client. During a rotation, two secrets separated by a space or comma.
     * @param secretFile File that contains the client's secret and is reloaded when it changes.
     * @param certificate Subject of the client's TLS certificate, such as CN=bank-a,O=Bank, as an alternative to a
     *     secret. The server must request client certificates (server.ssl.client-auth=want) and trust their issuer.
     * @param roles Roles granted to the client.
     * @param participants IDs of the participants for which the client may act.
     */
    public record Client(
            @Nullable String name,
            @Nullable String secret,
            @Nullable Path secretFile,
            @Nullable String certificate,
            @DefaultValue List<Role> roles,
            @DefaultValue List<String> participants) {

        public Client {
            roles = List.copyOf(roles);
            participants = List.copyOf(participants);
        }

        /** Returns a description that omits the secret. */
        @Override
        public String toString() {
            return "Client[name=" + name + ", secret=hidden, secretFile=" + secretFile + ", certificate=" + certificate
                    + ", roles=" + roles + ", participants=" + participants + "]";
        }
    }

    /**
     * Authentication with bearer tokens from an identity provider.
     *
     * @param issuerUri URI of the token issuer. Its keys are located by OpenID Connect discovery unless jwk-set-uri is
     *     set.
     * @param jwkSetUri URI of the issuer's JSON Web Key Set.
     * @param audience Value that a token's aud claim must contain. Tokens for other applications are rejected.
     * @param nameClaim Claim that contains the name of the service or person.
     * @param roles Mapping from values of the roles claim to roles, such as assent-admins=OPERATOR. By default, the
     *     values must be the names of roles other than NODE.
     * @param rolesClaim Claim that contains the roles, as a list or a space-separated string. Use dots for a nested
     *     claim, such as realm_access.roles.
     * @param participantsClaim Claim that contains the IDs of the participants for which a PARTICIPANT may act.
     * @param keyRefresh How long the issuer's keys are cached before they are fetched again. Must be at least 1s.
     * @param outageTolerance How long cached keys remain in use while the issuer is unavailable.
     * @param sslBundle Name of the SSL bundle for connections to the issuer. Defaults to the certificate authorities
     *     that the JDK trusts.
     */
    public record Jwt(
            @Nullable String issuerUri,
            @Nullable String jwkSetUri,
            @Nullable String audience,
            @DefaultValue("sub") String nameClaim,
            @DefaultValue("roles") String rolesClaim,
            @DefaultValue Map<String, Role> roles,
            @DefaultValue("participants") String participantsClaim,
            @DefaultValue("5m") Duration keyRefresh,
            @DefaultValue("24h") Duration outageTolerance,
            @Nullable String sslBundle) {

        public Jwt {
            roles = Map.copyOf(roles);
            Assert.isTrue(keyRefresh.toSeconds() >= 1, "assent.security.jwt.key-refresh must be at least 1s");
            Assert.isTrue(!outageTolerance.isNegative(), "assent.security.jwt.outage-tolerance must not be negative");
        }
    }

    /** Returns a description that omits all secrets. */
    @Override
    public String toString() {
        return "SecurityProperties[secret=hidden, secretFile=" + secretFile + ", clients=" + clients
                + ", participantSecret=hidden, jwt=" + jwt + ", twoPerson=" + twoPerson + ", open=" + open + "]";
    }
}
