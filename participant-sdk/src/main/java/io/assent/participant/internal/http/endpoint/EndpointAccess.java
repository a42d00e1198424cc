package io.assent.participant.internal.http.endpoint;

import io.assent.protocol.api.Headers;
import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Authenticates the sender of a request to the endpoints at which this service receives the coordinators' messages,
 * such as PREPARE or a saga's callbacks. The settings determine how a coordinator is recognized:
 *
 * <ul>
 *   <li>If a signature is required, only by its signature.
 *   <li>Otherwise, if there is a secret, by that secret or by its signature.
 *   <li>With neither, the endpoint is open, and every sender but a browser counts as a coordinator.
 * </ul>
 *
 * @param secret the value of {@code assent.security.secret}, or {@code null}
 * @param keys verifies the signatures of coordinators
 * @param peerSecret authenticates peers, or {@code null} without a secret
 * @param peers whether the endpoint accepts peers, which are the other members of a THREE_PHASE transaction when they
 *     ask for its outcome
 * @param awaitsKeys whether {@link #hasCredentials} waits for an unknown key. Otherwise a request with that key must pass
 *     the application's filters, and the coordinator repeats it if one of them rejects it
 */
public record EndpointAccess(
        @Nullable RotatingSecret secret,
        CoordinatorKeys keys,
        boolean signatureRequired,
        @Nullable PeerSecret peerSecret,
        boolean peers,
        boolean awaitsKeys) {

    public enum Sender {
        COORDINATOR,
        PEER,
        UNKNOWN
    }

    public Sender identify(HttpServletRequest request) {
        if (isCoordinator(request)) {
            return Sender.COORDINATOR;
        }
        boolean peer = peers && peerSecret != null && peerSecret.authenticates(request, keys.endpoints());
        return peer ? Sender.PEER : Sender.UNKNOWN;
    }

    /**
     * Returns whether the request has a valid secret or signature. Unlike {@link #identify}, this method demands one
     * even if the endpoint is open. A request that has neither must still pass the application's own filters, which may
     * be the only protection of an open endpoint.
     */
    public boolean hasCredentials(HttpServletRequest request) {
        if (awaitsKeys) {
            return identify(request) != Sender.UNKNOWN;
        }
        String signatures = request.getHeader(Headers.ENDPOINT_SIGNATURE);
        return signatures != null && keys.isSigned(signatures);
    }

    /** Returns whether a coordinator has sent the request. */
    public boolean isCoordinator(HttpServletRequest request) {
        if (signatureRequired) {
            return hasCoordinatorSignature(request);
        }
        return secret == null ? !isFromBrowser(request) : hasSecretOrSignature(request, secret);
    }

    /**
     * Verifies the signature. A peer's request yields false without a verification, which would
     * log the request as rejected.
     */
    private boolean hasCoordinatorSignature(HttpServletRequest request) {
        String signatures = request.getHeader(Headers.ENDPOINT_SIGNATURE);
        boolean fromPeer = signatures == null && request.getHeader(Headers.PEER_SIGNATURE) != null;
        return !fromPeer && keys.verify(signatures);
    }

    /** Only browsers send Origin. A web page could otherwise reach an open endpoint on the loopback interface. */
    private static boolean isFromBrowser(HttpServletRequest request) {
        return request.getHeader(HttpHeaders.ORIGIN) != null;
    }

    /**
     * Checks the secret if the request has one, and otherwise the signature. A valid signature therefore does not
     * make up for a wrong secret. A coordinator sends a secret only to the hosts that are declared for it.
     */
    private boolean hasSecretOrSignature(HttpServletRequest request, RotatingSecret expected) {
        BearerToken offered = BearerToken.fromHeader(request.getHeader(HttpHeaders.AUTHORIZATION));
        if (offered != null) {
            return expected.accepts(offered);
        }
        String signatures = request.getHeader(Headers.ENDPOINT_SIGNATURE);
        return signatures != null && keys.verify(signatures);
    }

    /** Describes the credentials that a rejected request lacked. */
    public String requirement() {
        if (signatureRequired) {
            return "Only coordinators may send requests here, with a valid " + Headers.ENDPOINT_SIGNATURE
                    + " header. The log of this service names the cause.";
        }
        return secret == null
                ? "Requests from web pages are not accepted. Send no Origin header."
                : "Send a valid " + Headers.ENDPOINT_SIGNATURE
                        + " header, or the value of assent.security.secret as Authorization: Bearer.";
    }
}
