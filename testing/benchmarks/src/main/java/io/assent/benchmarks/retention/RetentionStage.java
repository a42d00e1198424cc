package io.assent.benchmarks.retention;

import io.assent.benchmarks.load.BulkTransactions;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.Settings;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Measures heap, restart time and checkpoints with a full store, and disk use while outcomes expire. */
public final class RetentionStage {

    private static final int BATCH = 100;
    private static final int BATCHES_PER_SECOND = 50;
    private static final int PERIODS = 30;
    private static final int SAMPLES = 300;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    public RetentionStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        Path large = Files.createDirectory(directory.resolve("large"));
        try (LargeStore store = new LargeStore(settings, pinning, large)) {
            store.measure(report);
        }
        measureExpiry(Files.createDirectory(directory.resolve("expiry")), report);
    }

    /** Starts one coordinator with a 512 MB heap. */
    static CoordinatorCluster start(Settings settings, Pinning pinning, Path directory, String argument) {
        List<String> arguments =
                Stream.concat(settings.argument().stream(), Stream.of(argument)).toList();
        return CoordinatorCluster.start(
                new ClusterSettings(settings.jar(), 1, List.of("-Xmx512m"), arguments, pinning),
                new Control(),
                directory);
    }

    private void measureExpiry(Path expiry, Report report) throws IOException {
        Duration retention = settings.window().multipliedBy(3).dividedBy(2);
        report.progress("steady load with a retention of " + retention.toSeconds() + " s");
        try (CoordinatorCluster cluster = start(settings, pinning, expiry, "--assent.log.retention=" + retention);
                HttpCalls http = new HttpCalls(64)) {
            CoordinatorNode node = cluster.leader();
            Workload batches = new BulkTransactions(http, node.url()).keyedBatches(BATCH);
            Duration time = retention.multipliedBy(PERIODS);
            CompletableFuture<OpenLoop.Result> load = CompletableFuture.supplyAsync(
                    () -> new OpenLoop(batches, BATCHES_PER_SECOND, 8).run(Duration.ZERO, time));
            Table table = new Table("Retention periods", "Mean MB", "Maximum MB", "Mean MB of the log");
            double[] means = new double[3];
            for (int third = 0; third < means.length; third++) {
                Sizes sizes = sample(expiry.resolve(node.id()), time.dividedBy(3));
                means[third] = sizes.total().getAverage();
                table.row(
                        (third * PERIODS / 3 + 1) + " to " + (third + 1) * PERIODS / 3,
                        means[third],
                        sizes.total().getMax(),
                        sizes.log().getAverage());
            }
            // The first third includes the growth until expiry and compaction have begun.
            report.target(
                    "retention",
                    "disk use in the last third of the run, over the second third",
                    Limit.atMost(1.1, " x"),
                    means[2] / means[1]);
            report.section(
                    "Disk use under steady load",
                    "The store, snapshots and log of one coordinator with a retention of " + retention.toSeconds()
                            + " s, at " + Table.number(load.join().goodput() * BATCH)
                            + " keyed transactions per second.",
                    table);
        }
    }

    /** The sizes in megabytes of all of a node's files, and of its log segments alone. */
    private record Sizes(DoubleSummaryStatistics total, DoubleSummaryStatistics log) {}

    private static Sizes sample(Path data, Duration time) throws IOException {
        Sizes sizes = new Sizes(new DoubleSummaryStatistics(), new DoubleSummaryStatistics());
        Path[] logs;
        try (Stream<Path> groups = Files.list(data.resolve("raft"))) {
            logs = groups.map(group -> group.resolve("current")).toArray(Path[]::new);
        }
        long begin = System.nanoTime();
        for (int i = 1; i <= SAMPLES; i++) {
            sizes.total().accept(DiskUse.megabytes(data.resolve("raft"), data.resolve("store")));
            sizes.log().accept(DiskUse.megabytes(logs));
            Polling.pause(time.multipliedBy(i).dividedBy(SAMPLES).minusNanos(System.nanoTime() - begin));
        }
        return sizes;
    }
}
