package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.SecurityPropertyException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation of {@code assent.security.clients} at startup, and its error messages. */
class ClientSettingsTest {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final SecurityProperties.Client GOOD = client("bank", "bank-" + SECRET);

    private static SecurityProperties.Client client(@Nullable String name, @Nullable String secret) {
        return new SecurityProperties.Client(name, secret, null, null, List.of(Role.INITIATOR), List.of());
    }

    private static SecurityProperties.Client client(List<Role> roles, String... participants) {
        return new SecurityProperties.Client("shop", "shop-" + SECRET, null, null, roles, List.of(participants));
    }

    private static void assertSecretRejected(String description, String action, SecurityProperties.Client client) {
        var settings = TestSecurity.properties("shared-" + SECRET, null, List.of(GOOD, client), null);
        assertThatThrownBy(() -> TestSecurity.callers(settings))
                .isInstanceOfSatisfying(SecurityPropertyException.class, failure -> {
                    assertThat(failure.description()).contains(description);
                    assertThat(failure.action()).contains(action);
                })
                .message()
                .doesNotContain(SECRET);
    }

    private static void assertRefused(String sentence, String action, SecurityProperties.Client client) {
        var settings = TestSecurity.properties("shared-" + SECRET, null, List.of(GOOD, client), null);
        assertThatThrownBy(() -> TestSecurity.callers(settings))
                .isInstanceOfSatisfying(
                        StartupRefusedException.class,
                        refusal -> assertThat(refusal.action()).contains(action))
                .hasMessageContaining(sentence)
                .message()
                .doesNotContain(SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a b", "<b>", "x234567890x234567890x234567890x234567890x234567890x234567890x2345"})
    void rejectsAMissingOrInvalidClientName(String name) {
        assertRefused("clients[1].name is missing", "name of the service", client(name, "shop-" + SECRET));
        assertRefused("clients[1].name is missing", "name of the service", client(null, "shop-" + SECRET));
    }

    @Test
    void rejectsADuplicateClientName() {
        assertRefused("clients[1].name is \"bank\"", "a unique name", client("bank", "shop-" + SECRET));
    }

    @Test
    void rejectsAShortClientSecret() {
        assertSecretRejected("clients[1].secret has 5 characters", "", client("shop", "short"));
        assertSecretRejected("has 3 characters", "", client("shop", "one two"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bank-", "shared-"})
    void rejectsASecretThatIsAlreadyInUse(String prefix) {
        assertRefused(
                "same secret as another client or as assent.security.secret",
                "a unique secret",
                client("shop", prefix + SECRET));
    }

    @Test
    void requiresOneOrTwoSecretsFromExactlyOneReadableSource() {
        String three = "a-" + SECRET + " b-" + SECRET + " c-" + SECRET;
        assertSecretRejected("clients[1].secret has 3 secrets", "or two", client("shop", three));
        assertRefused("clients[1] has no secret", "clients[1].secret-file", client("shop", null));
        assertSecretRejected(
                "clients[1].secret-file are both set",
                "Remove one",
                new SecurityProperties.Client(
                        "shop", "a-" + SECRET, Path.of("x"), null, List.of(Role.NODE), List.of()));
        assertSecretRejected(
                "clients[1].secret-file names no-such-file, which cannot be read",
                "Name a text file",
                new SecurityProperties.Client(
                        "shop", null, Path.of("no-such-file"), null, List.of(Role.NODE), List.of()));
    }

    @Test
    void rejectsMissingOrInconsistentRolesAndParticipantIds() {
        assertRefused("clients[1].roles is missing", "INITIATOR", client(List.of()));
        assertRefused("PARTICIPANT but no participants", "assent.participant.id", client(List.of(Role.PARTICIPANT)));
        assertRefused("the role PARTICIPANT is missing", "Add the role", client(List.of(Role.INITIATOR), "bank-a"));
        assertRefused(
                "\"bank a\", which is not a valid participant ID", "64", client(List.of(Role.PARTICIPANT), "bank a"));
    }

    @Test
    void aClusterWithAuthenticationRequiresAClientWithTheNodeRole() {
        var settings = TestSecurity.properties(null, null, List.of(GOOD), null);

        assertThatThrownBy(() ->
                        TestSecurity.credentials(settings, Network.PRIVATE).requireForNodes())
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("no client in assent.security.clients has the role NODE");
        TestSecurity.credentials().requireForNodes();
    }

    @Test
    void rejectsAShortParticipantSecret() {
        var settings = TestSecurity.properties(null, null, List.of(), "hunter2");

        assertThatThrownBy(() -> TestSecurity.credentials(settings, Network.PRIVATE))
                .isInstanceOf(SecurityPropertyException.class)
                .hasMessageContaining("assent.security.participant-secret has 7 characters");
    }
}
