package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.OpenTransactions;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;

/** Measures the leader's live heap per open transaction (N8). */
public final class MemoryStage implements Stage {

    private static final int CALLERS = 16;

    @Override
    public void run(BenchmarkFixture fixture, Report report) {
        report.progress("memory");
        OpenTransactions open = new OpenTransactions(
                fixture.http(), fixture.cluster().leader().url(), fixture.participants(2, ResponseMode.PROMPT));
        // Open and abort some transactions first, so that one-time allocations are not measured.
        open.begin(fixture.settings().open() / 10, CALLERS);
        open.abortAll(CALLERS);
        long empty = fixture.settledBytes();
        long count = open.begin(fixture.settings().open(), CALLERS);
        long full = fixture.settledBytes();
        long aborted = open.abortAll(CALLERS);

        double perOpen = (double) (full - empty) / count;
        report.target("N8", "memory for an open transaction", Limit.atMost(4_096, " bytes"), perOpen);
        Table table = new Table("live bytes at the leader, after a full collection", "bytes");
        table.row("all, before any of the below", (double) empty);
        table.row("for each of " + count + " open, two branches enlisted", perOpen);
        report.section("Memory (N8)", table, "Of the open ones, " + aborted + " were aborted afterwards.");
    }
}
