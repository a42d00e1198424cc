package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the metrics reference lists every metric in the main sources and every released tag. */
class MetricsPageTest {

    private static final Path PAGE = Repository.path("docs/reference/metrics.md");
    private static final Path RELEASES = Path.of("src", "test", "resources", "released");
    private static final List<String> MODULES = List.of("coordinator", "participant-sdk", "libraries/transport");

    /** A table row. The groups are the metric's name and its tags. */
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(assent\\.[a-z.]+)` \\|[^|]+\\|([^|]+)\\|");

    private static final Pattern TAG = Pattern.compile("`([a-z]+)`");
    private static final Pattern CREATES_METERS =
            Pattern.compile("(Counter|Gauge|Timer|Summary)\\.builder\\(|Observation\\.(create|start)");
    private static final Pattern NAME_LITERAL = Pattern.compile("\"(assent(?:\\.[a-z]+)+)\"");

    /** The SDK concatenates these names, so they do not occur as literals. */
    private static final Set<String> CONCATENATED = Set.of("assent.commit", "assent.abort");

    private static final String SPAN_ATTRIBUTE = "assent.transaction.id";

    @Test
    void listsExactlyTheMetricsInTheSources() throws IOException {
        Set<String> names = new TreeSet<>(CONCATENATED);
        for (String module : MODULES) {
            for (Path file : files(Repository.path(module, "src/main/java"), ".java")) {
                String source = Files.readString(file);
                if (CREATES_METERS.matcher(source).find()) {
                    NAME_LITERAL.matcher(source).results().forEach(name -> names.add(name.group(1)));
                }
            }
        }
        names.remove(SPAN_ATTRIBUTE);

        assertThat(rows()).extracting(row -> row.group(1)).hasSameElementsAs(names);
    }

    @Test
    void listsEveryReleasedTag() throws IOException {
        Set<String> documented = new TreeSet<>();
        for (MatchResult row : rows()) {
            String meter = "meter " + row.group(1);
            documented.add(meter);
            TAG.matcher(row.group(2)).results().forEach(tag -> documented.add(meter + " " + tag.group(1)));
        }
        Set<String> released = new TreeSet<>();
        for (Path release : files(RELEASES, ".txt")) {
            Files.readAllLines(release).stream()
                    .filter(line -> line.startsWith("meter "))
                    .forEach(released::add);
        }

        assertThat(released).isNotEmpty().isSubsetOf(documented);
    }

    private static List<MatchResult> rows() throws IOException {
        return ROW.matcher(Files.readString(PAGE)).results().toList();
    }

    private static List<Path> files(Path directory, String extension) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(extension)).toList();
        }
    }
}
