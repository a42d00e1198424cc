package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Latency;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import java.time.Duration;

/**
 * Measures latency at fixed arrival rates (N4) and behavior at twice the peak throughput (N10). The generator has a
 * dedicated core, and the coordinators use the others.
 */
public final class RateStage implements Stage {

    private static final Limit SPREAD = Limit.atMost(4, " x");
    private static final Duration LIMIT = Duration.ofMillis(500);

    @Override
    public void run(BenchmarkFixture fixture, Report report) {
        fixture.cluster().moveTo(fixture.pinning().others());
        double best = BestRate.measure(fixture, report);
        rates(fixture, report, best);
        Overload.measure(fixture, best, report);
        fixture.cluster().moveTo(fixture.pinning().all());
    }

    private static void rates(BenchmarkFixture fixture, Report report, double best) {
        Table table = new Table(
                "share of the best",
                "offered/s",
                "committed/s",
                "p50 / p99 / p99.9 ms",
                "p99 / p50",
                "core-us/tx",
                "errors");
        for (int percent : fixture.settings().rates()) {
            double rate = best * percent / 100;
            report.progress("open loop at " + percent + " %");
            OpenLoop.Result result = new OpenLoop(
                            fixture.transactions(), rate, fixture.settings().maxInFlight())
                    .run(fixture.settings().ramp(), fixture.settings().window(), LIMIT, fixture.probe());
            Latency latency = result.window().tally().latency();
            if (percent == 80) {
                report.target("N4", "p99 over p50 at 80 %", SPREAD, latency.p99() / latency.p50());
            }
            table.row(
                    percent + " %",
                    rate,
                    result.goodput(),
                    ClosedStage.latency(latency),
                    latency.p99() / latency.p50(),
                    result.window().perTransaction(result.window().changeOfAll(CostProbe.CPU)),
                    ClosedStage.errors(result.window()));
        }
        report.section(
                "Fixed rates of arrival (N4)",
                "The best throughput of a closed loop in this arrangement was " + Table.number(best)
                        + " tx/s. Latency is measured from each transaction's scheduled start.",
                table);
    }
}
