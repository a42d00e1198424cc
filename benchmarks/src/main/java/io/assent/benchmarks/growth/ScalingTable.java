package io.assent.benchmarks.growth;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;

/** Checks that time and memory grow at most linearly when an input grows tenfold. */
final class ScalingTable {

    /** The scale factor. */
    static final int TIMES = 10;

    /** Linear growth plus 10% for noise. */
    private static final Limit AS_FAST = Limit.atMost(11, " x");

    private static final double MB = 1e6;

    private final Report report;
    private final Table table = new Table("Input", "Measurement", "Once", "Ten times", "Growth");

    ScalingTable(Report report) {
        this.report = report;
    }

    /**
     * Records a duration at both scales.
     *
     * @param amount the input that was scaled
     * @param what the measured operation and its unit
     */
    void time(String amount, String what, double once, double scaled) {
        double growth = scaled / once;
        report.target("growth", "ten times the " + amount + ": " + what, AS_FAST, growth);
        table.row(amount, what, once, scaled, Table.number(growth) + " x");
    }

    /** Records memory use at both scales. Values are raised to at least 1 MB to mask garbage collection noise. */
    void memory(String amount, String what, long once, long scaled) {
        time(amount, what + ", MB", Math.max(1, once / MB), Math.max(1, scaled / MB));
    }

    /** Adds the recorded values to the report. */
    void addToReport() {
        report.section(
                "Ten times as much",
                "Linear growth is 10 x, and another 10% is allowed for noise. Memory is the"
                        + " leader's live heap above its idle level, counted as at least 1 MB.",
                table);
    }
}
