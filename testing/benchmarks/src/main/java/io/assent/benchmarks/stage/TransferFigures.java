package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The results of the alternating rounds of transfers on one database engine. */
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

    private double ratio(TransferLoad load, Approach first, Approach second, ToDoubleFunction<TransferSlice> figure) {
        Rounds<TransferSlice> none = new Rounds<>();
        return of(load).getOrDefault(first, none).over(of(load).getOrDefault(second, none), figure);
    }

    /** Returns the throughput and latency of the coordinated approaches under each load. */
    Table throughput(Approach reference) {
        Table table = new Table("Load", "Variant", "Transfers/s", "p50 ms", "Rate relative to " + reference.title());
        loads.forEach((load, approaches) -> approaches.forEach((approach, rounds) -> {
            if (approach.isCoordinated()) {
                table.row(
                        load.title(),
                        approach.title(),
                        rounds.withRange(TransferSlice::rate),
                        rounds.median(TransferSlice::median),
                        approach == reference ? "" : ratio(load, approach, reference, TransferSlice::rate));
            }
        }));
        return table;
    }

    /** Returns the CPU time of each kind of process, and the HTTP exchanges, under the usual load. */
    Table costByProcess() {
        Table table = new Table(
                "Per transfer, " + TransferLoad.USUAL.title(),
                "Coordinators, core-us",
                "Services, core-us",
                "Databases, core-us",
                "HTTP requests to / from the coordinators");
        of(TransferLoad.USUAL)
                .forEach((approach, rounds) -> table.row(
                        approach.title(),
                        rounds.median(TransferSlice::coordinators),
                        rounds.median(TransferSlice::services),
                        rounds.median(TransferSlice::databases),
                        approach.usesAssent() ? describeExchanges(rounds) : ""));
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
        TransferLoad usual = TransferLoad.USUAL;
        for (Approach assent : ASSENT_VARIANTS) {
            report.target(
                    "transfers",
                    assent.title() + ": HTTP exchanges with the coordinator per transfer, " + usual.title(),
                    Limit.atMost(1.8, ""),
                    of(usual)
                            .getOrDefault(assent, new Rounds<>())
                            .median(slice -> slice.exchanges().total()));
            report.target(
                    "transfers",
                    assent.title() + ": CPU time of the databases relative to Seata XA, " + usual.title(),
                    Limit.atMost(1.2, " x"),
                    ratio(usual, assent, Approach.SEATA_XA, TransferSlice::databases));
            loads.keySet()
                    .forEach(load ->
                            reportRate(report, "transfers", load, assent, Approach.SEATA_XA, minimumOnOneHost(load)));
        }
    }

    private static double minimumOnOneHost(TransferLoad load) {
        if (load.contended()) {
            return 0.7;
        }
        return load.callers() == 1 ? 0.85 : 0.8;
    }

    void reportTargetsInProduction(Report report) {
        for (Approach assent : ASSENT_VARIANTS) {
            loads.keySet().forEach(load -> reportRate(report, "production", load, assent, Approach.SEATA_XA, 1.3));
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
                assent.title() + ": transfers per second relative to " + reference.title() + ", " + load.title(),
                Limit.atLeast(minimum, " x"),
                ratio(load, assent, reference, TransferSlice::rate));
    }
}
