package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.Headers;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which credentials a node sends to which participant endpoint. */
class CredentialsTest {

    private static final String SHARED = "shared-0123456789abcdef0123456789abcdef";
    private static final String FOR_PARTICIPANTS = "participants-0123456789abcdef0123456789abcdef";
    private static final String BANK = "http://bank:8091/assent/v1/branches";
    private static final String SHOP = "http://shop:8091/assent";

    private static @Nullable String secretSentTo(String endpoint, Credentials credentials) {
        return credentials.forParticipants(endpoint, List.of("bank-a")).get("Authorization");
    }

    @Test
    void participantReceivesOnlyASignatureByDefault() {
        Credentials credentials = TestSecurity.credentials("secret=" + SHARED);

        assertThat(credentials.forParticipants(BANK, List.of("bank-a"))).containsOnlyKeys(Headers.ENDPOINT_SIGNATURE);
        assertThat(credentials.forNodes()).contains("Bearer " + SHARED);
    }

    @Test
    void secretIsSentOnlyToEndpointsListedInParticipantSecretHosts() {
        Credentials credentials = TestSecurity.credentials("secret=" + SHARED, "participant-secret-hosts=bank:8091");

        assertThat(secretSentTo(BANK, credentials)).isEqualTo("Bearer " + SHARED);
        assertThat(secretSentTo(SHOP, credentials)).isNull();
        assertThat(secretSentTo("http://bank:8092/assent", credentials)).isNull();
    }

    @Test
    void participantSecretReplacesTheSharedSecretAndDoesNotOpenTheCoordinator() {
        SecurityProperties properties = TestSecurity.properties(
                "secret=" + SHARED, "participant-secret=" + FOR_PARTICIPANTS, "participant-secret-hosts=*");

        assertThat(secretSentTo(BANK, TestSecurity.credentials(properties, Network.PRIVATE)))
                .isEqualTo("Bearer " + FOR_PARTICIPANTS);
        assertThat(TestSecurity.callers(properties).identify("Bearer " + FOR_PARTICIPANTS))
                .isNull();
    }

    @Test
    void rejectsAParticipantSecretWithoutHosts() {
        assertThatThrownBy(() -> TestSecurity.credentials("participant-secret=" + FOR_PARTICIPANTS))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("no host is declared");
    }

    @Test
    void secretCrossesAnUntrustedNetworkOnlyWithTls() {
        Credentials credentials = TestSecurity.credentials(
                TestSecurity.properties("secret=" + SHARED, "participant-secret-hosts=*"), Network.UNTRUSTED);

        assertThat(secretSentTo("http://bank/assent", credentials)).isNull();
        assertThat(secretSentTo("https://bank/assent", credentials)).isEqualTo("Bearer " + SHARED);
        assertThat(secretSentTo("http://127.0.0.1/assent", credentials)).isEqualTo("Bearer " + SHARED);
    }

    @ParameterizedTest
    @CsvSource({"bank-a, bank-a", "eu.bank-a, eu.bank-a", "Bank_A, Bank_A", "[bank_a], bank_a", "banka, bank-a"})
    void signatureIsNotSentToAnEndpointOutsideTheParticipantsConfiguredHosts(String key, String participant) {
        Credentials credentials = TestSecurity.credentials("participant-hosts." + key + "=other, bank");

        assertThat(credentials.forParticipants(SHOP, List.of(participant))).isEmpty();
        assertThat(credentials.forParticipants(BANK, List.of(participant))).hasSize(1);
        assertThat(credentials.forParticipants(SHOP, List.of("shop"))).hasSize(1);
    }

    @Test
    void similarParticipantIdsKeepTheirOwnHostsAndAnAmbiguousIdMustMatchBoth() {
        ParticipantHosts hosts = new ParticipantHosts(Map.of("bank-a", List.of("bank"), "bank_a", List.of("shop")));

        assertThat(hosts.permits("bank-a", BANK)).isTrue();
        assertThat(hosts.permits("bank-a", SHOP)).isFalse();
        assertThat(hosts.permits("bank_a", SHOP)).isTrue();
        assertThat(hosts.permits("bank_a", BANK)).isFalse();
        assertThat(hosts.permits("BankA", BANK)).isFalse();
        assertThat(hosts.permits("BankA", SHOP)).isFalse();
    }

    @Test
    void rejectsAMalformedParticipantHostAndNamesTheProperty() {
        assertThatThrownBy(() -> TestSecurity.credentials("participant-hosts.bank-a=http://bank"))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("assent.security.participant-hosts.bank-a");
    }
}
