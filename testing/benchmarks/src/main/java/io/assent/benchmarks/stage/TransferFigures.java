package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The results of the alternating rounds of transfers on one database engine. */
final class TransferFigures {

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
    Table throughput() {
        Table table = new Table("Load", "Coordinator", "Transfers/s", "p50 ms", "Assent's throughput, relative");
        loads.forEach((load, approaches) -> approaches.forEach((approach, rounds) -> {
            if (approach.isCoordinated()) {
                table.row(
                        load.title(),
                        approach.title(),
                        rounds.withRange(TransferSlice::rate),
                        rounds.median(TransferSlice::median),
                        approach == Approach.ASSENT ? "" : ratio(load, Approach.ASSENT, approach, TransferSlice::rate));
            }
        }));
        return table;
    }

    /** Returns the cost of each approach under the usual load. */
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

    String describeOverheadOfSdk() {
        return "With both variants of the local transactions running at the same time, the banks with the SDK used "
                + overheads.withRange(Double::doubleValue) + " times the CPU time per transfer of those without it.";
    }

    void reportTargets(Report report) {
        report.target(Target.SDK_OVERHEAD, overheads.median(Double::doubleValue));
        report.target(
                Target.TRANSFER_COST, ratio(TransferLoad.USUAL, Approach.ASSENT, Approach.LOCAL, TransferSlice::cost));
        for (Approach seata : List.of(Approach.SEATA_XA, Approach.SEATA_AT)) {
            for (TransferLoad load : List.copyOf(loads.keySet())) {
                report.target(
                        "transfers",
                        "Transfers per second relative to " + seata.title() + ", " + load.title(),
                        Limit.atLeast(seata == Approach.SEATA_XA ? 1.25 : 1, " x"),
                        ratio(load, Approach.ASSENT, seata, TransferSlice::rate));
            }
        }
    }
}
