package io.assent.benchmarks.growth;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.BulkTransactions;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Timeline;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.BenchmarkFixture;
import io.assent.benchmarks.stage.OutcomeCheck;
import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Measures how long a new leader takes to adopt many committed transactions whose participants never acknowledge
 * COMMIT.
 */
final class InDoubt {

    private static final int CALLERS = 16;
    private static final Limit TAKEN_OVER = Limit.atMost(60, " s");
    private static final Duration TO_MAKE = Duration.ofMinutes(2);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration LONGEST = Duration.ofMinutes(3);
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final Timeline commits = new Timeline();
    private final Tally statuses = new Tally();

    private InDoubt() {}

    static void measure(BenchmarkFixture fixture, Report report) {
        report.progress("creating " + fixture.settings().inDoubt() + " transactions in doubt");
        CoordinatorNode leader = fixture.cluster().leader();
        List<Participant> silent = fixture.participants(2, ResponseMode.SILENT);
        Collection<String> transactions = new BulkTransactions(fixture.http(), leader.url(), silent)
                .make(fixture.settings().inDoubt(), TO_MAKE);
        report.progress("kill -9 of their leader");
        new InDoubt().kill(leader, transactions.size(), fixture, report);
        long lost = new OutcomeCheck(fixture.control(), fixture.cluster().urls())
                .otherThan("COMMITTED", transactions, silent.getFirst().id());
        report.requireZero("growth", "in doubt: lost or reversed by the loss of the leader", lost);
    }

    /** Kills the leader under steady load and reports the results. */
    private void kill(CoordinatorNode leader, int count, BenchmarkFixture fixture, Report report) {
        String all = Table.number(count);
        long steady = fixture.settings().steady().toNanos();
        long killed;
        long taken;
        try (ClosedLoop loop = new ClosedLoop(fixture.transactions(PATIENCE), CALLERS, this::ended)) {
            loop.runFor(fixture.settings().steady());
            killed = System.nanoTime();
            leader.kill();
            taken = awaitTakenOver(fixture.cluster(), count);
            loop.runFor(fixture.settings().steady());
        }
        double seconds = (taken - killed) / 1e9;
        report.target("growth", all + " in doubt, taken over by a new leader", TAKEN_OVER, seconds);
        Table table = new Table("`kill -9` of the leader of " + all + " transactions in doubt", "Result");
        table.row("Time until all are taken over, s", seconds);
        table.row("Commits/s of " + CALLERS + " callers before", rate(killed - steady, killed));
        table.row("The same until all were taken over", rate(killed, taken));
        table.row("The same afterwards", rate(taken, taken + steady));
        table.row("Longest time without a commit, s", commits.longestGap(killed, taken + steady) / 1e9);
        table.row("Not committed", statuses.describeFailures());
        report.section(
                "Many transactions in doubt",
                "The transactions are created with POST /v1/batch, with two branches each and the"
                        + " votes included. Their participants never acknowledge COMMIT, and"
                        + " assent.log.open-transactions is raised to fit them. The new leader's"
                        + " assent.adopted metric shows how many it has taken over.",
                table);
    }

    private void ended(Attempt attempt, long ended) {
        statuses.increment(attempt.status());
        if (attempt.isCommitted()) {
            commits.add(ended);
        }
    }

    private double rate(long from, long to) {
        return 1e9 * commits.countBetween(from, to) / (to - from);
    }

    /** Waits until the surviving nodes have adopted this many transactions, and returns {@link System#nanoTime}. */
    private static long awaitTakenOver(CoordinatorCluster cluster, long count) {
        return Polling.untilPresent("The adoption of " + count + " transactions", LONGEST, PAUSE, () -> {
            double adopted = cluster.nodes().stream()
                    .filter(CoordinatorNode::isRunning)
                    .mapToDouble(node -> cluster.metrics(node).sum("assent_adopted_total"))
                    .sum();
            return adopted >= count ? Optional.of(System.nanoTime()) : Optional.empty();
        });
    }
}
