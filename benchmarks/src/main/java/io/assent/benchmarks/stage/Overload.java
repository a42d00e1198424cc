package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Latency;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.peer.SdkTransaction;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import java.time.Duration;

/** Measures a cluster at twice its peak throughput, and its recovery time afterwards (N10). */
public final class Overload {

    private static final Limit GOODPUT = Limit.atLeast(80, " % of the best");
    private static final Limit REJECTION = Limit.atMost(100, " ms");
    private static final Limit RECOVERY = Limit.atMost(5, " s");
    private static final Duration LIMIT = Duration.ofMillis(500);

    private Overload() {}

    /**
     * Runs the measurement and adds it to the report.
     *
     * @param best the peak throughput in commits per second
     */
    public static void measure(BenchmarkFixture fixture, double best, Report report) {
        report.progress("open loop at 200 %, then at 50 %");
        OpenLoop.Result twice = new OpenLoop(
                        fixture.transactions(), 2 * best, fixture.settings().maxInFlight())
                .run(fixture.settings().ramp(), fixture.settings().window(), LIMIT, fixture.probe());
        OpenLoop.Result after = new OpenLoop(
                        fixture.transactions(), best / 2, fixture.settings().maxInFlight())
                .run(Duration.ZERO, fixture.settings().window(), LIMIT, fixture.probe());
        Latency rejections = twice.window().tally().rejectionLatency();
        report.target("N10", "goodput at 200 %", GOODPUT, 100 * twice.goodput() / best);
        // Without rejections every caller waits, which also misses the target.
        double rejection = rejections.max() > 0 ? rejections.p99() : Double.NaN;
        report.target("N10", "p99 of rejections at 200 %", REJECTION, rejection);
        report.target("N10", "time to recover", RECOVERY, after.secondsUntilRecovered());
        Table table = new Table("overload", "");
        table.row("offered/s", 2 * best);
        table.row("**committed/s**", twice.goodput());
        table.row("**share of the best**", Table.number(100 * twice.goodput() / best) + " %");
        table.row(
                "p50 / p99 / p99.9 of the committed, ms",
                ClosedStage.latency(twice.window().tally().latency()));
        table.row(
                "p50 / p99 / p99.9 of rejections (429, 503), ms",
                rejections.max() > 0 ? ClosedStage.latency(rejections) : "no rejections");
        table.row("not committed", ClosedStage.errors(twice.window()));
        table.row(
                "at 50 % afterwards: the last that failed or took over 500 ms began after",
                Table.number(after.secondsUntilRecovered()) + " s");
        table.row("at 50 % afterwards: not committed", ClosedStage.errors(after.window()));
        report.section("Twice the best throughput (N10)", table);
    }

    /** Measures overload through the SDK, which queues callers in the service instead of rejecting them. */
    public static void measureBySdk(BenchmarkFixture fixture, Report report) {
        Settings settings = fixture.settings();
        Workload transactions =
                new SdkTransaction(fixture.cluster().urls(), fixture.participants(2, ResponseMode.PROMPT));
        report.progress("warm-up of the SDK");
        try (ClosedLoop loop = new ClosedLoop(transactions, PeerStage.MANY, ClosedLoop.Observer.NONE)) {
            loop.runFor(settings.warmUp());
        }
        double best = BestRate.measure(fixture, transactions, report);
        OpenLoop.Result twice = new OpenLoop(transactions, 2 * best, settings.maxInFlight())
                .run(settings.ramp(), settings.window(), LIMIT, Probe.NONE);
        report.target("N10", "goodput at 200 %, by the SDK", GOODPUT, 100 * twice.goodput() / best);
        report.paragraph("By the SDK, " + Table.number(2 * best) + " offered/s: p50 / p99 / p99.9 "
                + ClosedStage.latency(twice.window().tally().latency()) + " ms; not committed: "
                + ClosedStage.errors(twice.window()) + ".");
    }
}
