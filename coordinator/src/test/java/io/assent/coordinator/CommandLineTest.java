package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class CommandLineTest {

    /** A line about a setting: its name, and its default where the line has one. */
    private static final Pattern SETTING = Pattern.compile("(?m)^  (assent\\.[^ ]+) .*?(?:\\(([^ ()]+)\\).*)?$");

    @Test
    void startsANodeUnlessAskedForSomethingElse() {
        assertThat(CommandLine.answer(List.of())).isNull();
        assertThat(CommandLine.answer(List.of("--assent.node.id=--help", "--server.port=0")))
                .isNull();
    }

    @Test
    void helpNamesSettingsAsTheManualDoes() throws IOException {
        String manual = Files.readString(Path.of("..", "docs", "reference", "configuration.md"));

        List<MatchResult> settings =
                SETTING.matcher(answer("--server.port=0", "--help")).results().toList();

        assertThat(settings).hasSizeGreaterThanOrEqualTo(10).allSatisfy(setting -> {
            String name = setting.group(1).replaceFirst("\\[0].*", "");
            String ofTheManual = manual.lines()
                    .filter(line -> line.startsWith("| `" + name + "` |"))
                    .findFirst()
                    .orElse("");
            assertThat(ofTheManual).as(name).isNotEmpty();
            if (setting.group(2) != null) {
                assertThat(ofTheManual).contains("| `" + setting.group(2) + "` |");
            }
        });
    }

    @Test
    void helpFitsATerminalAndNamesPagesThatExist() {
        String help = answer("--help");

        assertThat(help.lines()).allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(120));
        assertThat(Pattern.compile("docs/[a-z/]+\\.md").matcher(help).results())
                .hasSize(2)
                .allSatisfy(page -> assertThat(Path.of("..", page.group())).exists());
    }

    @Test
    void versionIsOneLineThatNamesJavaToo() {
        assertThat(answer("--version"))
                .startsWith("Assent coordinator ")
                .endsWith("Java " + Runtime.version() + "\n")
                .hasLineCount(1);
    }

    private static String answer(String... arguments) {
        return Objects.requireNonNull(CommandLine.answer(List.of(arguments)));
    }
}
