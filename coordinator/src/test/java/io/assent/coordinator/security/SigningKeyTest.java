package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.CoordinatorSignature;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the signatures by which participants authenticate a coordinator. */
class SigningKeyTest {

    private static final String ENDPOINT = "https://bank-a/assent/v1/branches";

    private final AtomicLong now = new AtomicLong(1_800_000_000L);
    private final SigningKey key = new SigningKey(() -> Instant.ofEpochSecond(now.get()));

    @Test
    void aCachedSignatureIsRenewedWellBeforeItExpires() {
        CoordinatorSignature first = key.signatureFor("bank-a", ENDPOINT);
        now.addAndGet(1_000);
        assertThat(key.signatureFor("bank-a", ENDPOINT)).isSameAs(first);

        now.addAndGet(1_000);
        assertThat(key.signatureFor("bank-a", ENDPOINT).until()).isEqualTo(now.get() + 3_600);

        now.addAndGet(-100_000);
        assertThat(key.signatureFor("bank-a", ENDPOINT).until())
                .as("after the clock was set back")
                .isEqualTo(now.get() + 3_600);
    }

    @Test
    void signatureHeadersAreValidOnlyForTheirParticipantAndEndpoint() throws Exception {
        Credentials credentials = TestSecurity.credentials();
        Map<String, String> headers = credentials.forParticipants(ENDPOINT, List.of("bank-a", "bank-b", "bank-a"));

        String[] signatures =
                String.valueOf(headers.get("Assent-Endpoint-Signature")).split(" ");
        PublicKey published = KeyFactory.getInstance("Ed25519")
                .generatePublic(new X509EncodedKeySpec(
                        Base64.getDecoder().decode(credentials.signingKey().publicKey())));
        assertThat(headers).hasSize(1);
        assertThat(signatures).hasSize(2);
        CoordinatorSignature first = CoordinatorSignature.parse(signatures[0]).orElseThrow();
        assertThat(first.keyId()).isEqualTo(credentials.signingKey().id());
        assertThat(first.isValid(published, "bank-a", ENDPOINT)).isTrue();
        assertThat(first.isValid(published, "bank-b", ENDPOINT)).isFalse();
        assertThat(first.isValid(published, "bank-a", "https://shop/assent/v1/branches"))
                .isFalse();
    }
}
