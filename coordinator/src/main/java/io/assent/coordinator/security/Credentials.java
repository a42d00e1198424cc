package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.Headers;
import io.assent.transport.BearerToken;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/** The credentials that this node sends to participants and to other nodes. */
public final class Credentials {

    /** More signatures than this would exceed the 8 KB that servers commonly allow for headers. */
    private static final int MAX_SIGNED_PARTICIPANTS = 32;

    private final CallerAuthenticator callers;
    private final @Nullable ParticipantSecret participantSecret;
    private final ParticipantHosts participantHosts;
    private final SigningKey signingKey = new SigningKey(InstantSource.system());

    private Credentials(
            CallerAuthenticator callers,
            @Nullable ParticipantSecret participantSecret,
            ParticipantHosts participantHosts) {
        this.callers = callers;
        this.participantSecret = participantSecret;
        this.participantHosts = participantHosts;
    }

    /**
     * Returns the configured credentials.
     *
     * @throws io.assent.transport.SecurityPropertyException if the participant secret is not usable
     * @throws StartupRefusedException if a host rule is not valid, or the participant secret has no hosts
     */
    static Credentials of(SecurityProperties properties, CallerAuthenticator callers, Network network) {
        return new Credentials(
                callers,
                ParticipantSecret.of(properties, callers, network),
                new ParticipantHosts(properties.participantHosts()));
    }

    /**
     * Returns the headers that authenticate a request to an endpoint. A participant that is pinned to other hosts gets
     * no signature, because the log may hold endpoints from before the pin was configured.
     *
     * @param participants the addressees of the request's messages
     */
    public Map<String, String> forParticipants(String endpoint, Collection<String> participants) {
        Map<String, String> headers = new TreeMap<>();
        BearerToken secret = participantSecret == null ? null : participantSecret.tokenFor(endpoint);
        if (secret != null) {
            headers.put(HttpHeaders.AUTHORIZATION, secret.authorization());
        }
        List<String> signed = participants.stream()
                .distinct()
                .filter(participant -> participantHosts.permits(participant, endpoint))
                .limit(MAX_SIGNED_PARTICIPANTS)
                .toList();
        if (!signed.isEmpty()) {
            headers.put(Headers.ENDPOINT_SIGNATURE, signatures(signed, endpoint));
        }
        return headers;
    }

    private String signatures(List<String> participants, String endpoint) {
        return participants.stream()
                .map(participant ->
                        signingKey.signatureFor(participant, endpoint).toString())
                .collect(Collectors.joining(" "));
    }

    public ParticipantHosts participantHosts() {
        return participantHosts;
    }

    public SigningKey signingKey() {
        return signingKey;
    }

    /** Returns the {@code Authorization} header value for requests to other nodes, if there is one. */
    public Optional<String> forNodes() {
        return callers.nodeAuthorization();
    }

    /** Returns every current secret that identifies a node. */
    public List<BearerToken> nodeSecrets() {
        return callers.nodeSecrets().toList();
    }

    /**
     * Checks that this node can authenticate to other nodes.
     *
     * @throws StartupRefusedException if authentication is required and this node has no secret to send
     */
    public void requireForNodes() {
        if (callers.requiresAuthentication() && forNodes().isEmpty()) {
            throw new StartupRefusedException(
                    "The coordinators of this cluster cannot authenticate to each other because no client in"
                            + " assent.security.clients"
                            + " has the role NODE.",
                    "Add a client with roles=NODE on every node. The nodes authenticate to each other with its"
                            + " secret.");
        }
    }
}
