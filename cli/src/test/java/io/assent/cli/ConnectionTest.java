package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import io.assent.cli.output.ExitCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests credentials, failover and error responses against scripted nodes. */
class ConnectionTest {

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    @AutoClose
    private final ScriptedNode other = new ScriptedNode();

    @TempDir
    Path directory;

    @Test
    void failsOverAndSendsTheFirstSecretOfARotation() throws IOException {
        node.handle(Responses.CLUSTER, HttpExchange::close);
        other.respond(Responses.CLUSTER, 200, Responses.cluster(other.url(), "LEADER"));
        Path secret = Files.writeString(directory.resolve("secret"), "new old\n");

        Run.at(node.url() + "," + other.url(), "--secret-file", secret, "status")
                .expect(ExitCode.OK);

        assertThat(other.authorizations).containsOnly("Bearer new");
        assertThat(node.requests).containsOnly(Responses.CLUSTER);
    }

    @Test
    void readsASecretFileWithAByteOrderMarkAndWindowsLineEndings() throws IOException {
        node.respond(Responses.CLUSTER, 200, Responses.cluster(node.url(), "LEADER"));
        Path secret = Files.writeString(directory.resolve("secret"), "\uFEFFnew \r\nold\r\n");

        node.run("status --secret-file", secret).expect(ExitCode.OK);

        assertThat(node.authorizations).containsOnly("Bearer new");
    }

    @Test
    void sendsNoSecretOverHttpToAReportedHostThatIsNotConfigured() throws IOException {
        node.respond(
                Responses.CLUSTER, 200, Responses.cluster(other.url().replace("127.0.0.1", "localhost"), "LEADER"));
        Path secret = Files.writeString(directory.resolve("secret"), "secret");

        Run run = node.run("backup create --secret-file", secret, directory.resolve("backup"));

        assertThat(run.expect(ExitCode.UNAVAILABLE).err()).contains("was not contacted", "--endpoints");
        assertThat(other.requests).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-", "/dev/stdin"})
    void readsTheSecretFromStandardInputWithoutOpeningAFile(String name) {
        node.respond(Responses.CLUSTER, 200, Responses.cluster(node.url(), "LEADER"));
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream("piped\n".getBytes(StandardCharsets.UTF_8)));
        try {
            node.run("status --secret-file", name).expect(ExitCode.OK);
        } finally {
            System.setIn(original);
        }

        assertThat(node.authorizations).containsOnly("Bearer piped");
    }

    @Test
    void rejectsInvalidCredentialsWithoutPrintingThem() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "password: hunter2");

        assertThat(node.run("status --secret-file", secret)
                        .expect(ExitCode.USAGE)
                        .err())
                .doesNotContain("hunter2");
        assertThat(Run.at(node.url().replace("//", "//a:hunter2@"), "status")
                        .expect(ExitCode.USAGE)
                        .err())
                .doesNotContain("hunter2");
        node.run("status --secret-file", directory.resolve("absent")).expect(ExitCode.USAGE);
        node.run("status --ca-file", secret).expect(ExitCode.USAGE);
        Run.at(other.url().replace("http", "https") + "," + node.url(), "status")
                .expect(ExitCode.USAGE);
        assertThat(node.requests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "200, FAILED",
        "307, REJECTED",
        "400, USAGE",
        "401, DENIED",
        "403, DENIED",
        "409, REJECTED",
        "500, UNAVAILABLE"
    })
    void mapsAnUnusableResponseToAnExitCodeAndFollowsNoRedirect(int status, ExitCode expected) {
        node.handle(Responses.CLUSTER, exchange -> {
            exchange.getResponseHeaders().add("Location", other.url());
            ScriptedNode.send(exchange, status, Map.of());
        });

        assertThat(node.run("status -o json").expect(expected).json("/message")).contains(node.url());
        assertThat(other.requests).isEmpty();
    }
}
