package io.assent.benchmarks.scaling;

import io.assent.benchmarks.load.Timeline;
import io.assent.benchmarks.peer.InProcessParticipants;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Footprint;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.scaling.MixedLoad.Result;
import io.assent.benchmarks.scaling.PlannedChanges.Period;
import io.assent.benchmarks.stage.OutcomeCheck;
import io.assent.benchmarks.stage.Settings;
import io.assent.launcher.Polling;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Changes a cluster under a steady load, and measures pauses, aborts and lost transactions.
 *
 * <p>The load is light, so a time without a commit can exceed the actual pause by the interval between a group's
 * transactions. A pause that spans two periods counts in both.
 */
public final class ScalingStage {

    private static final int NODES = 3;
    private static final int GROUPS = 2;
    private static final List<String> BRANCHES = List.of("bank-0", "bank-1");
    private static final int PROBLEMS_SHOWN = 10;
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(10);
    private static final Limit PAUSE = Limit.atMost(2.5, " s");

    private final String stage;
    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final Control control = new Control();
    private final OutcomeAudit audit = new OutcomeAudit(BRANCHES);

    public ScalingStage(String stage, Settings settings, Pinning pinning, Path directory) {
        this.stage = stage;
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Measures changes of a cluster whose store is nearly empty. */
    public void run(Report report) throws IOException {
        report.progress("starting " + NODES + " coordinators");
        ClusterSettings coordinators = new ClusterSettings(
                        settings.jar(), NODES, settings.jvm(), settings.argument(), pinning)
                .and("--assent.cluster.groups=" + GROUPS);
        Path data = Files.createDirectories(directory.resolve("scaling"));
        try (CoordinatorCluster cluster = CoordinatorCluster.start(coordinators, control, data)) {
            measure(cluster, report, changes -> changes.run(2 * GROUPS, settings.window(), settings.steady()));
        }
        ReplicaMoves.measure(report);
    }

    /** Measures the growth of a single node whose store is full. */
    public void runWithFullStore(Report report) throws IOException {
        try (CoordinatorCluster cluster = CoordinatorCluster.start(
                new ClusterSettings(settings.jar(), 1, settings.jvm(), settings.argument(), pinning),
                control,
                directory)) {
            CoordinatorNode first = cluster.leader();
            first.checkpoint();
            first.kill();
            report.progress("filling the store with " + settings.keys() + " keys");
            StoreFiller filler = new StoreFiller(directory.resolve(first.id()));
            pinning.move(ProcessHandle.current().pid(), pinning.all());
            filler.fill(settings.keys(), directory.resolve("filler"));
            cluster.restartForGrowth();
            String before = describeNodes(cluster);
            measure(cluster, report, changes -> changes.grow(settings.window(), settings.steady()));
            report.paragraph("With " + Table.number(settings.keys()) + " keys, " + before + ". Afterwards, "
                    + describeNodes(cluster) + ".");
            for (CoordinatorNode node : cluster.nodes()) {
                report.requireZero(
                        stage,
                        "stored transactions that " + node.id() + " did not find, of " + StoreFiller.SAMPLES,
                        filler.countMissing(settings.keys(), node.url()));
            }
        }
    }

    private String describeNodes(CoordinatorCluster cluster) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (CoordinatorNode node : cluster.nodes()) {
            nodes.add(node.id() + " used " + Table.number(DiskUse.megabytes(directory.resolve(node.id())))
                    + " MB of disk and " + Table.number(Footprint.residentBytes(node.pid()) / 1e6) + " MB of memory");
        }
        return String.join(", ", nodes);
    }

    private void measure(CoordinatorCluster cluster, Report report, Consumer<PlannedChanges> plan) throws IOException {
        try (InProcessParticipants participants = new InProcessParticipants(audit::recordMessage)) {
            MixedLoad load = new MixedLoad(cluster.urls(), members(participants.base()), 2 * GROUPS, audit);
            PlannedChanges changes = new PlannedChanges(cluster, control, report);
            try (load) {
                load.warmUp(settings.warmUp());
                load.start();
                plan.accept(changes);
            }
            reportPeriods(changes.periods(), load, report);
            verify(cluster, load, report);
        }
    }

