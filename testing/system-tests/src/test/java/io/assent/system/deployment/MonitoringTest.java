package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import io.assent.system.RequiredProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Tests that the alerts fire under the right conditions and link to instructions for operators. */
@Tag(FullTierPart.PAGES)
class MonitoringTest {

    private static final Path PROMETHEUS = Repository.path("deploy/prometheus");
    private static final Path TESTS = PROMETHEUS.resolve("alerts-test.yaml");
    private static final Path TESTS_OVER_DAYS = PROMETHEUS.resolve("alerts-days-test.yaml");
    private static final Path DOCS = Repository.path("docs");
    private static final RequiredProgram PROMTOOL = new RequiredProgram("promtool", "prometheus");

    /** The part of an alert that this test reads. */
    private record Alert(String name, String severity, String summary, String description, String runbook) {

        static Alert of(Map<String, ?> rule) {
            Map<?, ?> annotations = (Map<?, ?>) rule.get("annotations");
            Map<?, ?> labels = (Map<?, ?>) rule.get("labels");
            return new Alert(
                    String.valueOf(rule.get("alert")),
                    String.valueOf(labels.get("severity")),
                    Objects.toString(annotations.get("summary"), ""),
                    Objects.toString(annotations.get("description"), ""),
                    String.valueOf(annotations.get("runbook")));
        }
    }

    private static List<Alert> alerts() throws IOException {
        Map<String, List<Map<String, List<Map<String, ?>>>>> file =
                new Yaml().load(Files.readString(PROMETHEUS.resolve("alerts.yaml")));
        return file.get("groups").stream()
                .flatMap(group -> group.get("rules").stream())
                .map(Alert::of)
                .toList();
    }

    @Test
    @SystemTest
    void eachAlertFiresOnlyForItsCondition() {
        PROMTOOL.check("test", "rules", TESTS.toString(), TESTS_OVER_DAYS.toString());
    }

    @Test
    void everyAlertHasATest() throws IOException {
        String tests = Files.readString(TESTS) + Files.readString(TESTS_OVER_DAYS);

        assertThat(alerts())
                .isNotEmpty()
                .allSatisfy(alert -> assertThat(tests).contains("alertname=\"" + alert.name() + "\""));
    }

    @Test
    @SystemTest
    void prometheusConfigurationIsValid() {
        PROMTOOL.check(
                "check",
                "config",
                "--syntax-only",
                PROMETHEUS.resolve("prometheus.yaml").toString());
    }

    @Test
    void everyAlertHasASeverityASummaryAndADescription() throws IOException {
        assertThat(alerts()).allSatisfy(alert -> {
            assertThat(alert.severity()).isIn("critical", "warning");
            assertThat(alert.summary()).isNotBlank();
            assertThat(alert.description()).isNotBlank();
        });
    }

    @Test
    void everyAlertLinksToARunbookSection() throws IOException {
        Path runbook = DOCS.resolve("operating/runbook.md");
        List<String> sections = Pattern.compile("(?m)^#+ (.*)$")
                .matcher(Files.readString(runbook))
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9 -]", "")
                        .replace(' ', '-'))
                .map(anchor -> "docs/operating/runbook.md#" + anchor)
                .toList();

        assertThat(alerts()).extracting(Alert::runbook).isSubsetOf(sections);
    }
}
