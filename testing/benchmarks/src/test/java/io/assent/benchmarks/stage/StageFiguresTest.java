package io.assent.benchmarks.stage;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Timeline;
import io.assent.benchmarks.process.Elections;
import io.assent.benchmarks.process.HttpExchanges;
import io.assent.benchmarks.process.TcpSocket;
import io.assent.benchmarks.report.Ratio;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.FailoverStage.Failover;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the figures that the benchmark stages compute from their raw measurements. */
class StageFiguresTest {

    private static final TransferLoad ORDERS = TransferLoad.usual(Operation.ORDERS);

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Report report = new Report(new PrintStream(output, true, StandardCharsets.UTF_8), System.err);

    @Test
    void comparesEachVariantOfAssentWithSeataAndWithItsOwnSingleCaller() {
        TransferFigures figures = new TransferFigures();
        TransferLoad single = new TransferLoad(Operation.TRANSFERS, 1, false);
        figures.add(single, Approach.ASSENT, transfers(50));
        figures.add(single, Approach.PARALLEL_PREPARE, transfers(80));
        figures.add(single, Approach.SEATA_XA, transfers(100));
        figures.add(TransferLoad.ONE_ROW, Approach.ASSENT, transfers(40));
        figures.add(TransferLoad.ONE_ROW, Approach.PARALLEL_PREPARE, transfers(120));
        figures.add(TransferLoad.ONE_ROW, Approach.SEATA_XA, transfers(200));

        figures.reportTargetsOnOneHost(report);
        report.printTargets();

        assertThat(output.toString(StandardCharsets.UTF_8))
                .containsSubsequence(
                        "Assent: transfers per second relative to Seata XA, 1 caller",
                        "| 0.50 x | **No**",
                        "| 0.80 x | Yes",
                        "relative to Seata XA, 16 callers on one row",
                        "| 0.20 x | **No**",
                        "| 0.60 x | Yes",
                        "relative to 1 caller, 16 callers on one row",
                        "| 0.80 x | **No**",
                        "| 1.50 x | Yes");
    }

    @Test
    void aRunOfOrdersAloneReportsOnlyTheirTarget() {
        TransferFigures figures = new TransferFigures();
        figures.add(ORDERS, Approach.ASSENT, transfers(50));
        figures.add(ORDERS, Approach.LAST_CALL, transfers(95));
        figures.add(ORDERS, Approach.SEATA_XA, transfers(100));

        figures.reportTargetsOnOneHost(report);
        report.printTargets();

        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains(
                        "Assent: orders per second relative to Seata XA, 16 callers | At least 0.55 x | 0.50 x | **No**",
                        "At least 0.55 x | 0.95 x | Yes")
                .doesNotContain("per transfer", "transfers per second");
    }

    @Test
    void comparesEachRoundWithTheSameRoundOfTheBaseline() {
        BuildFigures figures = new BuildFigures();
        for (int speed : List.of(1, 3)) {
            figures.add(TransferLoad.USUAL, Build.CURRENT, transfers(90 * speed, 600.0 / speed));
            figures.add(TransferLoad.USUAL, "old", transfers(100 * speed, 750.0 / speed));
        }

        figures.report("transfers", "PostgreSQL", report);
        report.printTargets();

        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains(
                        "| 16 callers | old | 0.800 (0.800–0.800) |",
                        "At least 0.95 x | 0.90 x | **No**",
                        "At most 1.05 x | 0.80 x | Yes");
    }

    @Test
    void ratioHasStudentsIntervalOnlyWithSeveralRounds() {
        // The logarithms have a mean of 0 and a standard error of 0.0577, and t is 4.303.
        assertThat(Ratio.of(Math.exp(-0.1), 1, Math.exp(0.1))).hasToString("1.000 (0.780–1.282)");
        assertThat(Ratio.of(1.05)).hasToString("1.050");
        assertThat(Ratio.of(Double.NaN, 1)).hasToString("?");
    }

    private static TransferSlice transfers(double rate) {
        return transfers(rate, 1_000);
    }

    private static TransferSlice transfers(double rate, double databases) {
        return new TransferSlice(rate, 0, 0, 0, databases, 0, 0, 0, HttpExchanges.NONE);
    }

