package io.assent.participant.internal.http.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.protocol.api.CoordinatorSignature;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.KeysView;
import io.assent.transport.RotatingSecret;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;

/**
 * Tests how a participant authenticates coordinators and peers. A signature covers the endpoint URL as well as
 * the participant ID.
 */
class CoordinatorKeysTest {

    private static final long NOW = 1_800_000_000L;
    private static final String ID = "0123456789abcdef";

    private static final String OWN = "https://bank-a-0/assent/v1/branches";
    private static final String FALLBACK = "https://bank-a/assent/v1/branches";
    private static final String SHOP = "https://shop/assent";
    private static final String SECRET = "0123456789abcdef0123456789abcdef";

    private final KeyPair pair = newPair();
    private final CoordinatorClient coordinators = mock(CoordinatorClient.class);
    private final CoordinatorKeys keys = new CoordinatorKeys(
            "bank-a",
            () -> List.of(OWN, FALLBACK),
            coordinators,
            InstantSource.fixed(Instant.ofEpochSecond(NOW)),
            Duration.ofDays(1));

    private static KeyPair newPair() {
        try {
            return KeyPairGenerator.getInstance(CoordinatorSignature.ALGORITHM).generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private void publishKey(KeyPair known) {
        String text = Base64.getEncoder().encodeToString(known.getPublic().getEncoded());
        when(coordinators.keys(any()))
                .thenReturn(new KeysView(
                        List.of(new KeysView.Key(ID, "n1", CoordinatorSignature.ALGORITHM, text, true)), List.of()));
    }

    private String sign(KeyPair by, String participant, long until) {
        return CoordinatorSignature.of(by.getPrivate(), ID, participant, OWN, until)
                .toString();
    }

    @Test
    void acceptsASignatureForThisParticipantAndFetchesTheKeysOnce() {
        publishKey(pair);
        String signature = sign(pair, "bank-a", NOW + 10);

        assertThat(keys.verify(signature)).isTrue();
        assertThat(keys.verify(signature)).isTrue();
        assertThat(keys.verify(sign(pair, "other", NOW + 10) + " " + signature)).isTrue();
        verify(coordinators, times(1)).keys(any());
    }

    /** A participant must not be able to replay a signature to another participant. */
    @Test
    void rejectsASignatureForAnotherParticipant() {
        publishKey(pair);

        assertThat(keys.verify(sign(pair, "bank-b", NOW + 10))).isFalse();
        assertThat(keys.verify(sign(pair, "bank-a 1", NOW + 10))).isFalse();
    }

    @Test
    void rejectsForgedExpiredAndMalformedSignatures() {
        publishKey(pair);
        String good = sign(pair, "bank-a", NOW + 10);

        assertThat(keys.verify(sign(newPair(), "bank-a", NOW + 10))).isFalse();
        assertThat(keys.verify(sign(pair, "bank-a", NOW - 1))).isFalse();
        assertThat(keys.verify(good.replace("." + (NOW + 10), "." + (NOW + 99))))
                .isFalse();
        assertThat(keys.verify(null)).isFalse();
        assertThat(keys.verify("")).isFalse();
        assertThat(keys.verify("Bearer x")).isFalse();
        assertThat(keys.verify(good)).isTrue();
    }

    @Test
    void rejectsSignaturesWithoutRefetchingRightAfterAFailedKeyFetch() {
        when(coordinators.keys(any())).thenThrow(new CoordinatorUnavailableException("none", null));

        assertThat(keys.verify(sign(pair, "bank-a", NOW + 10))).isFalse();
        assertThat(keys.verify(sign(pair, "bank-a", NOW + 11))).isFalse();
        verify(coordinators, times(1)).keys(any());
    }

    private String signFor(String endpoint) {
        return CoordinatorSignature.of(pair.getPrivate(), ID, "bank-a", endpoint, NOW + 10)
                .toString();
    }

    @Test
    void endpointBoundSignatureIsValidOnlyForTheUrlsOfThisInstance() {
        publishKey(pair);

        assertThat(keys.verify(signFor(OWN))).isTrue();
        assertThat(keys.verify(signFor(FALLBACK))).isTrue();
        assertThat(keys.verify(signFor(SHOP))).isFalse();
    }

    private static EndpointAccess.Sender identify(EndpointAccess access, Map<String, String> headers) {
        MockHttpServletRequest request = new MockHttpServletRequest();
        headers.forEach(request::addHeader);
        return access.identify(request);
    }

    @Test
    void endpointBoundSignatureAuthenticatesACoordinatorThatSendsNoSecret() {
        publishKey(pair);
        EndpointAccess access =
                new EndpointAccess(RotatingSecret.fixed("secret", SECRET), keys, false, null, false, true);

        assertThat(identify(access, Map.of(Headers.ENDPOINT_SIGNATURE, signFor(OWN))))
                .isEqualTo(EndpointAccess.Sender.COORDINATOR);
        assertThat(identify(access, Map.of(Headers.ENDPOINT_SIGNATURE, signFor(OWN), "Authorization", "Bearer wrong")))
                .isEqualTo(EndpointAccess.Sender.UNKNOWN);
    }

    @Test
    void peerCredentialsForOneEndpointAreRejectedAtAnother() {
        RotatingSecret secret = RotatingSecret.fixed("secret", SECRET);
        PeerSecret peer = new PeerSecret(secret);
        EndpointAccess access = new EndpointAccess(secret, keys, true, peer, true, true);

        assertThat(identify(access, peer.headersFor(OWN))).isEqualTo(EndpointAccess.Sender.PEER);
        assertThat(identify(access, peer.headersFor(SHOP))).isEqualTo(EndpointAccess.Sender.UNKNOWN);
        assertThat(identify(access, Map.of("Authorization", "Bearer " + SECRET)))
                .isEqualTo(EndpointAccess.Sender.UNKNOWN);
        assertThat(peer.headersFor(SHOP).toString()).doesNotContain(SECRET);
    }

    @Test
    void rejectsAnAnonymousCallerIfSignaturesAreRequired() {
        assertThat(identify(new EndpointAccess(null, keys, true, null, true, true), Map.of()))
                .isEqualTo(EndpointAccess.Sender.UNKNOWN);
    }

    @Test
    void endpointWithoutAuthenticationRejectsRequestsWithAnOriginHeader() {
        EndpointAccess access = new EndpointAccess(null, keys, false, null, false, false);

        assertThat(identify(access, Map.of())).isEqualTo(EndpointAccess.Sender.COORDINATOR);
        assertThat(identify(access, Map.of("Origin", "http://rebound.example")))
                .isEqualTo(EndpointAccess.Sender.UNKNOWN);
    }

    @Test
    void openEndpointFindsCredentialsOnlyInARequestThatIsSignedForIt() {
        publishKey(pair);
        EndpointAccess open = new EndpointAccess(null, keys, false, null, true, false);

        await().atMost(Duration.ofMinutes(1)).until(() -> open.hasCredentials(signedFor(OWN)));

        assertThat(open.hasCredentials(signedFor(SHOP))).isFalse();
        assertThat(open.hasCredentials(new MockHttpServletRequest())).isFalse();
    }

    private MockHttpServletRequest signedFor(String endpoint) {
        MockHttpServletRequest request = new MockHttpServletRequest();
        request.addHeader(
                Headers.ENDPOINT_SIGNATURE,
                CoordinatorSignature.of(pair.getPrivate(), ID, "bank-a", endpoint, NOW + 10)
                        .toString());
        return request;
    }
}
