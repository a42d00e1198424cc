package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.ProtocolVariant;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/** Compares the throughput and cost of the protocols in alternating windows under the same load. */
public final class ProtocolStage {

    private static final int CALLERS = 64;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    public ProtocolStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        Map<ProtocolVariant, Rounds<Measured>> results = new EnumMap<>(ProtocolVariant.class);
        try (BenchmarkFixture fixture =
                BenchmarkFixture.start(settings, settings.cluster(pinning), directory, report)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
            Duration share = settings.warmUp().dividedBy(ProtocolVariant.values().length);
            for (ProtocolVariant variant : ProtocolVariant.values()) {
                ClosedLoop.warmUp(fixture.transactions(variant), CALLERS, share);
            }
            Probe probe = fixture.probe();
            for (int round = 1; round <= settings.rounds(); round++) {
                for (ProtocolVariant variant : ProtocolVariant.values()) {
                    report.progress("round " + round + ", " + variant.title());
                    results.computeIfAbsent(variant, none -> new Rounds<>())
                            .add(ClosedLoop.run(
                                    fixture.transactions(variant), CALLERS, settings.ramp(), settings.window(), probe));
                }
            }
        }
        report.section("Protocols", table(results));
    }

    private static Table table(Map<ProtocolVariant, Rounds<Measured>> results) {
        Table table = new Table(
                "Protocol",
                "tx/s",
                "p50 ms",
                "core-us",
                "Relative CPU time",
                "Log entries per tx",
                "Messages to participants per tx",
                "Not committed");
        Rounds<Measured> twoPhase = results.getOrDefault(ProtocolVariant.TWO_PHASE, new Rounds<>());
        results.forEach((variant, rounds) -> table.row(
                variant.title(),
                rounds.withRange(Measured::rate),
                rounds.median(measured -> measured.tally().latency().p50()),
                rounds.withRange(ProtocolStage::cost),
                rounds.over(twoPhase, ProtocolStage::cost),
                rounds.median(measured -> measured.perTransaction(CostProbe.ENTRIES)),
                rounds.median(measured -> measured.perTransaction(CostProbe.MESSAGES)),
                Tally.describeFailures(
                        rounds.all().stream().map(Measured::tally).toList())));
        return table;
    }

    private static double cost(Measured measured) {
        return measured.perTransaction(CostProbe.CPU);
    }
}
