package io.assent.participant.internal.http.endpoint;

import io.assent.protocol.api.Headers;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.Map;

/**
 * The secret with which the members of a THREE_PHASE transaction authenticate their inquiries to each other.
 *
 * <p>The initiator names the members' endpoints, so it could obtain whatever is sent to them. A request therefore
 * contains a token that is derived from the secret and valid only at the addressed endpoint.
 */
public record PeerSecret(RotatingSecret secret) {

    public Map<String, String> headersFor(String endpoint) {
        return Map.of(Headers.PEER_SIGNATURE, sign(secret.primary(), endpoint).text());
    }

    /** Returns whether the request comes from a peer and was addressed to one of the endpoint URLs. */
    public boolean authenticates(HttpServletRequest request, List<String> endpoints) {
        String signature = request.getHeader(Headers.PEER_SIGNATURE);
        return signature != null
                && secret.values().stream()
                        .flatMap(value -> endpoints.stream().map(endpoint -> sign(value, endpoint)))
                        .anyMatch(BearerToken.of(signature)::matches);
    }

    private static BearerToken sign(BearerToken secret, String endpoint) {
        return secret.derive("assent-peer " + endpoint);
    }
}
