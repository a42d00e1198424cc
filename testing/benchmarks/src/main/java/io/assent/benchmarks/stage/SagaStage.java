package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.peer.InProcessParticipants;
import io.assent.benchmarks.peer.LraSaga;
import io.assent.benchmarks.peer.NarayanaServer;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Compares the sagas of Assent with those of Narayana's LRA coordinator, in alternating windows of the same run.
 *
 * <p>A saga is a start, two joins and a close, which returns after both participants have completed. Narayana runs on
 * one node with its journal, which is its fastest durable store. Requests to any node are mostly forwarded, as behind a
 * load balancer. Requests to the leader are not, as with the SDK.
 */
public final class SagaStage {

    private static final int TARGET_CALLERS = 64;
    private static final int WARM_UP_TURNS = 8;
    private static final String CPU = "coordinators";

    /** With port 0, each node names itself in the URL of a saga. The callers use only the path. */
    static final String ROUTES_ON = "--assent.lra.url=http://127.0.0.1:0/lra-coordinator";

    /** The coordinators and the nodes that receive requests, in execution order. */
    private enum Variant {
        ANY_NODE("Assent, cluster, any node"),
        NARAYANA("Narayana LRA"),
        LEADER("Assent, cluster, leader"),
        ONE_NODE("Assent, one node");

        private final String title;

        Variant(String title) {
            this.title = title;
        }
    }

    /** The workload of a variant, which is created for each window, and the CPU time of its coordinators. */
    private record Subject(Supplier<Workload> workload, Supplier<Duration> cpu) {}

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final Map<Variant, Subject> subjects = new EnumMap<>(Variant.class);

    public SagaStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        report.progress("starting Narayana's coordinator, a cluster of " + settings.nodes() + " and a single node");
        try (NarayanaServer theirs = NarayanaServer.startLra(new PeerProgram(settings.peers()), pinning, directory);
                CoordinatorCluster cluster = start(settings.nodes(), "cluster");
                CoordinatorCluster single = start(1, "single");
                InProcessParticipants participants = new InProcessParticipants();
                HttpCalls http = new HttpCalls(Settings.MAX_CALLERS)) {
            Function<List<URI>, Workload> sagas = nodes -> new LraSaga(http, nodes, participants);
            subjects.put(Variant.ANY_NODE, new Subject(() -> sagas.apply(cluster.urls()), cluster::cpu));
            subjects.put(Variant.NARAYANA, new Subject(() -> sagas.apply(List.of(theirs.url())), theirs::cpu));
            subjects.put(
                    Variant.LEADER,
                    new Subject(() -> sagas.apply(List.of(cluster.leader().url())), cluster::cpu));
            subjects.put(Variant.ONE_NODE, new Subject(() -> sagas.apply(single.urls()), single::cpu));
            warmUp(report);
            report.section("Sagas");
            compare(report);
            report.paragraph("The cluster had " + settings.nodes() + " nodes. Narayana's journal used "
                    + theirs.journal() + ".");
        }
    }

    private CoordinatorCluster start(int nodes, String name) throws IOException {
        return CoordinatorCluster.start(
                new ClusterSettings(settings.jar(), nodes, settings.jvm(), settings.argument(), pinning).and(ROUTES_ON),
                new Control(),
                Files.createDirectory(directory.resolve(name)));
    }

    /** Gives the cluster and Narayana the same time, in turns, and the single node half of it. */
    private void warmUp(Report report) {
        Duration share = settings.warmUp().dividedBy(WARM_UP_TURNS);
        for (int turn = 1; turn <= WARM_UP_TURNS; turn++) {
            for (Variant variant : List.of(Variant.ANY_NODE, Variant.NARAYANA, Variant.ONE_NODE)) {
                Duration time = variant == Variant.ONE_NODE ? share.dividedBy(2) : share;
                Measured measured = measure(variant, TARGET_CALLERS, Duration.ZERO, time);
                report.progress("warm-up " + turn + " of " + WARM_UP_TURNS + ", " + variant.title + ": "
                        + Math.round(measured.rate()) + " sagas/s, " + Math.round(measured.perTransaction(CPU))
                        + " core-us");
            }
        }
    }

    private void compare(Report report) {
        Table table = new Table(
                "Callers", "Coordinator", "Sagas/s", "p50 ms", "p99 ms", "core-us", "Throughput relative to Narayana");
        for (int callers : settings.callers()) {
            Map<Variant, Rounds<Measured>> results = runRounds(callers, report);
            Rounds<Measured> theirs = Objects.requireNonNull(results.get(Variant.NARAYANA));
            results.forEach((variant, rounds) -> {
                double relative = rounds.over(theirs, Measured::rate);
                table.row(
                        callers,
                        variant.title,
                        rounds.withRange(Measured::rate),
                        rounds.median(measured -> measured.tally().latency().p50()),
                        rounds.median(measured -> measured.tally().latency().p99()),
                        rounds.median(measured -> measured.perTransaction(CPU)),
                        variant == Variant.NARAYANA ? "" : relative);
                reportFailures(variant.title + ", " + callers + " callers", rounds, report);
                if (variant == Variant.ANY_NODE && callers == TARGET_CALLERS) {
                    report.target(Target.SAGA_THROUGHPUT, relative);
                }
            });
        }
        report.paragraph(table.toString());
    }

    private static void reportFailures(String load, Rounds<Measured> rounds, Report report) {
        List<Tally> tallies = rounds.all().stream().map(Measured::tally).toList();
        if (tallies.stream().anyMatch(tally -> !tally.failures().isEmpty())) {
            report.failedRequests(load + ", not completed: " + Tally.describeFailures(tallies) + ".");
        }
    }

    /** Round 0 is discarded. Otherwise the first variant would pay for the aftermath of the previous load. */
    private Map<Variant, Rounds<Measured>> runRounds(int callers, Report report) {
        Map<Variant, Rounds<Measured>> results = new EnumMap<>(Variant.class);
        for (int round = 0; round <= settings.rounds(); round++) {
            report.progress("round " + round + ", callers: " + callers);
            for (Variant variant : Variant.values()) {
                Measured measured = measure(variant, callers, settings.ramp(), settings.window());
                if (round > 0) {
                    results.computeIfAbsent(variant, none -> new Rounds<>()).add(measured);
                }
            }
        }
        return results;
    }

    private Measured measure(Variant variant, int callers, Duration ramp, Duration window) {
        Subject subject = Objects.requireNonNull(subjects.get(variant));
        return ClosedLoop.run(
                subject.workload().get(),
                callers,
                ramp,
                window,
                () -> Map.of(CPU, subject.cpu().get().toNanos() / 1e3));
    }
}
