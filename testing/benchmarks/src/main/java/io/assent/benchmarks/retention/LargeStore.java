package io.assent.benchmarks.retention;

import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.RestTransaction;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.peer.InProcessParticipants;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Compares one coordinator with an empty store to the same coordinator with a full one. */
final class LargeStore implements AutoCloseable {

    private static final int RATE = 1_000;

    private static final int HEAP_SAMPLES = 6;
    private static final double MB = 1e6;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final Control control = new Control();
    private final HttpCalls http = new HttpCalls(512);
    private final InProcessParticipants participants = new InProcessParticipants();
    private final CoordinatorCluster cluster;
    private final CoordinatorNode node;
    private final Workload workload;

    /** The measurements with one size of the store. Sizes are in megabytes. */
    private record Figures(
            double readySeconds, double heap, double resident, double disk, CheckpointLatency.Split commits) {}

    LargeStore(Settings settings, Pinning pinning, Path directory) throws IOException {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
        cluster = RetentionStage.start(settings, pinning, directory, CheckpointLatency.LOGGING);
        node = cluster.nodes().getFirst();
        List<Participant> two = participants.two();
        workload = new RestTransaction(
                        http, cluster.urls(), two, RestTransaction.TransactionOptions.twoPhase(Duration.ZERO))
                .withKeys();
    }

    void measure(Report report) throws IOException {
        report.progress("an empty store");
        load(workload, RATE / 10, settings.ramp());
        Figures empty = restartAndLoad(settings.window());

        report.progress("filling the store with " + settings.keys() + " keys");
        node.kill();
        StoreFiller filler = new StoreFiller(directory.resolve(node.id()));
        pinning.move(ProcessHandle.current().pid(), pinning.all());
        filler.fill(settings.keys(), directory.resolve("filler"));
        pinning.moveGenerator();
        report.progress("a full store");
        Figures full = restartAndLoad(settings.window().multipliedBy(10));

        String keys = Table.number(settings.keys()) + " keys";
        CheckpointLatency.Split commits = full.commits();
        double during = commits.checkpoints() == 0
                ? Double.NaN
                : commits.during().latency().p99();
        report.target(
                "retention",
                "live heap with " + keys + ", over that of an empty store",
                Limit.atMost(1.1, " x"),
                full.heap() / empty.heap());
        report.target(
                "retention",
                "commit p99 during a checkpoint, over the normal p99",
                Limit.atMost(2, " x"),
                during / commits.between().latency().p99());
        report.target("retention", "from restart to ready with " + keys, Limit.atMost(15, " s"), full.readySeconds());
        report.requireZero(
                "retention",
                "stored transactions that were not found, of " + StoreFiller.SAMPLES,
                filler.countMissing(settings.keys(), node.url()));
        report.section(
                "A full store",
                "One coordinator with a 512 MB heap restarts after kill -9, and then commits " + RATE
                        + " keyed transactions per second. Its live heap is the mean of samples that each follow a checkpoint.",
                table(keys, empty, full));
    }

    private static Table table(String keys, Figures empty, Figures full) {
        Table table = new Table("Measurement", "Empty store", keys);
        table.row("From restart to ready, s", empty.readySeconds(), full.readySeconds());
        table.row("Live heap, MB", empty.heap(), full.heap());
        table.row("Resident memory, MB", empty.resident(), full.resident());
        table.row("Store, snapshots and log on disk, MB", empty.disk(), full.disk());
        CheckpointLatency.Split commits = full.commits();
        table.row(
                "Commit p99 between checkpoints, ms",
                empty.commits().between().latency().p99(),
                commits.between().latency().p99());
        table.row(
                "Commit p99 during checkpoints, ms",
                "",
                commits.during().latency().p99());
        table.row(
                "Checkpoints, and their total duration", "", commits.checkpoints() + " in " + commits.millis() + " ms");
        table.row("Commits during them", "", commits.during().committed());
        table.row(
                "Not committed",
                empty.commits().between().describeFailures(),
                Tally.describeFailures(List.of(commits.between(), commits.during())));
        return table;
    }

    private Figures restartAndLoad(Duration time) throws IOException {
        if (node.isRunning()) {
            node.checkpoint();
            node.kill();
        }
        http.closeIdle();
        node.start();
        node.awaitReady(control);
        double ready = node.secondsToReady();
        load(workload, RATE / 4, settings.warmUp().dividedBy(2));
        load(workload, RATE, settings.warmUp());
        double heap = meanHeap();
        load(workload, RATE, settings.ramp());
        CheckpointLatency commits = new CheckpointLatency(workload);
        load(commits, RATE, time);
        Path data = directory.resolve(node.id());
        return new Figures(
                ready,
                heap,
                Footprint.residentBytes(node.pid()) / MB,
                DiskUse.megabytes(data.resolve("raft"), data.resolve("store")),
                commits.split(Files.readAllLines(node.log())));
    }

    /** Averages over a few samples, because the log's cache grows until a segment is full and is then released. */
    private double meanHeap() throws IOException {
        double sum = 0;
        for (int i = 0; i < HEAP_SAMPLES; i++) {
            load(workload, RATE, settings.ramp());
            node.checkpoint();
            http.closeIdle();
            sum += Java.liveBytes(node.pid()) / MB;
        }
        return sum / HEAP_SAMPLES;
    }

    private void load(Workload transactions, int rate, Duration time) {
        new OpenLoop(transactions, rate, 256).run(Duration.ZERO, time);
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        participants.close();
        http.close();
    }
}
