package io.assent.benchmarks.growth;

import io.assent.benchmarks.load.OpenTransactions;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.BenchmarkFixture;

/** Measures the cost of open transactions at ten times the count and at ten times the branches. */
final class OpenGrowth {

    private static final int CALLERS = 16;
    private static final int BRANCHES = 2;

    private OpenGrowth() {}

    private record Opened(double seconds, long liveBytes) {}

    static void measure(BenchmarkFixture fixture, ScalingTable growth, Report report) {
        report.progress("ten times the open transactions, and ten times their branches");
        int few = Math.max(1, fixture.settings().open() / ScalingTable.TIMES);
        // The first round warms up the JVM and grows data structures that never shrink.
        var unused = open(fixture, few, BRANCHES);
        Opened once = open(fixture, few, BRANCHES);
        Opened transactions = open(fixture, few * ScalingTable.TIMES, BRANCHES);
        Opened branches = open(fixture, few, BRANCHES * ScalingTable.TIMES);
        String open = "open transactions (" + few + ")";
        growth.time(open, "to begin them, s", once.seconds(), transactions.seconds());
        growth.memory(open, "while they are open", once.liveBytes(), transactions.liveBytes());
        String theirs = "branches of " + few + " open ones (" + BRANCHES + ")";
        growth.time(theirs, "to begin and enlist them, s", once.seconds(), branches.seconds());
        growth.memory(theirs, "while they are open", once.liveBytes(), branches.liveBytes());
    }

    /** Opens the transactions, measures them and aborts them. */
    private static Opened open(BenchmarkFixture fixture, int count, int branches) {
        OpenTransactions transactions = new OpenTransactions(
                fixture.http(), fixture.cluster().leader().url(), fixture.participants(branches, ResponseMode.PROMPT));
        long before = fixture.settledBytes();
        long begin = System.nanoTime();
        long opened = transactions.begin(count, CALLERS);
        double seconds = (System.nanoTime() - begin) / 1e9;
        long after = fixture.settledBytes();
        long aborted = transactions.abortAll(CALLERS);
        if (opened < count || aborted < count) {
            throw new IllegalStateException("Expected to begin and abort " + count + " transactions, but began "
                    + opened + " and aborted " + aborted);
        }
        return new Opened(seconds, after - before);
    }
}
