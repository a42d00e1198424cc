package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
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
import java.util.stream.Stream;

/** The results of the alternating rounds of transfers and orders on one database engine. */
final class TransferFigures {

    private static final List<Approach> ASSENT_VARIANTS = List.of(Approach.ASSENT, Approach.LAST_CALL);

    private final Map<TransferLoad, Map<Approach, Rounds<TransferSlice>>> loads = new LinkedHashMap<>();
    private final Rounds<Double> overheads = new Rounds<>();

    void add(TransferLoad load, Approach approach, TransferSlice slice) {
        of(load).computeIfAbsent(approach, none -> new Rounds<>()).add(slice);
    }

    void addOverheadOfSdk(double ratio) {
        overheads.add(ratio);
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

    /** Returns the throughput and latency under each load, with a column for each coordinated approach. */
    Table throughput(List<Approach> approaches, Approach reference) {
        List<String> header = new ArrayList<>(List.of("Load"));
        approaches.forEach(approach -> header.add(approach.title() + ", per second"));
        header.addAll(List.of("Relative to " + reference.title(), "p50 ms"));
        Table table = new Table(header.toArray(String[]::new));
        for (TransferLoad load : loads.keySet()) {
            List<String> row = new ArrayList<>(List.of(load.operation().title() + ", " + load.title()));
            approaches.forEach(approach -> row.add(of(load, approach).withRange(TransferSlice::rate)));
            row.add(join(approaches.stream()
                    .filter(approach -> approach != reference)
                    .mapToDouble(approach -> ratio(load, approach, reference, TransferSlice::rate))));
            row.add(join(approaches.stream()
                    .mapToDouble(approach -> of(load, approach).median(TransferSlice::median))));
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

    /** Returns the cost of each approach under the usual load, compared with two local transactions. */
    Table cost() {
        Table table = new Table(
                "Variant, " + TransferLoad.USUAL.title(),
                "Transfers/s",
                "core-us per transfer",
                "Context switches",
                "CPU share of coordinator / services / databases",
                "Relative CPU time");
        of(TransferLoad.USUAL)
                .forEach((approach, rounds) -> table.row(
                        approach.title(),
                        rounds.median(TransferSlice::rate),
                        rounds.withRange(TransferSlice::cost),
                        rounds.median(TransferSlice::switches),
                        rounds.shares(List.of(
                                TransferSlice::coordinators, TransferSlice::services, TransferSlice::databases)),
                        ratio(TransferLoad.USUAL, approach, Approach.LOCAL, TransferSlice::cost)));
        return table;
    }

    /** Returns a sentence about the mean number of cores that something used in each coordinated approach's windows. */
    String describeCores(String subject, ToDoubleFunction<TransferSlice> cores) {
        Map<Approach, DoubleSummaryStatistics> windows = new EnumMap<>(Approach.class);
        loads.values()
                .forEach(approaches -> approaches.forEach((approach, rounds) -> rounds.all().stream()
                        .mapToDouble(cores)
                        .forEach(windows.computeIfAbsent(approach.owner(), none -> new DoubleSummaryStatistics()))));
        return windows.entrySet().stream()
                .filter(entry -> entry.getKey().isCoordinated())
                .map(entry -> Table.number(entry.getValue().getAverage()) + " cores in the windows of "
                        + entry.getKey().title())
                .collect(Collectors.joining(", and ", subject + " used ", "."));
    }

    String describeOverheadOfSdk() {
        return "With both variants of the local transactions running at the same time, the banks with the SDK used "
                + overheads.withRange(Double::doubleValue) + " times the CPU time per transfer of those without it.";
    }

    void reportTargetsOnOneHost(Report report) {
        TransferLoad orders = TransferLoad.usual(Operation.ORDERS);
        for (Approach assent : ASSENT_VARIANTS) {
            if (loads.containsKey(TransferLoad.USUAL)) {
                reportTargetsOfTransfers(report, assent);
            }
            if (loads.containsKey(orders)) {
                reportRate(report, "transfers", orders, assent, Approach.SEATA_XA, 0.9);
            }
        }
    }

    private void reportTargetsOfTransfers(Report report, Approach assent) {
        TransferLoad usual = TransferLoad.USUAL;
        report.target(
                "transfers",
                assent.title() + ": HTTP exchanges with the coordinator per transfer, " + usual.title(),
                Limit.atMost(1.8, ""),
                of(usual, assent).median(slice -> slice.exchanges().total()));
        report.target(
                "transfers",
                assent.title() + ": CPU time of the databases relative to Seata XA, " + usual.title(),
                Limit.atMost(1.2, " x"),
                ratio(usual, assent, Approach.SEATA_XA, TransferSlice::databases));
        transferLoads()
                .forEach(load ->
                        reportRate(report, "transfers", load, assent, Approach.SEATA_XA, minimumOnOneHost(load)));
    }

    private Stream<TransferLoad> transferLoads() {
        return loads.keySet().stream().filter(load -> load.operation() == Operation.TRANSFERS);
    }

    private static double minimumOnOneHost(TransferLoad load) {
        if (load.contended()) {
            return 0.7;
        }
        return load.callers() == 1 ? 0.85 : 0.8;
    }

    void reportTargetsInProduction(Report report) {
        for (Approach assent : ASSENT_VARIANTS) {
            transferLoads().forEach(load -> reportRate(report, "production", load, assent, Approach.SEATA_XA, 1.3));
        }
    }

    void reportTargetsOfAlternatives(Report report) {
        Approach assent = Approach.LAST_CALL;
        report.target(Target.SDK_OVERHEAD, overheads.median(Double::doubleValue));
        report.target(Target.TRANSFER_COST, ratio(TransferLoad.USUAL, assent, Approach.LOCAL, TransferSlice::cost));
        loads.keySet().forEach(load -> reportRate(report, "alternatives", load, assent, Approach.SEATA_AT, 1));
    }

    private void reportRate(
            Report report, String stage, TransferLoad load, Approach assent, Approach reference, double minimum) {
        report.target(
                stage,
                assent.title() + ": " + load.operation().plural() + " per second relative to " + reference.title()
                        + ", " + load.title(),
                Limit.atLeast(minimum, " x"),
                ratio(load, assent, reference, TransferSlice::rate));
    }
}
