package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankDatabase;
import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Engine;
import io.assent.benchmarks.bank.FailedTransfers;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Measures transfers between two sample banks, each with its own database. */
public final class BankStage implements Stage {

    private static final List<Integer> CALLERS = List.of(1, 16, 64);

    /** The CPU microseconds of the banks. */
    private static final String CPU_OF_BANKS = "banks";

    @Override
    public void run(BenchmarkFixture fixture, Report report) throws IOException {
        if (!Files.exists(fixture.settings().bankJar())) {
            report.section(
                    "Transfers between two banks",
                    "Not measured: " + fixture.settings().bankJar() + " is not built.");
            return;
        }
        report.progress("two banks");
        FailedTransfers failures = new FailedTransfers();
        try (Banks banks = start(fixture)) {
            Table table = new Table(
                    "callers",
                    "transfers/s",
                    "p50 / p99 / p99.9 ms",
                    "coordinators' core-us",
                    "banks' core-us",
                    "errors");
            for (int callers : CALLERS) {
                Measured measured = ClosedLoop.run(
                        new Transfers(fixture.http(), banks.urls(), Transfers.DISTRIBUTED, failures),
                        callers,
                        fixture.settings().ramp(),
                        fixture.settings().window(),
                        withBanks(fixture.probe(), banks));
                table.row(
                        callers,
                        measured.rate(),
                        ClosedStage.latency(measured.tally().latency()),
                        measured.perTransaction(measured.changeOfAll(CostProbe.CPU)),
                        measured.perTransaction(CPU_OF_BANKS),
                        ClosedStage.errors(measured));
            }
            report.section("Transfers between two banks", table, banks.auditSentence());
            failures.describe().forEach(report::failedRequests);
        }
    }

    private static Banks start(BenchmarkFixture fixture) {
        List<BankDatabase> databases = Banks.NAMES.stream()
                .map(name -> BankDatabase.start(Engine.H2, name, fixture.pinning(), fixture.directory()))
                .toList();
        return Banks.start(
                new BankProgram(fixture.settings().bankJar(), null, false, fixture.pinning()),
                databases,
                fixture.cluster().urls(),
                fixture.control(),
                fixture.directory());
    }

    /** Adds the banks' CPU time to another probe, excluding the cost of reading that probe. */
    private static Probe withBanks(Probe other, Banks banks) {
        return beginning -> {
            Map<String, Double> figures = new TreeMap<>(beginning ? other.read(true) : Map.of());
            figures.put(CPU_OF_BANKS, banks.cpu().toNanos() / 1e3);
            figures.putAll(beginning ? Map.of() : other.read(false));
            return figures;
        };
    }
}
