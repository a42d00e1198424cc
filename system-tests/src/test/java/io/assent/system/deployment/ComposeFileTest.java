package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.system.RequiredProgram;
import io.assent.system.TestDatabases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that the Compose file is valid and starts the same servers as the demo. */
class ComposeFileTest {

    private static final Path FILE =
            Path.of("..", "docker-compose.yml").toAbsolutePath().normalize();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/assent-coordinator.jar|3|--server.port= --assent.node.id= --assent.node.data-dir=",
                "/assent-bank.jar|2|--server.port= --assent.participant.id= --bank.transfer.prepare-early="
                        + " --assent.participant.peers= --spring.profiles.active= --spring.datasource.url="
            })
    void startsTheSameServersWithTheSameOptionsAsTheDemo(String jar, int count, String options) throws IOException {
        List<String> commands = Files.readAllLines(FILE).stream()
                .filter(line -> line.contains("command:") && line.contains('"' + jar + '"'))
                .toList();

        assertThat(commands)
                .hasSize(count)
                .doesNotHaveDuplicates()
                .allSatisfy(command -> assertThat(command).contains(options.split(" ")));
    }

    /**
     * Without this parameter, PostgreSQL rejects every transfer of its bank. No test runs the containers, so this one
     * checks the file.
     */
    @Test
    void postgresAllowsPreparedTransactionsAsInTheDemo() throws IOException {
        assertThat(List.of(Files.readString(FILE), Files.readString(TestDatabases.SCRIPT)))
                .allSatisfy(text -> assertThat(text).contains("max_prepared_transactions=64"));
    }

    @Test
    @SystemTest
    void isValid() {
        new RequiredProgram("docker-compose", "docker-compose").check("-f", FILE.toString(), "config", "--quiet");
    }
}
