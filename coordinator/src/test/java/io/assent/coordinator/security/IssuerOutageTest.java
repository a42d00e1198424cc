package io.assent.coordinator.security;

import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathEqualTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.core.WireMockConfiguration;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.web.server.ResponseStatusException;

/** Tests token validation while the identity provider is down or misconfigured, or unknown key IDs arrive. */
@SystemTest
@ExtendWith(OutputCaptureExtension.class)
class IssuerOutageTest {

    private static final String METADATA = "/realms/bank/.well-known/openid-configuration";

    @AutoClose("stop")
    private final WireMockServer provider = new WireMockServer(
            WireMockConfiguration.options().bindAddress("127.0.0.1").dynamicPort());

    private ECKey key;
    private String issuer;

    @BeforeEach
    void startProvider() throws JOSEException {
        provider.start();
        issuer = provider.baseUrl() + "/realms/bank";
        key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
        publishMetadata(issuer);
        provider.stubFor(WireMock.get("/keys").willReturn(okJson(new JWKSet(key.toPublicJWK()).toString())));
    }

    private void publishMetadata(String namedIssuer) {
        provider.stubFor(WireMock.get(METADATA)
                .willReturn(okJson(
                        "{\"issuer\":\"%s\",\"jwks_uri\":\"%s/keys\"}".formatted(namedIssuer, provider.baseUrl()))));
    }

    private CallerAuthenticator callers(String keyRefresh, String outageTolerance) {
        return TestSecurity.callers(TestSecurity.properties(
                "jwt.issuer-uri=" + issuer,
                "jwt.audience=assent",
                "jwt.key-refresh=" + keyRefresh,
                "jwt.outage-tolerance=" + outageTolerance));
    }

    private String token(String keyId) throws JOSEException {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(keyId).build(),
                new JWTClaimsSet.Builder()
                        .issuer(issuer)
                        .audience("assent")
                        .subject("anna")
                        .expirationTime(Date.from(Instant.now().plusSeconds(600)))
                        .build());
        token.sign(new ECDSASigner(key));
        return "Bearer " + token.serialize();
    }

    private int keyDownloads() {
        return provider.findAll(WireMock.getRequestedFor(urlPathEqualTo("/keys")))
                .size();
    }

    @Test
    void tokensStayValidWhileTheProviderIsDown(CapturedOutput output) throws JOSEException {
        CallerAuthenticator callers = callers("1s", "24h");
        String token = token("k1");
        assertThat(callers.identify(token)).isNotNull();

        provider.stubFor(WireMock.get("/keys").willReturn(WireMock.serviceUnavailable()));

        await().atMost(Duration.ofMinutes(1)).until(() -> callers.identify(token) != null && keyDownloads() > 1);
        assertThat(callers.identify(token)).isNotNull();
        assertThat(output).contains("Unable to download the keys of the token issuer " + issuer);
    }

    @Test
    void validationFailsWith503OnceTheOutageToleranceHasPassed() throws JOSEException {
        CallerAuthenticator callers = callers("1s", "0s");
        String token = token("k1");
        assertThat(callers.identify(token)).isNotNull();

        provider.stubFor(WireMock.get("/keys").willReturn(WireMock.serviceUnavailable()));

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () -> assertThatThrownBy(() -> callers.identify(token)).hasMessageContaining("503"));
    }

    @Test
    void unknownKeyIdsDoNotEachCauseADownload() throws JOSEException {
        CallerAuthenticator callers = callers("5m", "24h");

        for (int i = 0; i < 40; i++) {
            String forged = token("unknown-" + i);
            assertThatThrownBy(() -> callers.identify(forged))
                    .isInstanceOfAny(AccessRejectedException.class, ResponseStatusException.class);
        }

        assertThat(keyDownloads()).isLessThan(20);
        assertThat(callers.identify(token("k1"))).isNotNull();
    }

    @Test
    void validationFailsWith503IfTheProvidersMetadataNamesAnotherIssuer(CapturedOutput output) throws JOSEException {
        publishMetadata("https://elsewhere.example");
        String token = token("k1");

        assertThatThrownBy(() -> callers("5m", "24h").identify(token)).hasMessageContaining("503");
        assertThat(output).contains("names a different issuer");
    }
}
