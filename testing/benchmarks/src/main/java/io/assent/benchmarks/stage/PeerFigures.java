package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.report.LatencyChart;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.benchmarks.stage.PeerFixture.Approach;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The results of the alternating Assent and Narayana rounds. */
final class PeerFigures {

    private static final double WARM = 0.8;

    private final Map<Cell, Rounds<Measured>> cells =
            new TreeMap<>(Comparator.comparingInt(Cell::callers).thenComparing(Cell::approach));

    /** A combination of client and caller count. */
    record Cell(Approach approach, int callers) {}

    void add(Cell cell, Measured measured) {
        cells.computeIfAbsent(cell, none -> new Rounds<>()).add(measured);
    }

    private Rounds<Measured> of(Approach approach, int callers) {
        return cells.getOrDefault(new Cell(approach, callers), new Rounds<>());
    }

    /** Returns a sentence about the consecutive windows of a new cluster's first load, which had the given cell. */
    String describeWarmUp(Cell cell, List<Measured> windows) {
        double warm = of(cell.approach(), cell.callers()).median(Measured::rate);
        double seconds = 0;
        for (Measured window : windows) {
            seconds += window.seconds();
            if (window.rate() >= WARM * warm) {
                return "The new cluster reached 80% of its warm throughput after " + Math.round(seconds)
                        + " s of load.";
            }
        }
        return "The new cluster had not reached 80% of its warm throughput after " + Math.round(seconds)
                + " s of load.";
    }

    /** Returns the median ratio of the throughput to Narayana's with as many callers. */
    double overNarayana(Approach approach, int callers) {
        return of(approach, callers).over(of(Approach.REST_AT, callers), Measured::rate);
    }

    private static double medianLatency(Rounds<Measured> rounds) {
        return rounds.median(measured -> measured.tally().latency().p50());
    }

    /** Returns a table with one row for each combination. */
    Table table() {
        Table table = new Table(
                "Callers", "Client", "tx/s", "p50 ms", "p99 ms", "core-us", "Throughput relative to Narayana");
        cells.forEach((cell, rounds) -> table.row(
                cell.callers(),
                cell.approach().title(),
                rounds.withRange(Measured::rate),
                medianLatency(rounds),
                rounds.median(measured -> measured.tally().latency().p99()),
                rounds.median(measured -> measured.perTransaction(PeerFixture.CPU)),
                cell.approach() == Approach.REST_AT ? "" : overNarayana(cell.approach(), cell.callers())));
        return table;
    }

    /** Returns the chart of latency against throughput. */
    LatencyChart chart() {
        return new LatencyChart(Stream.of(Approach.SDK, Approach.REST, Approach.REST_AT)
                .map(approach -> new LatencyChart.Series(approach.title(), points(approach)))
                .toList());
    }

    private List<LatencyChart.Point> points(Approach approach) {
        return cells.entrySet().stream()
                .filter(cell -> cell.getKey().approach() == approach)
                .map(cell -> new LatencyChart.Point(
                        cell.getKey().callers(),
                        cell.getValue().median(Measured::rate),
                        medianLatency(cell.getValue())))
                .toList();
    }

    /** Reports the transactions that failed, and the targets whose caller counts were measured. */
    void reportFailuresAndTargets(Report report) {
        cells.forEach((cell, rounds) -> {
            List<Tally> tallies = rounds.all().stream().map(Measured::tally).toList();
            if (tallies.stream().anyMatch(tally -> !tally.failures().isEmpty())) {
                report.failedRequests(cell.approach().title() + ", " + cell.callers() + " callers, not committed: "
                        + Tally.describeFailures(tallies) + ".");
            }
            if (cell.equals(new Cell(Approach.SDK, 1))) {
                report.target(
                        Target.LATENCY_OF_1,
                        rounds.over(
                                of(Approach.REST, 1),
                                measured -> measured.tally().latency().p50()));
            } else if (cell.equals(new Cell(Approach.REST, 16))) {
                report.target(Target.REST_THROUGHPUT_OF_16, overNarayana(Approach.REST, 16));
            } else if (cell.equals(new Cell(Approach.SDK, 64))) {
                report.target(Target.THROUGHPUT_OF_64, overNarayana(Approach.SDK, 64));
            } else if (cell.equals(new Cell(Approach.SDK, 256))) {
                report.target(Target.THROUGHPUT_OF_256, overNarayana(Approach.SDK, 256));
            }
        });
    }
}
