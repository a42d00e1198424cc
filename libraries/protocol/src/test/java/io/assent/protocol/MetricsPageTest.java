package io.assent.protocol;

import static io.assent.protocol.GeneratedPage.code;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the metrics reference matches the meters in the main sources, and lists every released name and tag. A
 * meter without a description fails the test. The stored page has only the names, which {@code -Dassent.docs=write}
 * regenerates, and the page for the site has all details.
 */
@Tag(FullTierPart.PAGES)
class MetricsPageTest {

    private static final String PAGE = "metrics.md";
    private static final String COORDINATOR = "coordinator";
    private static final String SDK = "participant-sdk";
    private static final String MAIN = "src/main/java";
    private static final String RELEASES = "testing/system-tests/src/test/resources/released";

    /** Observations have no descriptions, so their table is written by hand. */
    private static final Pattern OBSERVATION = Pattern.compile("Observation\\.\\w+\\(\\s*\"([a-z.]+)\",");

    @Test
    void pageListsEveryMeterAndEveryReleasedTag() throws IOException {
        GeneratedPage.verifyParts(PAGE, Map.of("coordinator", names(COORDINATOR), "sdk", names(SDK)));
        ReferencePage page =
                GeneratedPage.writePartsForSite(PAGE, Map.of("coordinator", table(COORDINATOR), "sdk", table(SDK)));

        Set<String> documented = new TreeSet<>();
        for (List<String> row : page.table("Metric")) {
            String meter = "meter " + row.getFirst();
            documented.add(meter);
            Stream.of(row.get(2).split(", ", -1)).forEach(tag -> documented.add(meter + " " + tag));
        }
        try (Stream<Path> files = Files.list(Repository.path(RELEASES))) {
            assertThat(files.filter(file -> file.toString().endsWith(".txt"))
                            .map(Sources::read)
                            .flatMap(String::lines))
                    .filteredOn(line -> line.startsWith("meter "))
                    .isNotEmpty()
                    .isSubsetOf(documented);
        }
    }

    @Test
    void pageListsEveryObservation() throws IOException {
        List<String> documented = ReferencePage.read(PAGE).table("Metric").stream()
                .map(List::getFirst)
                .toList();

        assertThat(sourcesOf(SDK)
                        .flatMap(source -> OBSERVATION.matcher(source).results().map(name -> name.group(1))))
                .isNotEmpty()
                .isSubsetOf(documented);
    }

    private static String names(String module) throws IOException {
        return meters(module).stream().map(meter -> code(meter.name())).collect(Collectors.joining(", "));
    }

    private static String table(String module) throws IOException {
        return GeneratedPage.table(
                meters(module).stream().map(MetricsPageTest::row), "Metric", "Type", "Tags", "Meaning");
    }

    private static List<DeclaredMeter> meters(String module) throws IOException {
        List<DeclaredMeter> meters = sourcesOf(module)
                .flatMap(DeclaredMeter::in)
                .filter(meter -> meter.name().startsWith("assent."))
                .distinct()
                .sorted(Comparator.comparing(DeclaredMeter::name))
                .toList();
        assertThat(meters).filteredOn(meter -> meter.description().isBlank()).isEmpty();
        assertThat(meters).map(DeclaredMeter::name).doesNotHaveDuplicates();
        return meters;
    }

    private static List<String> row(DeclaredMeter meter) {
        return List.of(
                code(meter.name()),
                meter.unit().isEmpty() ? meter.type() : meter.type() + ", in " + meter.unit(),
                meter.tags().stream().map(GeneratedPage::code).collect(Collectors.joining(", ")),
                meter.description() + ".");
    }

    /** Returns the main sources of the module and of the library that both modules use. */
    private static Stream<String> sourcesOf(String module) throws IOException {
        return Stream.concat(Sources.of(module, MAIN).stream(), Sources.of("libraries/transport", MAIN).stream());
    }
}
