package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.SystemTest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests which properties a node accepts at startup, and the messages with which it rejects the others. */
@ExtendWith(OutputCaptureExtension.class)
@SystemTest
class StartupTest {

    private static final String SECRET = "--assent.security.secret=0123456789abcdef0123456789abcdef";

    private static final String PRIVATE_NETWORK = "--assent.raft.open=true";

    private static ConfigurableApplicationContext start(String... settings) {
        List<String> all = new ArrayList<>(List.of("--server.port=0"));
        all.addAll(List.of(settings));
        return new SpringApplicationBuilder(FakeCoordinator.class).run(all.toArray(String[]::new));
    }

    private static void assertRefused(CapturedOutput output, String sentence, String... settings) {
        assertThatThrownBy(() -> start(settings).close()).isNotNull();

        assertThat(output.getAll())
                .contains("APPLICATION FAILED TO START")
                .contains(sentence)
                .doesNotContain("\tat io.assent");
    }

    @Test
    void listensOnLoopbackByDefaultAndLogsItsUrls(CapturedOutput output) {
        try (ConfigurableApplicationContext context = start(SECRET, "--server.servlet.context-path=/assent")) {
            assertThat(context.getEnvironment().getProperty("server.address")).isEqualTo("127.0.0.1");

            Api api = new Api(context.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
            assertThat(output.getOut())
                    .contains(
                            "Console: " + api.url() + "/assent/console/",
                            "API documentation: " + api.url() + "/assent/swagger-ui.html");
            assertThat(api.get("/assent/").expect(302).header("Location")).contains("console/");
            api.get("/assent/console/").expect(200);
        }
    }

    @Test
    void failsOnANonLoopbackAddressWithoutASecret(CapturedOutput output) {
        assertRefused(output, "without authentication", "--server.address=0.0.0.0");
        assertThat(output.getAll()).contains("assent.security.open=true");
    }

    @Test
    void failsOnANonLoopbackAddressWithoutAllowedHosts(CapturedOutput output) {
        assertRefused(output, "assent.delivery.allowed-hosts", "--server.address=0.0.0.0", SECRET, PRIVATE_NETWORK);
        assertThat(output.getAll()).doesNotContain("0123456789abcdef");
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "management.server"})
    void failsIfASecretWouldReachANonLoopbackAddressWithoutTls(String port, CapturedOutput output) {
        assertRefused(
                output,
                "Serve HTTPS with " + port + ".ssl.bundle",
                "--" + port + ".address=0.0.0.0",
                "--management.server.port=0",
                "--assent.delivery.allowed-hosts=*.internal",
                SECRET);
        assertThat(output.getAll()).contains("assent.raft.open=true");
    }

    @Test
    void failsIfTheKeysOfAnIdentityProviderWouldBeFetchedWithoutTls(CapturedOutput output) {
        assertRefused(
                output,
                "would be fetched from http://login.invalid without TLS",
                "--assent.security.jwt.issuer-uri=http://login.invalid",
                "--assent.security.jwt.audience=assent");
    }

    @Test
    void failsOnAnEmptyBindAddressWithoutASecret(CapturedOutput output) {
        assertRefused(output, "every interface", "--server.address=");
    }

    @Test
    void startsOnANonLoopbackAddressWithASecretAndAllowedHosts() {
        start("--server.address=0.0.0.0", SECRET, PRIVATE_NETWORK, "--assent.delivery.allowed-hosts=*.internal")
                .close();
    }

    @Test
    void startsOnANonLoopbackAddressWithoutASecretIfExplicitlyOpen() {
        start(
                        "--server.address=0.0.0.0",
                        "--assent.security.open=true",
                        "--assent.delivery.allowed-hosts=10.0.0.0/8,bank")
                .close();
    }

    @Test
    void rejectsAShortSecretWithoutLoggingIt(CapturedOutput output) {
        assertRefused(output, "assent.security.secret has 14 characters", "--assent.security.secret=hunter2hunter2");
        assertThat(output.getAll()).doesNotContain("hunter2");
    }

    @Test
    void rejectsAnUnknownRoleAndListsTheValidRoles(CapturedOutput output) {
        assertRefused(
                output,
                "assent.security.clients[0].roles",
                "--assent.security.clients[0].name=anna",
                "--assent.security.clients[0].secret=0123456789abcdef0123456789abcdef",
                "--assent.security.clients[0].roles=ADMIN");
        assertThat(output.getAll()).contains("OPERATOR", "VIEWER").doesNotContain("0123456789abcdef");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--assent.delivery.allowed-hosts=10.0.0.0/99|assent.delivery.allowed-hosts is not valid",
                "--assent.node.id=a b|assent.node.id must be",
                "--assent.cluster.groups=0|assent.cluster.groups must be",
                "--assent.cluster.nodes[0].id=n9|assent.cluster.nodes[0].url must be",
                "--assent.cluster.join=http://node_b:8080|assent.cluster.join names the host node_b, but a host name in a URL",
                "--assent.limits.timeout=1ms|assent.limits.timeout must be between",
                "--assent.reads.bounded=0s|assent.reads.bounded must be",
                "--assent.limits.body=none|assent.limits.body",
                "--assent.limits.branches=1024|assent.limits.branches must be at most 221 while assent.limits.endpoint"
            })
    void failureMessageNamesTheInvalidProperty(String setting, String sentence, CapturedOutput output) {
        assertRefused(output, sentence, setting);
    }

    @Test
    void rejectsANodeIdThatIsNotInTheNodeList(CapturedOutput output) {
        assertRefused(
                output,
                "assent.node.id",
                "--assent.cluster.nodes[0].id=n7",
                "--assent.cluster.nodes[0].url=http://127.0.0.1:1",
                "--assent.cluster.nodes[0].raft=127.0.0.1:2");
        assertThat(output.getAll()).contains("No entry of assent.cluster.nodes has this ID");
    }

    @Test
    void rejectsTheNodesOwnUrlAsTheJoinUrl(CapturedOutput output) {
        assertRefused(
                output,
                "assent.cluster.join",
                "--assent.cluster.join=http://127.0.0.1:1",
                "--assent.cluster.nodes[0].id=n1",
                "--assent.cluster.nodes[0].url=http://127.0.0.1:1",
                "--assent.cluster.nodes[0].raft=127.0.0.1:2",
                "--assent.cluster.nodes[1].id=n2",
                "--assent.cluster.nodes[1].url=http://127.0.0.1:3",
                "--assent.cluster.nodes[1].raft=127.0.0.1:4");
        assertThat(output.getAll()).contains("must be the URL of another node");
    }

    @Test
    void insecureConfigurationFailsWithStartupRefusedException() {
        assertThatThrownBy(() -> start("--server.address=0.0.0.0").close())
                .hasRootCauseInstanceOf(StartupRefusedException.class);
    }
}
