package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the tool's reference page has every option and exit code. */
class ReferencePageTest {

    private static final Path PAGE = Repository.path("docs/reference/cli.md");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "transactions list",
                "transactions show",
                "transactions resolve",
                "sagas list",
                "sagas show",
                "sagas cancel",
                "sagas retry",
                "sagas settle",
                "sagas close",
                "sagas release",
                "drain",
                "remove",
                "resize",
                "transfer-leader",
                "raise-version",
                "wait",
                "backup create",
                "backup verify",
                "dev"
            })
    void namesEveryOptionInTheHelpOfACommand(String command) throws IOException {
        String help = Run.at("unused", command, "--help").expect(ExitCode.OK).out();
        List<String> options = Pattern.compile("--[a-z-]+")
                .matcher(help)
                .results()
                .map(MatchResult::group)
                .toList();

        assertThat(Files.readString(PAGE)).contains("assent " + command).contains(options);
    }

    @Test
    void listsEveryExitCode() throws IOException {
        assertThat(Files.readString(PAGE))
                .contains(Stream.of(ExitCode.values())
                        .map(code -> "| " + code.code() + " | `" + code + "` |")
                        .toList());
    }
}
