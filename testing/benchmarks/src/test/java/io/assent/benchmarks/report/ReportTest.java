package io.assent.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.FullTierPart;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how benchmark results are formatted, compared with their targets and written to the performance page. */
@Tag(FullTierPart.PAGES)
class ReportTest {

    @Test
    void formatsNumbersWithAtLeastThreeSignificantDigits() {
        assertThat(Table.number(12_345.6)).isEqualTo("12,346");
        assertThat(Table.number(45.67)).isEqualTo("45.7");
        assertThat(Table.number(1.234)).isEqualTo("1.23");
        assertThat(Table.number(Double.NaN)).isEqualTo("?");
    }

    @Test
    void rendersAMarkdownTableAndRejectsARowWithTooFewCells() {
        Table table = new Table("callers", "tx/s");
        table.row(64, 1234.5);

        assertThat(table).hasToString("""
                | callers | tx/s |
                | --- | --- |
                | 64 | 1,235 |""");
        assertThatThrownBy(() -> table.row(64)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aMissedTargetIsOnlyReportedButAViolatedRequirementFailsTheRun(@TempDir Path directory) throws IOException {
        Report report = new Report(sink(), sink());
        report.target("growth", "cost", Limit.atMost(300, " us"), 301);
        report.target(Target.GOODPUT, 55);
        report.requireZero("failover", "reversed", 0);
        assertThat(report.hasFailed()).isFalse();

        report.requireZero("failover", "lost", 1);
        assertThat(report.hasFailed()).isTrue();

        Path figures = directory.resolve("new").resolve("figures.md");
        Report.writeAll(List.of(report), figures);
        assertThat(figures).content().isEqualTo("""
                | Stage | Measurement | Target | Measured | Met |
                | --- | --- | --- | --- | --- |
                | growth | cost | At most 300 us | 301 us | **No** |
                | overload | Goodput with plain REST at twice the best rate | At least 55% | 55.0% | Yes |
                | failover | reversed | 0 | 0 | Yes |
                | failover | lost | 0 | 1 | **No** |
                """);
    }

    @Test
    void updatingAPageReplacesOnlyTheResultsAndImagesOfOneStage(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("page.md"), """
                <!-- peers: begin -->
                old
                <!-- peers: end -->
                <!-- startup: begin -->
                old
                <!-- startup: end -->
                """);
        Report report = new Report(sink(), sink());
        report.section("Startup", "new");
        report.image("chart.svg", "A chart", "<svg/>");
        report.target(Target.STARTUP, 3.5);

        new Page(file).update("startup", report);

        assertThat(file).content().isEqualTo("""
                <!-- peers: begin -->
                old
                <!-- peers: end -->
                <!-- startup: begin -->

                new

                ![A chart](chart.svg)

                <!-- startup: end -->
                """);
        assertThat(directory.resolve("chart.svg")).hasContent("<svg/>");
        assertThatThrownBy(() -> new Page(file).requireMarkers("failover"))
                .hasMessageContaining("<!-- failover: begin -->");
        assertThatThrownBy(() -> new Page(directory.resolve("missing.md")).requireMarkers("peers"))
                .hasMessageContaining("Cannot read");
    }

    @Test
    void summarizesRoundsByTheirMedianAndComparesThemPairwise() {
        Rounds<Double> ours = new Rounds<>();
        Rounds<Double> theirs = new Rounds<>();
        assertThat(ours.median(value -> value)).isNaN();
        List.of(60.0, 30.0, 100.0).forEach(ours::add);
        List.of(10.0, 10.0, 25.0).forEach(theirs::add);

        assertThat(ours.withRange(value -> value)).isEqualTo("60.0 (30.0–100)");
        assertThat(ours.max(value -> value)).isEqualTo(100);
        assertThat(ours.over(theirs, value -> value)).isEqualTo(4);
    }

    @Test
    void theChartHasALinearRateAxisAndALogarithmicLatencyAxis() {
        List<LatencyChart.Point> points = List.of(
                new LatencyChart.Point(1, 2_000, 10),
                new LatencyChart.Point(64, 4_000, 100),
                new LatencyChart.Point(256, 0, 0));

        String svg = new LatencyChart(List.of(new LatencyChart.Series("Assent", points))).toSvg();

        // The plot spans x from 70 to 680 for 0 to 4,000, and y from 340 to 50 for 1 to 100 ms.
        assertThat(svg).contains("<polyline points=\"375,195 680,50\"/>", ">Assent<", ">4,000<", ">64<");
    }

    @Test
    void aNanMeasurementMeetsNoLimit() {
        assertThat(Limit.atMost(1, "").isMetBy(Double.NaN)).isFalse();
        assertThat(Limit.atLeast(1, "").isMetBy(Double.NaN)).isFalse();
    }

    private static PrintStream sink() {
        return new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    }
}