    private static List<Member> members(URI base) {
        return BRANCHES.stream()
                .map(id ->
                        new Member(id, base.resolve(id).toString(), null, MixedLoad.PROTOCOLS, false, null, null, null))
                .toList();
    }

    private void reportPeriods(List<Period> periods, MixedLoad load, Report report) {
        Table table = new Table(
                "Period",
                "Duration, s",
                "Longest time without a commit, by group, s",
                "Slowest transaction, s",
                "Transactions",
                "Aborted: 2PC / 3PC / Paxos Commit",
                "Cores used by coordinators");
        for (Period period : periods) {
            List<Double> pauses = pauses(load.commits().values().stream(), period);
            List<Result> results = load.results().stream()
                    .filter(result -> result.ended() - period.from() >= 0 && result.ended() - period.to() < 0)
                    .toList();
            long slowest = results.stream()
                    .mapToLong(result -> result.ended() - result.began())
                    .max()
                    .orElse(0);
            table.row(
                    period.name(),
                    (period.completed() - period.from()) / 1e9,
                    pauses.stream().map(Table::number).collect(Collectors.joining(" / ")),
                    slowest / 1e9,
                    results.size(),
                    MixedLoad.PROTOCOLS.stream()
                            .map(protocol -> Long.toString(countAborted(results, protocol)))
                            .collect(Collectors.joining(" / ")),
                    period.cores());
            if (period.change()) {
                double longest = pauses.stream().max(Double::compare).orElse(Double.NaN);
                long aborted = countAborted(results, Protocol.TWO_PHASE) + countAborted(results, Protocol.THREE_PHASE);
                report.target(stage, period.name() + ": longest pause of a group", PAUSE, longest);
                report.requireZero(stage, period.name() + ": aborted under 2PC and 3PC", aborted);
            }
        }
        report.section("Planned changes at " + MixedLoad.RATE + " transactions per second", table);
    }

    /** Returns the longest pause in seconds of each group that had committed by the end of the period. */
    private static List<Double> pauses(Stream<Timeline> groups, Period period) {
        return groups.flatMapToLong(commits -> commits.longestGapTouching(period.from(), period.to()).stream())
                .mapToObj(nanos -> nanos / 1e9)
                .toList();
    }

    private static long countAborted(List<Result> results, Protocol protocol) {
        return results.stream()
                .filter(result -> result.protocol() == protocol && result.outcome() == Outcome.ABORTED)
                .count();
    }

    private void verify(CoordinatorCluster cluster, MixedLoad load, Report report) {
        report.progress("verifying outcomes and keys");
        load.repeatAllKeys();
        // A commit may be reported before every branch has received it.
        Polling.within(DELIVERY_TIMEOUT, () -> audit.countSplit() == 0);
        OutcomeCheck check = new OutcomeCheck(control, cluster.runningUrls());
        long lost = 0;
        for (String branch : BRANCHES) {
            for (Outcome outcome : List.of(Outcome.COMMITTED, Outcome.ABORTED)) {
                lost += check.otherThan(outcome.name(), audit.reportedAs(outcome), branch);
            }
        }
        List<Result> results = load.results();
        long failed =
                results.stream().filter(result -> result.outcome() == null).count();
        long split = audit.countSplit();
        report.paragraph("Of " + results.size() + " transactions, " + failed + " ended without an outcome and " + split
                + " were split. Lookups returned another outcome for " + lost + " branches. Of " + load.repeats()
                + " repeated begin requests, " + load.unconfirmedRepeats() + " did not return their transaction.");
        report.requireZero(stage, "transactions without an outcome", failed);
        report.requireZero(stage, "transactions lost or split", lost + split);
        report.requireZero(stage, "repeated keys without their transaction", load.unconfirmedRepeats());
        load.problems().stream().limit(PROBLEMS_SHOWN).forEach(report::failedRequests);
    }
}
