package io.assent.compliance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the command line's handling of bad input, and its list of scenarios. */
class ComplianceKitTest {

    @Test
    void rejectsAnUnknownScenarioAndListsTheKnownOnes() {
        assertThat(errorOf("--only", "comit")).contains("'comit' is not one of the scenarios", "contention");
    }

    @Test
    void rejectsAnEmptySelection() {
        assertThat(errorOf("--only", "lost-commit,abort", "--skip", "LOST_COMMIT, abort"))
                .contains("No scenario is selected");
    }

    @Test
    void rejectsATimeoutWithoutAUnitOrOutOfRange() {
        for (String timeout : List.of("30", "0s", "6m")) {
            assertThat(errorOf("--timeout", timeout)).contains("from 1s to 5m");
        }
    }

    @Test
    void namesAMissingCoordinatorJar() {
        assertThat(errorOf("--timeout", "2m", "--coordinator", "missing.jar"))
                .contains("missing.jar", "Build the coordinator");
    }

    @Test
    void helpListsEachScenarioWithItsRule() {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);

        assertThat(ComplianceKit.execute(out, out, "--help")).isZero();

        assertThat(Scenario.values())
                .allSatisfy(scenario ->
                        assertThat(text.toString()).containsIgnoringWhitespaces(scenario + scenario.rule()));
    }

    private static String errorOf(String... options) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        String[] arguments = Stream.concat(Stream.of("--service", "true"), Stream.of(options))
                .toArray(String[]::new);
        assertThat(ComplianceKit.execute(out, out, arguments)).isEqualTo(2);
        return text.toString();
    }
}
