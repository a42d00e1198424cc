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
 * Who may call this node.
 *
 * @param secret Shared secret of coordinators, participants and clients, at least 32 characters; they send it as
 *     Authorization: Bearer, and whoever has it may do everything. Take it from the environment (ASSENT_SECURITY_SECRET) or
 *     use secret-file, so that it is not seen on a command line.
 * @param secretFile File that holds the shared secret, which is reloaded when it changes. During a rotation it holds
 *     two values separated by white space: both are accepted, and the first is sent.
 * @param clients Services and people with a secret and rights of their own, each with name, secret or secret-file, roles
 *     (INITIATOR, PARTICIPANT, OPERATOR, VIEWER, NODE) and, for a PARTICIPANT, participants. The same on every node.
 * @param participantSecret Secret sent to participants that do not verify signatures, which have it as their
 *     assent.security.secret. It grants no permissions on the coordinator. Default: the shared secret.
 * @param participantSecretFile File that holds the participant secret, which is reloaded when it changes.
 * @param participantSecretHosts Hosts that receive the participant secret, in the syntax of
 *     assent.delivery.allowed-hosts. Default: all allowed hosts, or none if the secret also opens the coordinator and
 *     callers with limited roles can name endpoints.
 * @param participantHosts Hosts to which a participant ID is pinned, such as bank-a=*.bank-a.internal, in the syntax of
 *     assent.delivery.allowed-hosts. Other endpoints are rejected for that ID.
 * @param jwt Whose JSON Web Tokens tell who calls, besides the clients.
 * @param twoPerson Whether a second operator must confirm what one says of a branch by hand, within ten minutes.
 * @param open Whether a node without a secret serves callers other than its own machine: on any address, and
 *     with any Host and Origin header.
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
     * A service or a person.
     *
     * @param name Name in logs and refusals, and of the operator who resolves a branch.
     * @param secret Its secret; two of them, with a blank or a comma between, while one replaces the other.
     * @param secretFile File with the same, read again when it changes.
     * @param certificate Subject of its TLS certificate, such as CN=bank-a,O=Bank: it needs no secret then. The server must
     *     ask for certificates (server.ssl.client-auth=want), and trust the authority that gives them.
     * @param roles What it is there for.
     * @param participants Ids of the participants for which it may speak.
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

        /** Never shows the secret. */
        @Override
        public String toString() {
            return "Client[name=" + name + ", secret=hidden, secretFile=" + secretFile + ", certificate=" + certificate
                    + ", roles=" + roles + ", participants=" + participants + "]";
        }
    }

    /**
     * Tokens of an identity provider, sent as Authorization: Bearer.
     *
     * @param issuerUri The issuer. Its keys are found by OpenID Connect, unless jwk-set-uri names them.
     * @param jwkSetUri Where its keys are.
     * @param audience What a token must name in aud: tokens for other programs are refused.
     * @param nameClaim Claim with the name of the service or the person.
     * @param roles Role for each value of roles-claim, such as assent-admins=OPERATOR. Default: the values are names of roles.
     * @param rolesClaim Claim with its roles, a list or words with blanks between; a path has dots, as realm_access.roles.
     * @param participantsClaim Claim with the ids of the participants for which a PARTICIPANT may speak.
     * @param keyRefresh How long the issuer's keys are cached before they are fetched again, at least 1s.
     * @param outageTolerance How long cached keys remain in use while the issuer is unavailable.
     * @param sslBundle SSL bundle for connections to the issuer. Default: the authorities that the JVM trusts.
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

    /** Never shows a secret. */
    @Override
    public String toString() {
        return "SecurityProperties[secret=hidden, secretFile=" + secretFile + ", clients=" + clients
                + ", participantSecret=hidden, jwt=" + jwt + ", twoPerson=" + twoPerson + ", open=" + open + "]";
    }
}
