package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** The results of the alternating rounds of transfers and orders on one database engine. */
final class TransferFigures {

    private static final TransferLoad ONE_CALLER = new TransferLoad(Operation.TRANSFERS, 1, false);

    private final Map<TransferLoad, Map<Approach, Rounds<TransferSlice>>> loads = new LinkedHashMap<>();

    void add(TransferLoad load, Approach approach, TransferSlice slice) {
        of(load).computeIfAbsent(approach, none -> new Rounds<>()).add(slice);
    }

    private Map<Approach, Rounds<TransferSlice>> of(TransferLoad load) {
        return loads.computeIfAbsent(load, none -> new EnumMap<>(Approach.class));
    }

    private Rounds<TransferSlice> of(TransferLoad load, Approach approach) {
        return of(load).getOrDefault(approach, new Rounds<>());
    }

    private double ratio(TransferLoad load, Approach first, Approach second, ToDoubleFunction<TransferSlice> figure) {
        return of(load, first).over(of(load, second), figure);
    }

    /** Returns the throughput and latency under each load, with a column for each approach. */
    Table throughput(List<Approach> approaches, Approach reference) {
        List<String> header = new ArrayList<>(List.of("Load"));
        approaches.forEach(approach -> header.add(approach.title() + ", per second"));
        header.addAll(List.of("Relative to " + reference.title(), "p50 ms"));
        Table table = new Table(header.toArray(String[]::new));
        for (TransferLoad load : loads.keySet()) {
            List<String> row = new ArrayList<>(List.of(load.operation().title() + ", " + load.title()));
            approaches.forEach(approach ->
                    row.add(of(load).containsKey(approach) ? of(load, approach).withRange(TransferSlice::rate) : ""));
            List<Approach> measured =
                    approaches.stream().filter(of(load)::containsKey).toList();
            row.add(join(measured.stream()
                    .filter(approach -> approach != reference)
                    .mapToDouble(approach -> ratio(load, approach, reference, TransferSlice::rate))));
            row.add(join(
                    measured.stream().mapToDouble(approach -> of(load, approach).median(TransferSlice::median))));
            table.row(row.toArray());
        }
        return table;
    }

    private static String join(DoubleStream numbers) {
        return numbers.mapToObj(Table::number).collect(Collectors.joining(" / "));
    }

    /** Returns the CPU time of each kind of process, and the HTTP exchanges, under the usual load. */
    Table costByProcess() {
        Table table = new Table(
                TransferLoad.USUAL.title(),
                "Coordinators, core-us",
                "Services, core-us",
                "Databases, core-us",
                "HTTP requests to / from the coordinators");
        for (Operation operation : Operation.values()) {
            loads.getOrDefault(TransferLoad.usual(operation), Map.of())
                    .forEach((approach, rounds) -> table.row(
                            approach.title() + ", per " + operation.singular(),
                            rounds.median(TransferSlice::coordinators),
                            rounds.median(TransferSlice::services),
                            rounds.median(TransferSlice::databases),
                            approach.usesAssent() ? describeExchanges(rounds) : ""));
        }
        return table;
    }

    static String describeExchanges(Rounds<TransferSlice> rounds) {
        return Table.number(rounds.median(slice -> slice.exchanges().received())) + " / "
                + Table.number(rounds.median(slice -> slice.exchanges().sent()));
    }

    /** Returns a sentence about the mean number of cores that something used in each product's windows. */
    String describeCores(String subject, ToDoubleFunction<TransferSlice> cores) {
        Map<Approach, DoubleSummaryStatistics> windows = new EnumMap<>(Approach.class);
        loads.values()
                .forEach(approaches -> approaches.forEach((approach, rounds) -> rounds.all().stream()
                        .mapToDouble(cores)
                        .forEach(windows.computeIfAbsent(approach.owner(), none -> new DoubleSummaryStatistics()))));
        return windows.entrySet().stream()
                .map(entry -> Table.number(entry.getValue().getAverage()) + " cores in the windows of "
                        + entry.getKey().title())
                .collect(Collectors.joining(", and ", subject + " used ", "."));
    }

    void reportTargetsOnOneHost(Report report) {
        loads.keySet().forEach(load -> reportRates(report, "transfers", load, minimumOnOneHost(load)));
        if (loads.containsKey(ONE_CALLER) && loads.containsKey(TransferLoad.ONE_ROW)) {
            for (Approach assent : variantsOfAssent(TransferLoad.ONE_ROW)) {
                report.target(
                        "transfers",
                        assent.title() + ": transfers per second relative to 1 caller, " + TransferLoad.ONE_ROW.title(),
                        Limit.atLeast(0.9, " x"),
                        of(TransferLoad.ONE_ROW, assent).over(of(ONE_CALLER, assent), TransferSlice::rate));
            }
        }
    }

    private static double minimumOnOneHost(TransferLoad load) {
        return load.contended() ? 0.5 : 0.55;
    }

    void reportTargetsInProduction(Report report) {
        loads.keySet().forEach(load -> reportRates(report, "production", load, minimumInProduction(load)));
    }

    private static double minimumInProduction(TransferLoad load) {
        if (load.contended()) {
            return 0.9;
        }
        return load.callers() == 1 ? 1.6 : 1.15;
    }

    private List<Approach> variantsOfAssent(TransferLoad load) {
        return of(load).keySet().stream().filter(Approach::usesAssent).toList();
    }

    private void reportRates(Report report, String stage, TransferLoad load, double minimum) {
        for (Approach assent : variantsOfAssent(load)) {
            report.target(
                    stage,
                    assent.title() + ": " + load.operation().plural() + " per second relative to Seata XA, "
                            + load.title(),
                    Limit.atLeast(minimum, " x"),
                    ratio(load, assent, Approach.SEATA_XA, TransferSlice::rate));
        }
    }
}
