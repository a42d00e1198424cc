package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the coordinator jar prints its version and usage without starting a node, and that it starts after
 * being unpacked.
 */
@SystemTest
class CommandLineIT {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"--version, Assent coordinator [0-9].*", "--help, Usage: java -jar .*"})
    void versionAndHelpOptionsPrintTheirTextWithoutStartingANode(String option, String firstLine) {
        String output = Command.of(Jvm.tool("java"), "-jar", TestJars.COORDINATOR.toString(), option)
                .in(directory)
                .output();

        assertThat(output.lines().findFirst().orElseThrow()).matches(firstLine);
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "coordinator/target/assent-coordinator.jar",
                "resolver/target/assent-resolver.jar",
                "cli/target/assent.jar",
                "clients/compliance-kit/target/assent-compliance.jar"
            })
    void versionOptionOfEachProgramPrintsACommitOfThisRepository(String jar) {
        String output = Command.of(
                        Jvm.tool("java"), "-jar", Repository.path(jar).toString(), "--version")
                .in(directory)
                .output();

        // HEAD may have moved since the build.
        Matcher commit = Pattern.compile("(?:[+]|commit )([0-9a-f]{8})").matcher(output);
        assertThat(commit.find()).as(output).isTrue();
        assertThat(Command.of("git", "cat-file", "-t", commit.group(1))
                        .in(Repository.ROOT)
                        .output())
                .startsWith("commit");
    }

    @Test
    @FullTierTest
    void anUnpackedCoordinatorStartsWithTheGeneratedJvmOptions() throws IOException {
        Path home = directory.resolve("with a space");
        Command.of(Repository.path("deploy/unpack").toString(), TestJars.COORDINATOR.toString(), home.toString())
                .environment(variables -> variables.put("JAVA_HOME", System.getProperty("java.home")))
                .output();
        URI url = Ports.freeUrl();
        List<String> command = List.of(
                Jvm.tool("java"),
                // Fails if the cache cannot be used, instead of starting slowly.
                "-XX:AOTMode=on",
                "@" + home.resolve("options"),
                "-jar",
                home.resolve("assent-coordinator.jar").toString(),
                "--server.port=" + url.getPort(),
                "--assent.node.data-dir=" + directory.resolve("data"));

        try (ServerGroup servers = new ServerGroup(directory)) {
            Server node = new Server("node", url, command, directory);
            servers.start(node);
            servers.awaitReady();

            assertThat(PlainHttp.post(url + "/v1/transactions", "{}").statusCode())
                    .isEqualTo(201);
            assertThat(node.log()).content().doesNotContain("sun.misc.Unsafe");
        }
    }
}
