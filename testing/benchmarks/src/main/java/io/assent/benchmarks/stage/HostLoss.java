package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Timeline;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.LostHost;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Polling;
import io.assent.protocol.api.TransactionView;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Measures how long the loss of the leader's host stops transfers between two banks, in each language.
 *
 * <p>The pairs of banks share the coordinators, and take turns under a light load with a fixed number of callers. During
 * each loss, a control starts an empty transaction at a surviving node every 50 ms, over plain REST. Its first commit
 * shows when the cluster could serve the banks again.
 */
final class HostLoss {

    private static final Duration CONTROL_INTERVAL = Duration.ofMillis(50);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(1);

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final Control control = new Control();

    /** A transfer, with {@link System#nanoTime} values. */
    record Transfer(long began, long ended, boolean committed) {}

    /**
     * The results of one loss, in seconds since it happened.
     *
     * @param control the first commit of the control
     * @param firstCommit the first commit of a transfer that began after the loss
     * @param lastResponse the end of the last transfer that began before that commit
     * @param failed the number of transfers that failed
     */
    record Loss(double control, double firstCommit, double lastResponse, long failed) {

        static Loss of(long lost, long controlCommit, Collection<Transfer> transfers) {
            long first = transfers.stream()
                    .filter(transfer -> transfer.committed() && transfer.began() - lost > 0)
                    .mapToLong(transfer -> transfer.ended() - lost)
                    .min()
                    .orElseThrow();
            long last = transfers.stream()
                    .filter(transfer -> transfer.began() - lost < first)
                    .mapToLong(transfer -> transfer.ended() - lost)
                    .max()
                    .orElseThrow();
            long failed =
                    transfers.stream().filter(transfer -> !transfer.committed()).count();
            return new Loss((controlCommit - lost) / 1e9, first / 1e9, last / 1e9, failed);
        }

        double delay() {
            return firstCommit - control;
        }
    }

    HostLoss(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    void run(Report report) throws IOException {
        report.progress("starting " + settings.nodes() + " coordinators and three pairs of banks");
        TransferStage.makeTraversable(directory);
        try (CoordinatorCluster cluster =
                        CoordinatorCluster.start(settings.cluster(pinning), control, folder("hosts"));
                ClientFixture spring = ClientFixture.ofSdk(settings, cluster, pinning, folder("spring"));
                ClientFixture node = ClientFixture.of(ClientLibrary.TYPESCRIPT, cluster, pinning, folder("node"));
                ClientFixture python = ClientFixture.of(ClientLibrary.PYTHON, cluster, pinning, folder("python"))) {
            Map<ClientFixture, Rounds<Loss>> results = new LinkedHashMap<>();
            for (ClientFixture banks : List.of(spring, node, python)) {
                report.progress(
                        "warm-up of " + banks.title() + ", " + settings.warmUp().toSeconds() + " s");
                banks.warmUp(settings.warmUp());
                results.put(banks, new Rounds<>());
            }
            for (int round = 1; round <= settings.rounds(); round++) {
                results.forEach((banks, losses) -> {
                    losses.add(measure(cluster, banks));
                    report.progress(banks.title() + ": " + losses.all().getLast());
                });
            }
            report.section("After the loss of the leader's host", table(results));
            report.target(
                    Target.HOST_LOSS,
                    results.values().stream()
                            .mapToDouble(losses -> losses.median(Loss::delay))
                            .max()
                            .orElseThrow());
            for (ClientFixture banks : results.keySet()) {
                report.requireZero("failover", banks.title() + ": the total changed", banks.isTotalUnchanged() ? 0 : 1);
            }
        }
    }

    private Path folder(String name) throws IOException {
        Path folder = Files.createDirectories(directory.resolve(name));
        TransferStage.makeTraversable(folder);
        return folder;
    }

    private Loss measure(CoordinatorCluster cluster, ClientFixture banks) {
        Queue<Transfer> transfers = new ConcurrentLinkedQueue<>();
        Workload workload = banks.transfers();
        Workload timed = number -> {
            Polling.pause(FailoverStage.THINK_TIME);
            long began = System.nanoTime();
            Attempt attempt = workload.attempt(number);
            transfers.add(new Transfer(began, System.nanoTime(), attempt.isCommitted()));
            return attempt;
        };
        cluster.awaitCaughtUp();
        try (ClosedLoop loop = new ClosedLoop(timed, FailoverStage.CALLERS, ClosedLoop.Observer.NONE)) {
            loop.runFor(settings.steady());
            CoordinatorNode leader = cluster.leader();
            URI survivor = cluster.urls().stream()
                    .filter(url -> !url.equals(leader.url()))
                    .findFirst()
                    .orElseThrow();
            long lost;
            long controlCommit;
            // The loop ends first, because the host's return must not release a caller.
            try (LostHost host = new LostHost(leader);
                    loop) {
                lost = host.since();
                controlCommit = awaitCommitAt(survivor, lost);
                Polling.until(
                        "A transfer after the loss",
                        RECOVERY_TIMEOUT,
                        () -> transfers.stream().anyMatch(one -> one.committed() && one.began() - lost > 0));
            }
            return Loss.of(lost, controlCommit, transfers);
        }
    }

    /** Runs the control, and returns the time of its first commit. */
    private long awaitCommitAt(URI node, long since) {
        Timeline commits = new Timeline();
        Runnable transaction = () -> control.post(node.resolve("/v1/transactions"), Map.of(), TransactionView.class)
                .flatMap(begun -> control.exchange(
                        node.resolve("/v1/transactions/" + begun.id() + "/commit"),
                        "POST",
                        Map.of("branches", List.of())))
                .ifPresent(committed -> commits.add(System.nanoTime()));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            return Polling.untilPresent("A commit over REST", RECOVERY_TIMEOUT, CONTROL_INTERVAL, () -> {
                threads.execute(transaction);
                return commits.firstFrom(since).stream().boxed().findFirst();
            });
        }
    }

    private static Table table(Map<ClientFixture, Rounds<Loss>> results) {
        Table table = new Table(
                "Banks",
                "REST commits after, s",
                "Transfers commit after, s",
                "Difference, s",
                "Last waiting caller returns after, s",
                "Failed transfers per loss");
        results.forEach((banks, losses) -> table.row(
                banks.title(),
                losses.withRange(Loss::control),
                losses.withRange(Loss::firstCommit),
                losses.withRange(Loss::delay),
                losses.withRange(Loss::lastResponse),
                losses.withRange(Loss::failed)));
        return table;
    }
}
