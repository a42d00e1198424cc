package io.assent.benchmarks.growth;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.ProtocolVariant;
import io.assent.benchmarks.load.RestTransaction.TransactionOptions;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.BenchmarkFixture;
import java.time.Duration;

/** Measures the cost of a transaction with ten times the callers and with ten times the branches. */
final class LoadGrowth {

    private static final int CALLERS = 16;
    private static final int BRANCHES = 2;

    private LoadGrowth() {}

    /**
     * The result of one load level.
     *
     * @param millis the median transaction latency
     * @param bytes the memory that the leader used under load and released afterwards
     */
    private record Loaded(double millis, long bytes) {}

    static void measure(BenchmarkFixture fixture, ScalingTable growth, Report report) {
        report.progress("ten times the callers, and ten times the branches");
        Loaded once = load(fixture, CALLERS, BRANCHES);
        Loaded callers = load(fixture, CALLERS * ScalingTable.TIMES, BRANCHES);
        Loaded branches = load(fixture, CALLERS, BRANCHES * ScalingTable.TIMES);
        recordGrowth(growth, "callers (" + CALLERS + ")", once, callers);
        recordGrowth(growth, "branches (" + BRANCHES + ")", once, branches);
    }

    private static void recordGrowth(ScalingTable growth, String amount, Loaded once, Loaded scaled) {
        growth.time(amount, "a transaction, median ms", once.millis(), scaled.millis());
        growth.memory(amount, "while callers work", once.bytes(), scaled.bytes());
    }

    private static Loaded load(BenchmarkFixture fixture, int callers, int branches) {
        TransactionOptions options = new TransactionOptions(ProtocolVariant.TWO_PHASE, branches, Duration.ZERO);
        Workload transactions = fixture.transactions(fixture.participants(branches, ResponseMode.PROMPT), options);
        double median;
        long working;
        try (ClosedLoop loop = new ClosedLoop(transactions, callers, ClosedLoop.Observer.NONE)) {
            loop.runFor(fixture.settings().ramp());
            Measured measured = loop.window(fixture.settings().window().dividedBy(2), Probe.NONE);
            median = measured.tally().latency().p50();
            working = Java.liveBytes(fixture.cluster().leader().pid());
        }
        return new Loaded(median, working - fixture.settledBytes());
    }
}
