package io.assent.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.okJson;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.security.Caller;
import io.assent.coordinator.security.CallerAuthenticator;
import io.assent.coordinator.security.Role;
import io.assent.coordinator.security.SecurityProperties;
import io.assent.coordinator.security.TestSecurity;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestPropertySource;

/** Tests authentication with JSON Web Tokens. WireMock simulates the identity provider. */
@SystemTest
@ApiTest
@TestPropertySource(
        properties = {
            "assent.security.jwt.audience=assent",
            "assent.security.jwt.name-claim=preferred_username",
            "assent.security.jwt.roles-claim=realm_access.roles",
            "assent.security.jwt.roles.payments=INITIATOR",
            "assent.security.jwt.roles.on-call=OPERATOR",
            "assent.security.jwt.roles.bank=PARTICIPANT"
        })
@Import(TokensTest.LongIssuerTimeout.class)
class TokensTest {

    private static final WireMockServer ISSUER =
            new WireMockServer(options().bindAddress("127.0.0.1").dynamicPort());
    private static final RSAKey KEY = newKey("k1");

    private final FakeGroup group;
    private final Api api;

    static class LongIssuerTimeout {

        @Bean
        @Primary
        CallerAuthenticator callersWithLongTimeout(SecurityProperties properties) {
            return TestSecurity.callers(properties);
        }
    }

    TokensTest(FakeGroup group, Api api) {
        this.group = group;
        this.api = api;
    }

    private static RSAKey newKey(String id) {
        try {
            return new RSAKeyGenerator(2048)
                    .keyID(id)
                    .algorithm(JWSAlgorithm.RS256)
                    .generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    @DynamicPropertySource
    static void issuer(DynamicPropertyRegistry registry) {
        ISSUER.start();
        registry.add("assent.security.jwt.issuer-uri", ISSUER::baseUrl);
        ISSUER.stubFor(get("/.well-known/openid-configuration")
                .willReturn(okJson("{\"issuer\":\"" + ISSUER.baseUrl() + "\",\"jwks_uri\":\"" + ISSUER.baseUrl()
                        + "/keys\",\"subject_types_supported\":[\"public\"]}")));
        ISSUER.stubFor(get("/keys").willReturn(okJson(new JWKSet(KEY.toPublicJWK()).toString())));
    }

    @AfterAll
    static void stop() {
        ISSUER.stop();
    }

    @BeforeEach
    void stubOverloadedLeader() {
        group.respondWith(LeaderResponse.Plain.OVERLOADED);
    }

    private static JWTClaimsSet.Builder claimsWithRole(String role) {
        return new JWTClaimsSet.Builder()
                .issuer(ISSUER.baseUrl())
                .audience("assent")
                .expirationTime(Date.from(Instant.now().plusSeconds(600)))
                .claim("preferred_username", "anna")
                .claim("realm_access", Map.of("roles", List.of("other", role)));
    }

    private static String[] bearerHeader(RSAKey key, JWTClaimsSet claims) {
        return bearerHeader(key, null, claims);
    }

    private static String[] bearerHeader(RSAKey key, @Nullable JOSEObjectType type, JWTClaimsSet claims) {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256)
                        .keyID(key.getKeyID())
                        .type(type)
                        .build(),
                claims);
        try {
            token.sign(new RSASSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
        return new String[] {"Authorization", "Bearer " + token.serialize()};
    }

    @Test
    void tokenCannotClaimTheRoleOfANodeWithoutAMapping() {
        String[] header = bearerHeader(
                KEY,
                claimsWithRole("").claim("roles", List.of("NODE", "VIEWER")).build());

        Caller caller = TestSecurity.identify(
                header[1],
                "jwt.issuer-uri=" + ISSUER.baseUrl(),
                "jwt.audience=assent",
                "jwt.name-claim=preferred_username");

        assertThat(caller.is(Role.VIEWER)).isTrue();
        assertThat(caller.is(Role.NODE)).isFalse();
    }

    @Test
    void tokenClaimsDetermineTheCallersNameAndRoles() {
        String[] onCall = bearerHeader(KEY, claimsWithRole("on-call").build());
        String[] payments = bearerHeader(KEY, claimsWithRole("payments").build());

        assertThat(api.get("/v1/participants", onCall).expect(200).header("Assent-Caller"))
                .contains("anna");
        assertThat(api.post("/v1/transactions", "{}", onCall)
                        .expect(ProblemType.FORBIDDEN)
                        .text("/detail"))
                .contains("\"anna\" is not permitted", "INITIATOR");
        api.post("/v1/transactions", "{}", payments).expect(ProblemType.OVERLOADED);
        api.get("/v1/participants", payments).expect(ProblemType.FORBIDDEN);
    }

    @Test
    void participantCanEnlistOnlyTheIdsListedInItsToken() {
        String body = "{'participant':'bank-b','endpoint':'http://127.0.0.1/b'}";
        String path = "/v1/transactions/" + group.issue() + "/branches";

        api.post(
                        path,
                        body,
                        bearerHeader(
                                KEY,
                                claimsWithRole("bank")
                                        .claim("participants", List.of("bank-b"))
                                        .build()))
                .expect(ProblemType.OVERLOADED);
        api.post(
                        path,
                        body,
                        bearerHeader(
                                KEY,
                                claimsWithRole("bank")
                                        .claim("participants", "bank-a bank-c")
                                        .build()))
                .expect(ProblemType.FORBIDDEN);
        api.post(path, body, bearerHeader(KEY, claimsWithRole("bank").build())).expect(ProblemType.FORBIDDEN);
    }

    @Test
    void rejectsAnInvalidTokenWithTheReason() {
        assertRejected(claims -> claims.audience("another-program"), "aud");
        assertRejected(claims -> claims.issuer("http://elsewhere"), "iss");
        assertRejected(claims -> claims.expirationTime(Date.from(Instant.now().minusSeconds(600))), "expired");
        assertRejected(claims -> claims.claim("preferred_username", "anna\nberta"), "preferred_username");
        assertRejected(claims -> claims.claim("preferred_username", null), "preferred_username");
        api.get(
                        "/v1/participants",
                        bearerHeader(newKey("k1"), claimsWithRole("on-call").build()))
                .expect(ProblemType.UNAUTHENTICATED);
        api.get("/v1/participants", "Authorization", "Bearer a.b.c").expect(ProblemType.UNAUTHENTICATED);
        api.get("/v1/participants").expect(ProblemType.UNAUTHENTICATED);
    }

    @Test
    void tokenWithoutExpiryIsRejected() {
        assertRejected(claims -> claims.expirationTime(null), "exp");
    }

    @ParameterizedTest
    @CsvSource({"JWT, 200", "at+jwt, 200", "at+JWT, 200", "application/at+jwt, 200", "logout+jwt, 401"})
    void acceptsATokenOnlyIfItsTypeHeaderIsValidForAnAccessToken(String type, int status) {
        api.get(
                        "/v1/participants",
                        bearerHeader(
                                KEY,
                                new JOSEObjectType(type),
                                claimsWithRole("on-call").build()))
                .expect(status);
    }

    private void assertRejected(UnaryOperator<JWTClaimsSet.Builder> change, String why) {
        String[] bearer =
                bearerHeader(KEY, change.apply(claimsWithRole("on-call")).build());

        assertThat(api.get("/v1/participants", bearer)
                        .expect(ProblemType.UNAUTHENTICATED)
                        .text("/detail"))
                .contains(why);
    }
}
