package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.PeerFixture.Approach;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The results of the alternating Assent and Narayana rounds. */
final class PeerFigures {

    private final Map<Cell, List<Measured>> rounds = new LinkedHashMap<>();

    private List<Measured> first = List.of();

    /** A combination of client and caller count. */
    record Cell(Approach approach, int callers) {}

    void add(Cell cell, Measured measured) {
        rounds.computeIfAbsent(cell, none -> new ArrayList<>()).add(measured);
    }

    /** Records the windows of the cluster's first load, which uses the SDK with many callers. */
    void first(List<Measured> windows) {
        first = windows;
    }

    /** Returns the seconds until the end of the first window that reached 80% of the warm rate, or NaN if none did. */
    double secondsUntilWarm() {
        double warm = median(of(Approach.SDK, PeerStage.MANY), Measured::rate);
        double seconds = 0;
        for (Measured window : first) {
            seconds += window.seconds();
            if (window.rate() >= 0.8 * warm) {
                return seconds;
            }
        }
        return Double.NaN;
    }

    /** Formats the rates of the first load. */
    String firstRates() {
        return first.stream()
                .map(window -> Table.number(window.rate()))
                .collect(Collectors.joining(" / ", "The first load, tx/s in equal windows: ", "."));
    }

    private List<Measured> of(Approach approach, int callers) {
        return rounds.getOrDefault(new Cell(approach, callers), List.of());
    }

    /** Returns the median ratio of a measurement to Narayana's at the same caller count. */
    double overNarayana(Approach approach, int callers, ToDoubleFunction<Measured> figure) {
        return ratio(of(approach, callers), of(Approach.REST_AT, callers), figure);
    }

    private static double ratio(List<Measured> ours, List<Measured> theirs, ToDoubleFunction<Measured> figure) {
        return KillStage.median(IntStream.range(0, ours.size())
                .mapToObj(i -> figure.applyAsDouble(ours.get(i)) / figure.applyAsDouble(theirs.get(i)))
                .toList());
    }

    private static double median(List<Measured> all, ToDoubleFunction<Measured> figure) {
        return KillStage.median(all.stream().map(figure::applyAsDouble).toList());
    }

    private static String withSpread(List<Measured> all, ToDoubleFunction<Measured> figure) {
        DoubleSummaryStatistics spread = all.stream().mapToDouble(figure).summaryStatistics();
        return Table.number(median(all, figure)) + " (" + Table.number(spread.getMin()) + "–"
                + Table.number(spread.getMax()) + ")";
    }

    private static double cost(Measured measured) {
        return measured.perTransaction(PeerFixture.CPU);
    }

    private static double messages(Measured measured) {
        return measured.perTransaction(PeerFixture.MESSAGES);
    }

    private static double typical(Measured measured) {
        return measured.tally().latency().p50();
    }

    /** Returns a table with one row for each combination. */
    Table table() {
        Table table = new Table(
                "callers",
                "transactions by",
                "tx/s",
                "p50 ms",
                "coordinators' core-us/tx",
                "messages/tx",
                "rate over Narayana's",
                "errors");
        rounds.forEach((cell, all) -> table.row(
                cell.callers(),
                cell.approach().title(),
                withSpread(all, Measured::rate),
                median(all, PeerFigures::typical),
                withSpread(all, PeerFigures::cost),
                median(all, PeerFigures::messages),
                cell.approach() == Approach.REST_AT
                        ? ""
                        : Table.number(overNarayana(cell.approach(), cell.callers(), Measured::rate)) + " x",
                String.join(
                        "; ", all.stream().map(ClosedStage::errors).distinct().toList())));
        return table;
    }

    /** Records the measurements that have targets. */
    void targets(Report report) {
        for (int callers : List.of(PeerStage.FEW, PeerStage.MANY)) {
            overBaseline(report, Approach.SDK, Approach.BASELINE_SDK, callers);
            overBaseline(report, Approach.REST, Approach.BASELINE_REST, callers);
        }
        rate(report, "S1", Approach.SDK, PeerStage.FEW, 5);
        rate(report, "S1", Approach.SDK, PeerStage.MANY, 5);
        cost(report, PeerStage.FEW, 200);
        cost(report, PeerStage.MANY, 150);
        rate(report, "S3", Approach.REST, PeerStage.FEW, 2.2);
        rate(report, "S3", Approach.REST, PeerStage.MANY, 3);
        report.target(
                "S4", "from the first request to 80 % of the warm rate", Limit.atMost(45, " s"), secondsUntilWarm());
        report.target(
                "S5",
                Approach.REST.title() + ", one caller: p50 over Narayana's",
                Limit.atMost(1.2, " x"),
                overNarayana(Approach.REST, 1, PeerFigures::typical));
    }

    private void overBaseline(Report report, Approach approach, Approach baseline, int callers) {
        if (!of(baseline, callers).isEmpty()) {
            report.target(
                    "baseline",
                    approach.title() + ", " + callers + " callers: rate over the baseline's",
                    Limit.atLeast(0.9, " x"),
                    ratio(of(approach, callers), of(baseline, callers), Measured::rate));
        }
    }

    private void rate(Report report, String number, Approach approach, int callers, double least) {
        report.target(
                number,
                approach.title() + ", " + callers + " callers: rate over Narayana's",
                Limit.atLeast(least, " x"),
                overNarayana(approach, callers, Measured::rate));
    }

    private void cost(Report report, int callers, double most) {
        report.target(
                "S2",
                Approach.SDK.title() + ", " + callers + " callers: all coordinators",
                Limit.atMost(most, " core-us/tx"),
                median(of(Approach.SDK, callers), PeerFigures::cost));
    }
}
