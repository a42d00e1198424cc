package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests which credentials a node sends to which participant endpoint. */
@ExtendWith(OutputCaptureExtension.class)
class CredentialsTest {

    private static final String SHARED = "shared-0123456789abcdef0123456789abcdef";
    private static final String CLIENT = "client-0123456789abcdef0123456789abcdef";
    private static final String FOR_PARTICIPANTS = "participants-0123456789abcdef0123456789abcdef";
    private static final String BANK = "http://bank:8091/assent/v1/branches";
    private static final String SHOP = "http://shop:8091/assent";

    private static Credentials withClient(String role, String... more) {
        Stream<String> client =
                Stream.of("clients[0].name=shop", "clients[0].secret=" + CLIENT, "clients[0].roles=" + role);
        Stream<String> participants =
                Stream.ofNullable(role.equals("PARTICIPANT") ? "clients[0].participants=shop" : null);
        return TestSecurity.credentials(Stream.of(client, participants, Stream.of(more))
                .flatMap(each -> each)
                .toArray(String[]::new));
    }

    private static @Nullable String secretSentTo(String endpoint, Credentials credentials) {
        return credentials.forParticipants(endpoint, List.of("bank-a")).get("Authorization");
    }

    @ParameterizedTest
    @ValueSource(strings = {"INITIATOR", "PARTICIPANT", "NODE"})
    void sharedSecretIsNotSentIfALessPrivilegedClientCanRegisterEndpoints(String role, CapturedOutput output) {
        assertThat(secretSentTo(SHOP, withClient(role, "secret=" + SHARED))).isNull();
        assertThat(output).contains("No secret is sent to participants", "assent.security.participant-secret-hosts");
    }

    @ParameterizedTest
    @ValueSource(strings = {"OPERATOR", "VIEWER"})
    void sharedSecretIsSentIfOnlyItsHoldersCanRegisterEndpoints(String role) {
        assertThat(secretSentTo(BANK, withClient(role, "secret=" + SHARED))).isEqualTo("Bearer " + SHARED);
    }

    @Test
    void sharedSecretIsNotSentIfAJwtRoleCanRegisterEndpoints() {
        String secret = "secret=" + SHARED;
        String issuer = "jwt.issuer-uri=http://127.0.0.1:1";
        String audience = "jwt.audience=assent";

        assertThat(secretSentTo(SHOP, TestSecurity.credentials(secret, issuer, audience)))
                .isNull();
        assertThat(secretSentTo(BANK, TestSecurity.credentials(secret, issuer, audience, "jwt.roles.ops=OPERATOR")))
                .isEqualTo("Bearer " + SHARED);
    }

    @ParameterizedTest
    @ValueSource(strings = {SHARED, CLIENT})
    void participantSecretIsNotSentIfItAlsoAuthenticatesAtTheCoordinator(String value) {
        assertThat(secretSentTo(SHOP, withClient("INITIATOR", "secret=" + SHARED, "participant-secret=" + value)))
                .isNull();
    }

    @Test
    void secretIsSentOnlyToEndpointsListedInParticipantSecretHosts() {
        Credentials credentials = withClient("INITIATOR", "secret=" + SHARED, "participant-secret-hosts=bank:8091");

        assertThat(secretSentTo(BANK, credentials)).isEqualTo("Bearer " + SHARED);
        assertThat(secretSentTo(SHOP, credentials)).isNull();
        assertThat(secretSentTo("http://bank:8092/assent", credentials)).isNull();
    }

    @Test
    void unrestrictedParticipantSecretIsSentWithAWarning(CapturedOutput output) {
        assertThat(secretSentTo(BANK, withClient("INITIATOR", "participant-secret=" + FOR_PARTICIPANTS)))
                .isEqualTo("Bearer " + FOR_PARTICIPANTS);
        assertThat(output)
                .contains("participant-secret is sent to every allowed host")
                .doesNotContain(FOR_PARTICIPANTS);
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
