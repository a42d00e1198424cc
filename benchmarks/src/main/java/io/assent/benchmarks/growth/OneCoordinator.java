package io.assent.benchmarks.growth;

import io.assent.benchmarks.load.BulkTransactions;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Footprint;
import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.Settings;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Measures one coordinator with the default heap size: its idle memory, and its restart time with few and with many
 * finished transactions in the log.
 */
final class OneCoordinator implements AutoCloseable {

    private static final Limit RESIDENT = Limit.atMost(200, " MB");
    private static final Limit READY = Limit.atMost(10, " s");
    private static final double MB = 1e6;

    /** The time limit for creating transactions. A slow machine continues with as many as it has finished. */
    private static final Duration TO_FINISH = Duration.ofMinutes(3);

    private final Settings settings;
    private final Control control = new Control();
    private final HttpCalls http = new HttpCalls(16);
    private final CoordinatorCluster cluster;
    private final CoordinatorNode node;
    private long finished;

    /** The measurements taken after a restart. */
    private record Restarted(long finished, double seconds, long liveBytes) {}

    OneCoordinator(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        ClusterSettings alone = new ClusterSettings(settings.jar(), 1, List.of(), settings.argument(), pinning);
        this.cluster = CoordinatorCluster.start(alone, control, directory);
        this.node = cluster.nodes().getFirst();
    }

    void measure(ScalingTable growth, Report report) {
        report.progress("one idle coordinator");
        Polling.pause(settings.window());
        double resident = Footprint.residentBytes(node.pid()) / MB;
        long empty = Java.liveBytes(node.pid());
        double collected = Footprint.residentBytes(node.pid()) / MB;
        Restarted few = restartWith(settings.finished() / ScalingTable.TIMES, report);
        Restarted many = restartWith(settings.finished(), report);

        String all = Table.number((double) many.finished());
        String transactions = "finished transactions (" + Table.number((double) few.finished()) + ")";
        growth.time(transactions, "from restart to ready, s", few.seconds(), many.seconds());
        growth.memory(transactions, "after the restart", few.liveBytes() - empty, many.liveBytes() - empty);
        report.target("growth", "resident memory of an idle coordinator", RESIDENT, resident);
        report.target("growth", "from restart to ready, " + all + " finished", READY, many.seconds());
        Table table = new Table("Measurement", "Result");
        table.row("Resident memory when idle, MB", resident);
        table.row("The same after a full collection, MB", collected);
        table.row("Live heap, MB", (double) empty / MB);
        table.row("From restart to ready, " + Table.number((double) few.finished()) + " finished, s", few.seconds());
        table.row("From restart to ready, " + all + " finished, s", many.seconds());
        report.section(
                "One coordinator, idle and restarted",
                "The coordinator uses the default heap size and is idle for "
                        + settings.window().toSeconds()
                        + " s after startup. POST /v1/batch then finishes transactions without branches."
                        + " Each writes one log record, whereas a transaction with two branches writes"
                        + " three. Each restart follows a kill -9.",
                table);
    }

    /** Finishes transactions until the total reaches the count, then kills and restarts the process. */
    private Restarted restartWith(long count, Report report) {
        report.progress("finishing transactions until there are " + count);
        cluster.leader();
        finished += new BulkTransactions(http, node.url(), List.of())
                .make(count - finished, TO_FINISH)
                .size();
        node.kill();
        http.closeIdle();
        node.start();
        node.awaitReady(control);
        return new Restarted(finished, node.secondsToReady(), Java.liveBytes(node.pid()));
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        http.close();
    }
}
