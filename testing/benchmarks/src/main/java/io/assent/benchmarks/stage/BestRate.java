package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.report.Report;

/** Measures the peak closed-loop throughput, which is the reference for open-loop arrival rates. */
public final class BestRate {

    private static final int[] CALLERS = {64, 256};

    private BestRate() {}

    static double measure(BenchmarkFixture fixture, Workload transactions, Report report) {
        double best = 0;
        for (int callers : CALLERS) {
            report.progress("best throughput without the generator's core, " + callers + " callers");
            Measured measured = ClosedLoop.run(
                    transactions,
                    callers,
                    fixture.settings().ramp(),
                    fixture.settings().window().dividedBy(2),
                    Probe.NONE);
            best = Math.max(best, measured.rate());
        }
        return best;
    }
}