    @Test
    void aConnectionThatBypassesTheDelayFailsTheStage() {
        NetworkAudit audit = new NetworkAudit(Duration.ofMillis(2));
        audit.add(List.of(new TcpSocket(1, 2, 2.1), new TcpSocket(2, 1, 2.05)));
        audit.report("production", List.of(2.2), report);
        assertThat(report.hasFailed()).isFalse();

        audit.add(List.of(new TcpSocket(3, 2, 0.02)));
        audit.report("production", List.of(2.2), report);

        assertThat(report.hasFailed()).isTrue();
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("2 connections", "0.02 ms");
    }

    @Test
    void comparesThroughputWithNarayanaAtTheSameCallerCountAndRound() {
        PeerFigures figures = new PeerFigures();
        for (int[] rates : new int[][] {{60, 10}, {30, 10}, {100, 25}}) {
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.SDK, 64), transactions(rates[0]));
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.REST_AT, 64), transactions(rates[1]));
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.REST_AT, 1), transactions(1));
        }

        assertThat(figures.overNarayana(PeerFixture.Approach.SDK, 64)).isEqualTo(4);
        assertThat(figures.table().toString()).contains("| 64 | Assent, SDK | 60.0 (30.0–100) |", "| 4.00 |");
    }

    private static Measured transactions(int count) {
        Tally tally = new Tally();
        for (int i = 0; i < count; i++) {
            tally.add(new Attempt(Attempt.COMMITTED, null, 1), 1);
        }
        return new Measured(tally, 1, Map.of(PeerFixture.CPU, 100.0));
    }

    @Test
    void warmUpEndsWithTheFirstWindowAtEightyPercentOfTheWarmThroughput() {
        PeerFigures figures = new PeerFigures();
        PeerFigures.Cell cell = new PeerFigures.Cell(PeerFixture.Approach.SDK, 256);
        figures.add(cell, transactions(100));

        assertThat(figures.describeWarmUp(cell, List.of(transactions(10), transactions(79))))
                .contains("had not reached 80% of its warm throughput after 2 s");
        assertThat(figures.describeWarmUp(
                        cell, List.of(transactions(10), transactions(79), transactions(80), transactions(99))))
                .contains("cluster reached 80% of its warm throughput after 3 s");
    }

    @Test
    void derivesTheFailoverPhasesFromNodeLogsAndTheNewLeadersFirstCommit() {
        Elections elections = new Elections(List.of(
                "2026-01-01T00:00:01.000Z INFO n1: changes role from  FOLLOWER to CANDIDATE at term 0",
                "2026-01-01T00:00:01.100Z INFO n1: changes role from CANDIDATE to LEADER at term 1",
                "2026-01-01T00:00:01.200Z INFO Became leader: group=0 term=1",
                "2026-01-01T00:00:10.600Z INFO n2: changes role from  FOLLOWER to CANDIDATE at term 1",
                "2026-01-01T00:00:10.700Z INFO n2: changes role from CANDIDATE to LEADER at term 2",
                "2026-01-01T00:00:10.750Z INFO Became leader: group=0 term=2",
                "2026-01-01T01:00:10.400+01:00 INFO n3: changes role from  FOLLOWER to CANDIDATE at term 1"));
        Instant killed = Instant.parse("2026-01-01T00:00:10Z");
        Timeline commits = new Timeline();
        LongStream.of(-10, 300, 1_000, 1_010).forEach(millis -> commits.add(millis * 1_000_000));

        assertThat(Failover.of(elections, commits, killed, 0, 1_500_000_000L))
                .isEqualTo(new Failover(0.4, 0.3, 0.05, 0.25, 1));
        assertThat(Failover.of(elections, commits, killed, 0, 3_010_000_000L).withoutCommits())
                .isEqualTo(2);
        assertThat(elections.countLeadersSince(killed)).isOne();
    }

    @Test
    void countsOnlyATransferThatBeganAfterTheLossOfAHostAsItsEnd() {
        long tenth = 100_000_000;
        List<HostLoss.Transfer> transfers = List.of(
                new HostLoss.Transfer(-tenth, tenth, true),
                new HostLoss.Transfer(-tenth, 20 * tenth, false),
                new HostLoss.Transfer(tenth, 12 * tenth, false),
                new HostLoss.Transfer(13 * tenth, 15 * tenth, true),
                new HostLoss.Transfer(16 * tenth, 30 * tenth, true));

        assertThat(HostLoss.Loss.of(0, 10 * tenth, transfers)).isEqualTo(new HostLoss.Loss(1, 1.5, 2, 2));
    }
}
