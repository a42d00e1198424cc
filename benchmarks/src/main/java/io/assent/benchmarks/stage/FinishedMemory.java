package io.assent.benchmarks.stage;

import io.assent.benchmarks.micro.Transfers;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.protocol.state.GroupState;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.util.stream.Stream;

/** Measures, in this process, the memory that the replicated state uses for a finished transaction. */
public final class FinishedMemory {

    private static final int COUNT = 1_000_000;
    private static final int ROUNDS = 3;

    private FinishedMemory() {}

    /** Reports and returns the bytes per transaction that are freed when a million finished ones are released. */
    public static double target(Report report) {
        // Unrelated memory may be freed during one measurement. The median excludes that outlier.
        double each = KillStage.median(
                Stream.generate(FinishedMemory::bytesForEach).limit(ROUNDS).toList());
        report.target("N8", "memory for a finished transaction", Limit.atMost(4, " bytes"), each);
        return each;
    }

    private static double bytesForEach() {
        long with = liveBytesWithAll();
        return (double) (with - liveBytes()) / COUNT;
    }

    private static long liveBytesWithAll() {
        GroupState state = Transfers.emptyGroup();
        try {
            for (int i = 0; i < COUNT; i++) {
                Transfers.finish(state, i);
            }
            return liveBytes();
        } finally {
            Reference.reachabilityFence(state);
        }
    }

    private static long liveBytes() {
        System.gc();
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
