package io.assent.coordinator.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The jar answers what can be asked without a node, and starts when it is unpacked. */
class CommandLineIT {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"--version, Assent coordinator [0-9].*", "--help, Usage: java -jar .*"})
    void printsAndEnds(String option, String firstLine) throws Exception {
        try (Processes processes = new Processes(directory)) {
            String output = processes.run(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-jar",
                    Path.of("target", "assent-coordinator.jar").toAbsolutePath().toString(),
                    option));

            assertThat(output.lines().findFirst().orElseThrow()).matches(firstLine);
            assertThat(directory).isEmptyDirectory();
        }
    }

    @Test
    void whatIsUnpackedStartsWithItsOptions() throws Exception {
        String jdk = System.getProperty("java.home");
        Path home = directory.resolve("with a space");
        try (Processes processes = new Processes(directory)) {
            processes.run(List.of(
                    "env",
                    "JAVA_HOME=" + jdk,
                    Path.of("../deploy/unpack").toAbsolutePath().toString(),
                    Path.of("target/assent-coordinator.jar").toAbsolutePath().toString(),
                    home.toString()));
            int port = Processes.freePorts(1).getFirst();
            processes.start(
                    "node",
                    List.of(
                            jdk + "/bin/java",
                            // Fails where the linked classes cannot be used, instead of starting slowly.
                            Runtime.version().feature() >= 25 ? "-XX:AOTMode=on" : "-Xshare:auto",
                            "@" + home.resolve("options"),
                            "-jar",
                            home.resolve("assent-coordinator.jar").toString(),
                            "--server.port=" + port));
            processes.awaitReady("http://127.0.0.1:" + port);

            assertThat(processes
                            .post("http://127.0.0.1:" + port + "/v1/transactions", "{}")
                            .statusCode())
                    .isEqualTo(201);
        }
    }
}
