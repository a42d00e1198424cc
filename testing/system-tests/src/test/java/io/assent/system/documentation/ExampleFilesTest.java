package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the pages show the code of the files in {@code docs/examples}, which the tests of the guides run. */
@Tag(FullTierPart.PAGES)
class ExampleFilesTest {

    /** A line with a path in code style and a colon, followed by a fenced block with a part of that file. */
    private static final Pattern FILE = Pattern.compile("(?ms)^`([\\w./-]+)`:\n\n```\\w+\n(.*?)^```$");

    @ParameterizedTest
    @ValueSource(strings = {"docs/getting-started/tutorial.md", "docs/developing/testing.md"})
    void everySourceBlockIsAPartOfTheFileThatItNames(String path) throws IOException {
        String page = Files.readString(Repository.path(path));
        Map<String, String> files = ExampleFiles.of("tutorial");

        assertThat(FILE.matcher(page).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(files.get(block.group(1)))
                        .as(block.group(1))
                        .containsIgnoringWhitespaces(block.group(2)));
        assertThat(FILE.matcher(page).replaceAll(""))
                .as("Each block of source code must follow its path")
                .doesNotContain("```java", "```properties", "```sql", "```xml");
    }

    @ParameterizedTest
    @CsvSource({"typescript, typescript.md typescript-sagas.md", "python, python.md"})
    void guideShowsEachFileInOneOrMoreWholeBlocks(String client, String pages) throws IOException {
        List<String> blocks = new ArrayList<>();
        for (String page : pages.split(" ", 0)) {
            blocks.addAll(CodeBlocks.of("docs/developing/" + page));
        }

        assertThat(ExampleFiles.of(client)).isNotEmpty().allSatisfy((name, content) -> {
            String rest = content;
            for (String block : blocks) {
                if (rest.startsWith(block + "\n")) {
                    rest = rest.substring(block.length()).stripLeading();
                }
            }
            assertThat(rest)
                    .as("The part of %s that the guide does not show", name)
                    .isEmpty();
        });
    }
}
