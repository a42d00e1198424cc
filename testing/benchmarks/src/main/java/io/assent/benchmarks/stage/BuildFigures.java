package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Ratio;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** The results of a {@link BuildComparison}. */
final class BuildFigures {

    private static final RunningBuild.Counts UNCOUNTED = new RunningBuild.Counts(Double.NaN, Double.NaN, Double.NaN);

    private record Row(TransferLoad load, String build) {}

    private final Map<Row, Rounds<TransferSlice>> rows = new LinkedHashMap<>();
    private final Map<Row, RunningBuild.Counts> counts = new HashMap<>();

    void add(TransferLoad load, String build, TransferSlice round) {
        rows.computeIfAbsent(new Row(load, build), none -> new Rounds<>()).add(round);
    }

    void add(TransferLoad load, String build, RunningBuild.Counts counted) {
        counts.put(new Row(load, build), counted);
    }

    void report(String stage, String engine, Report report) {
        report.section("Builds on " + engine);
        rows.keySet().stream()
                .map(row -> row.load.operation())
                .distinct()
                .forEach(operation -> report(stage, operation, report));
    }

    private void report(String stage, Operation operation, Report report) {
        Table ratios = new Table(
                "Load", "Baseline", "CPU time", "Coordinators", "Services", "Databases", "Rate", "Median latency");
        rows.forEach((row, baseline) -> {
            if (row.load.operation() == operation && !row.build.equals(Build.CURRENT)) {
                Rounds<TransferSlice> current = Objects.requireNonNull(rows.get(new Row(row.load, Build.CURRENT)));
                Ratio cost = current.relativeTo(baseline, TransferSlice::cost);
                Ratio rate = current.relativeTo(baseline, TransferSlice::rate);
                ratios.row(
                        row.load.title(),
                        row.build,
                        cost,
                        current.relativeTo(baseline, TransferSlice::coordinators),
                        current.relativeTo(baseline, TransferSlice::services),
                        current.relativeTo(baseline, TransferSlice::databases),
                        rate,
                        current.relativeTo(baseline, TransferSlice::median));
                report.target(
                        stage,
                        operation.title() + " per second relative to " + row.build + ", " + row.load.title(),
                        Limit.atLeast(0.95, " x"),
                        rate.mean());
                report.target(
                        stage,
                        "CPU time per " + operation.singular() + " relative to " + row.build + ", " + row.load.title(),
                        Limit.atMost(1.05, " x"),
                        cost.mean());
            }
        });
        report.paragraph(
                operation.title() + " of this build relative to each baseline, with 95% confidence intervals:");
        report.paragraph(ratios.toString());
        report.paragraph("The work of one " + operation.singular() + ":");
        report.paragraph(work(operation).toString());
    }

    private Table work(Operation operation) {
        Table table = new Table(
                "Load",
                "Build",
                "core-us in coordinators / services / databases",
                "p50 ms",
                "HTTP requests to / from the coordinators",
                "Statements",
                "Context switches",
                "kB allocated in coordinators / services");
        rows.forEach((row, rounds) -> {
            if (row.load.operation() != operation) {
                return;
            }
            RunningBuild.Counts counted = counts.getOrDefault(row, UNCOUNTED);
            table.row(
                    row.load.title(),
                    row.build,
                    join(
                            rounds.median(TransferSlice::coordinators),
                            rounds.median(TransferSlice::services),
                            rounds.median(TransferSlice::databases)),
                    rounds.median(TransferSlice::median),
                    TransferFigures.describeExchanges(rounds),
                    counted.statements(),
                    rounds.median(TransferSlice::switches),
                    join(counted.coordinatorBytes() / 1e3, counted.serviceBytes() / 1e3));
        });
        return table;
    }

    private static String join(double... numbers) {
        return Arrays.stream(numbers).mapToObj(Table::number).collect(Collectors.joining(" / "));
    }
}
