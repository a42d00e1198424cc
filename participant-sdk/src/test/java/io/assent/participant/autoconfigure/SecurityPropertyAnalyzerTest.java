package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.http.ClientSecurity;
import io.assent.protocol.SystemTest;
import io.assent.transport.SecurityPropertyException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that an invalid security property fails startup with a description and an action. */
@ExtendWith(OutputCaptureExtension.class)
@SystemTest
class SecurityPropertyAnalyzerTest {

    private static final String SECRET = "opensesame-opensesame-opensesame";

    @Test
    void unknownSslBundleIsReportedWithAnAction(CapturedOutput output) {
        assertStartupFails("assent.security.ssl-bundle=missing");

        assertThat(output.getAll())
                .containsSubsequence(
                        "Description:",
                        "assent.security.ssl-bundle",
                        "\"missing\"",
                        "Action:",
                        "spring.ssl.bundle.pem.missing");
    }

    @Test
    void unreadableSecretFileIsReportedWithAnAction(CapturedOutput output, @TempDir Path directory) {
        Path file = directory.resolve("absent");

        assertStartupFails("assent.security.secret-file=" + file);

        assertThat(output.getAll())
                .containsSubsequence("Description:", "assent.security.secret-file", file.toString(), "Action:");
    }

    @Test
    void whiteSpaceAroundASecretIsNotSent() {
        assertThat(ClientSecurity.of(" " + SECRET + "\r\n").headers())
                .containsEntry("Authorization", "Bearer " + SECRET);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--assent.security.secret=" + SECRET + "\n# a comment",
                "--assent.security.client-secret=" + SECRET + "\u20ac",
                "--assent.security.secret=opensesame",
                "--assent.coordinators=http://shop:opensesame@127.0.0.1:1"
            })
    void unusableCredentialFailsStartupAndIsNotQuoted(String argument, CapturedOutput output) {
        assertThatThrownBy(() -> application().run(argument))
                .hasStackTraceContaining(argument.substring(2, argument.indexOf('=')));

        assertThat(output.getAll()).contains("Description:").doesNotContain("opensesame");
    }

    private static SpringApplicationBuilder application() {
        return new SpringApplicationBuilder(InitiatorAutoConfiguration.class)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .properties("assent.coordinators=http://127.0.0.1:1");
    }

    private static void assertStartupFails(String property) {
        SpringApplicationBuilder application = application().properties(property);

        assertThatThrownBy(application::run).hasRootCauseInstanceOf(SecurityPropertyException.class);
    }
}
