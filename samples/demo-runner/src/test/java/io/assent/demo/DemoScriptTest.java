package io.assent.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.protocol.Repository;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the scripts report invalid options before they build, create or start anything. */
class DemoScriptTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--protocol|--protocol needs a value",
                "--protocol four-phase|--protocol: 'four-phase' is not one of: two-phase three-phase paxos-commit",
                "--protocol=|--protocol: '' is not one of",
                "--scenario payroll|--scenario: 'payroll' is not one of: transfer checkout polyglot saga",
                "--scenario saga --protocol three-phase|--scenario saga uses no commit protocol",
                "--scenario polyglot --protocol three-phase|--scenario polyglot needs two-phase or paxos-commit",
                "--scenario polyglot --database h2|--scenario polyglot needs postgres",
                "--scenario=checkout --protocol paxos-commit|--scenario checkout needs two-phase",
                "--database|--database needs a value",
                "--database oracle|--database: 'oracle' is not one of: h2 postgres mariadb",
                "--database postgres+|--database: '' is not one of",
                "--database=h2+h2+h2|--database: 'h2+h2' is not one of",
                "--exit=now|Unknown option '--exit=now'",
                "exit|Unknown option 'exit'"
            })
    void demoScriptReportsTheInvalidOption(String options, String reason) {
        Command.Result demo = run(Repository.path("demo").toString(), options.split(" "));

        assertThat(demo.output()).startsWith(reason).contains("Usage: ./demo");
        assertThat(demo.status()).isEqualTo(2);
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"postgres", "oracle data 5432", "postgres data port", "mariadb data", "mariadb data 3306 more"})
    void databaseScriptPrintsUsageForInvalidArguments(String options) {
        Command.Result database = run(Repository.path("sample-bank/database").toString(), options.split(" "));

        assertThat(database.output()).startsWith("Usage: sample-bank/database postgres|mariadb <folder> <port>");
        assertThat(database.status()).isEqualTo(2);
        assertThat(directory).isEmptyDirectory();
    }

    private Command.Result run(String script, String... options) {
        List<String> command =
                new ArrayList<>(List.of(Path.of(script).toAbsolutePath().toString()));
        command.addAll(List.of(options));
        return Command.of(command)
                .in(directory)
                .environment(variables -> variables.put("TMPDIR", directory.toString()))
                .run();
    }
}
