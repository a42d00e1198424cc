package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.ConsistentReads;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Ratio;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Measures what one consistent read a second costs the writers. The transfers run without interruption, and windows
 * with and without the reader alternate. Each round reverses their order, so that a drifting rate favors neither.
 */
public final class PauseStage {

    private static final String STAGE = "pauses";
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Settings settings;
    private final Report report;
    private final Rounds<Measured> withReader = new Rounds<>();
    private final Rounds<Measured> withoutReader = new Rounds<>();
    private final Tally reads = new Tally();
    private final Tally warmUpReads = new Tally();

    private PauseStage(Settings settings, Report report) {
        this.settings = settings;
        this.report = report;
    }

    /** Runs the measurement on each engine, and adds it to the report. */
    public static void run(Settings settings, Pinning pinning, Path directory, Report report) throws IOException {
        TransferStage.makeTraversable(directory);
        BankProgram bank =
                BankProgram.sample(settings.bankJar(), settings.bankLibrary(), directory.resolve("sample"), pinning);
        Build build = new Build(Build.CURRENT, settings.cluster(pinning), bank);
        for (Engine engine : settings.engines()) {
            report.progress("starting the coordinators and the banks on " + engine.title());
            try (RunningBuild running = RunningBuild.start(build, engine, null, directory.resolve(engine.name()))) {
                PauseStage stage = new PauseStage(settings, report);
                stage.measure(running.banks());
                stage.report(engine, running.banks());
            }
        }
    }

    private void measure(BankPair banks) {
        Workload reader = banks.consistentReads();
        try (ClosedLoop writers = banks.start(Transfers.JOINT, TransferLoad.USUAL)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
            // Until the first transfers have loaded their classes, a commit can take longer than a pause may.
            writers.runFor(settings.warmUp().dividedBy(4));
            read(reader, settings.warmUp().multipliedBy(3).dividedBy(4), warmUpReads);
            for (int round = 1; round <= settings.rounds(); round++) {
                for (boolean reading : List.of(round % 2 == 0, round % 2 == 1)) {
                    Measured window = reading
                            ? writers.measureDuring(() -> read(reader, settings.window(), reads), Probe.NONE)
                            : writers.window(settings.window(), Probe.NONE);
                    (reading ? withReader : withoutReader).add(window);
                    report.progress("round " + round + (reading ? ", with" : ", without") + " the reader: "
                            + Table.number(window.rate()) + " transfers/s");
                }
            }
        }
    }

    /** Reads at the start of each interval, so that the writers recover from a pause within the same window. */
    private static void read(Workload reader, Duration time, Tally tally) {
        for (Duration left = time; left.isPositive(); left = left.minus(INTERVAL)) {
            long begin = System.nanoTime();
            tally.add(reader.attempt(0), System.nanoTime() - begin);
            Duration rest = INTERVAL.minusNanos(System.nanoTime() - begin);
            if (rest.isPositive()) {
                Polling.pause(rest);
            }
        }
    }

    private void report(Engine engine, BankPair banks) {
        Ratio rate = withReader.relativeTo(withoutReader, Measured::rate);
        Table table = new Table("Reader", "Transfers/s", "p99 ms", "Relative rate");
        table.row("None", withoutReader.withRange(Measured::rate), withoutReader.median(PauseStage::p99), "");
        table.row("Once a second", withReader.withRange(Measured::rate), withReader.median(PauseStage::p99), rate);
        long count = reads.committed()
                + reads.failures().values().stream().mapToLong(Long::longValue).sum();
        report.section(
                "Commit pauses on " + engine.title(),
                table,
                "Of " + count + " reads, " + reads.committed() + " returned the right total, in a median of "
                        + Table.number(reads.latency().p50()) + " ms. Other results: " + reads.describeFailures()
                        + ".");
        banks.describeFailures().forEach(report::failedRequests);
        String prefix = engine.title() + ": ";
        report.target(
                STAGE,
                prefix + "writers' rate with one consistent read a second",
                Limit.atLeast(0.9, " x"),
                rate.mean());
        report.target(
                STAGE,
                prefix + "consistent reads that succeed",
                Limit.atLeast(99, "%"),
                100.0 * reads.committed() / count);
        report.requireZero(
                STAGE,
                prefix + "wrong totals",
                reads.count(ConsistentReads.WRONG) + warmUpReads.count(ConsistentReads.WRONG));
        report.requireZero(STAGE, prefix + BankPair.FAILED_AUDITS, banks.passesAudit() ? 0 : 1);
    }

    private static double p99(Measured window) {
        return window.tally().latency().p99();
    }
}
