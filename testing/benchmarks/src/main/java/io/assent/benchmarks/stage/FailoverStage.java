package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Timeline;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.peer.InProcessParticipants;
import io.assent.benchmarks.peer.SdkTransaction;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Elections;
import io.assent.benchmarks.process.Elections.Step;
import io.assent.benchmarks.process.LostHost;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Kills the leader repeatedly under a light load, and measures each part of the time without commits. {@link HostLoss}
 * then measures the loss of the leader's whole host.
 */
public final class FailoverStage {

    static final int CALLERS = 8;
    static final Duration THINK_TIME = Duration.ofMillis(25);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(1);

    /** A failover is over when commits have resumed for this long. */
    private static final Duration RESUMED = Duration.ofSeconds(1);

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final Control control = new Control();
    private final Timeline commits = new Timeline();
    private final Tally tally = new Tally();
    private final Queue<String> committed = new ConcurrentLinkedQueue<>();
    private final Queue<String> aborted = new ConcurrentLinkedQueue<>();
    private volatile long lastCommit = System.nanoTime();

    /** The durations of one failover, in seconds. */
    record Failover(double detection, double election, double takeover, double retry, double withoutCommits) {

        /**
         * Divides a failover into its parts.
         *
         * @param killed the time of the kill on the clock of the logs
         * @param killedNanos the same moment on the clock of the commits
         * @param endNanos the end of the observation
         */
        static Failover of(Elections elections, Timeline commits, Instant killed, long killedNanos, long endNanos) {
            Instant started = elections.first(Step.STARTED, killed);
            Instant won = elections.first(Step.WON, started);
            Instant ready = elections.first(Step.READY, won);
            long readyNanos = killedNanos + Duration.between(killed, ready).toNanos();
            long firstCommit = commits.firstFrom(readyNanos).orElse(endNanos);
            // A late response of the old leader does not shorten the pause, but a longer pause afterwards counts.
            long pause = Math.max(firstCommit - killedNanos, commits.longestGap(firstCommit, endNanos));
            return new Failover(
                    seconds(killed, started),
                    seconds(started, won),
                    seconds(won, ready),
                    (firstCommit - readyNanos) / 1e9,
                    pause / 1e9);
        }

        private static double seconds(Instant from, Instant to) {
            return Duration.between(from, to).toNanos() / 1e9;
        }
    }

    public FailoverStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        double pause = measure(settings.jar(), "After `kill -9` of the leader", report);
        report.target(Target.FAILOVER, pause);
        Path baseline =
                settings.baseline().isEmpty() ? null : settings.baseline().getFirst();
        if (baseline != null) {
            // The builds run in turn, because a second cluster would delay the elections of the first.
            double baselinePause = new FailoverStage(
                            settings, pinning, Files.createDirectory(directory.resolve("baseline")))
                    .measure(baseline, "The same with the baseline build", report);
            report.paragraph("The median time without commits is " + Table.number(pause / baselinePause)
                    + " times that of the baseline.");
        }
        if (LostHost.isPossible()) {
            new HostLoss(settings, pinning, directory).run(report);
        } else {
            report.paragraph(
                    "The loss of a host was not measured. It needs Linux, root, nftables, Node.js and Python.");
        }
    }

    /** Adds a section on one build to the report, and returns its median time without commits. */
    private double measure(Path jar, String title, Report report) throws IOException {
        report.progress("starting " + settings.nodes() + " coordinators");
        try (InProcessParticipants server = new InProcessParticipants();
                CoordinatorCluster cluster = CoordinatorCluster.start(
                        settings.cluster(pinning).withJar(jar).and(Elections.LOGGING), control, directory)) {
            List<Participant> participants = server.two();
            Workload transactions = new SdkTransaction(cluster.urls(), participants);
            Instant began = Instant.now();
            Rounds<Failover> failovers = killRepeatedly(cluster, transactions, report);
            long unprovoked = Elections.of(cluster).countLeadersSince(began) - settings.rounds();

            OutcomeCheck check = new OutcomeCheck(control, cluster.runningUrls());
            String branch = participants.getFirst().id();
            long lost = check.otherThan("COMMITTED", committed, branch) + check.otherThan("ABORTED", aborted, branch);
            report.section(
                    title,
                    table(failovers),
                    "The leader was killed " + settings.rounds() + " times. Leader changes that no kill caused: "
                            + unprovoked + ". Commits acknowledged: " + Table.number(committed.size())
                            + ". Other results: " + tally.describeFailures() + ". Outcomes lost or reversed: " + lost
                            + ".");
            report.requireZero("failover", title + ": outcomes lost or reversed", lost);
            return failovers.median(Failover::withoutCommits);
        }
    }

    private Rounds<Failover> killRepeatedly(CoordinatorCluster cluster, Workload transactions, Report report)
            throws IOException {
        Workload light = number -> {
            Polling.pause(THINK_TIME);
            return transactions.attempt(number);
        };
        Rounds<Failover> failovers = new Rounds<>();
        try (ClosedLoop loop = new ClosedLoop(light, CALLERS, this::record)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
            loop.runFor(settings.warmUp());
            for (int round = 1; round <= settings.rounds(); round++) {
                CoordinatorNode leader = cluster.leader();
                Failover failover = kill(leader, cluster);
                failovers.add(failover);
                report.progress("kill " + round + " of " + settings.rounds() + ", " + leader.id() + ": " + failover);
                if (round < settings.rounds()) {
                    leader.start();
                    leader.awaitReady(control);
                    cluster.awaitCaughtUp();
                    loop.runFor(settings.steady());
                }
            }
        }
        return failovers;
    }

    private Failover kill(CoordinatorNode leader, CoordinatorCluster cluster) throws IOException {
        Instant killed = Instant.now();
        long killedNanos = System.nanoTime();
        leader.kill();
        // Nothing polls the coordinators meanwhile, because that would compete with the election.
        Polling.until("A commit after the kill", RECOVERY_TIMEOUT, () -> lastCommit - killedNanos > RESUMED.toNanos());
        Polling.pause(RESUMED);
        long endNanos = System.nanoTime();
        return Failover.of(Elections.of(cluster), commits, killed, killedNanos, endNanos);
    }

    private void record(Attempt attempt, long ended) {
        tally.increment(attempt.status());
        if (attempt.isCommitted()) {
            commits.add(ended);
            lastCommit = ended;
            committed.add(String.valueOf(attempt.transaction()));
        } else if (attempt.status().equals(Attempt.ABORTED)) {
            aborted.add(String.valueOf(attempt.transaction()));
        }
    }

    private static Table table(Rounds<Failover> failovers) {
        Table table = new Table("Period", "Median, s", "Maximum, s", "Each kill, s");
        row(table, "Detection: until a follower starts an election", failovers, Failover::detection);
        row(table, "Election: until a candidate has won", failovers, Failover::election);
        row(table, "Takeover: until the new leader accepts transactions", failovers, Failover::takeover);
        row(table, "Retry: until the client's first commit", failovers, Failover::retry);
        row(table, "**Time without commits**", failovers, Failover::withoutCommits);
        return table;
    }

    private static void row(Table table, String title, Rounds<Failover> failovers, ToDoubleFunction<Failover> period) {
        table.row(
                title,
                failovers.median(period),
                failovers.max(period),
                failovers.all().stream()
                        .mapToDouble(period)
                        .mapToObj(Table::number)
                        .collect(Collectors.joining(", ")));
    }
}
