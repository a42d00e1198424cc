package io.assent.benchmarks.growth;

import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.RestTransaction.TransactionOptions;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.benchmarks.participant.ResponseMode;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.BenchmarkFixture;
import io.assent.benchmarks.stage.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Measures how one slow participant out of twenty affects the transactions of the others. */
final class SlowParticipant {

    private static final int ALL = 20;
    private static final Limit CHANGE = Limit.atMost(20, " %");
    private static final TransactionOptions TERMS = TransactionOptions.twoPhase(Duration.ZERO);

    private SlowParticipant() {}

    /**
     * Runs the measurement and adds it to the report.
     *
     * @param best the peak throughput in commits per second; the load is half of it
     */
    static void measure(BenchmarkFixture fixture, double best, Report report) {
        Table table = new Table(
                "The participant responds", "p50 of the others, ms", "p99 of the others, ms", "Not committed");
        List<Double> changes = new ArrayList<>();
        for (int round = 1; round <= fixture.settings().rounds(); round++) {
            report.progress("round " + round + ", one of " + ALL + " participants is prompt, then slow");
            Measured prompt = others(fixture, ResponseMode.PROMPT, best / 2);
            Measured slow = others(fixture, ResponseMode.SLOW, best / 2);
            changes.add(100
                    * (slow.tally().latency().p99() / prompt.tally().latency().p99() - 1));
            row(table, "At once", prompt);
            row(table, "After 2 s", slow);
        }
        double change = changes.stream().sorted().toList().get(changes.size() / 2);
        report.target("growth", "one slow participant: p99 of the others grows by", CHANGE, change);
        report.section(
                "One slow participant of " + ALL,
                Table.number(best / 2) + " transactions arrive each second, half of the peak throughput. Each has two"
                        + " branches. A tenth involve the slow participant, and only the others are"
                        + " measured."
                        + " The median of " + changes.size() + " changes of their p99 is " + Table.number(change)
                        + " %.",
                table);
    }

    private static void row(Table table, String responses, Measured others) {
        table.row(
                responses,
                others.tally().latency().p50(),
                others.tally().latency().p99(),
                others.tally().describeFailures());
    }

    /** Measures the transactions that do not involve the one participant that responds in the given manner. */
    private static Measured others(BenchmarkFixture fixture, ResponseMode responseMode, double rate) {
        List<Participant> others =
                fixture.participants(ALL, ResponseMode.PROMPT).subList(1, ALL);
        Participant one = fixture.participants(1, responseMode).getFirst();
        Workload withIt = fixture.transactions(List.of(one, others.getFirst()), TERMS);
        try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
            beside.execute(() -> run(fixture.settings(), withIt, rate * 0.1));
            return run(fixture.settings(), fixture.transactions(others, TERMS), rate * 0.9);
        }
    }

    private static Measured run(Settings settings, Workload workload, double rate) {
        return new OpenLoop(workload, rate, settings.maxInFlight())
                .run(settings.ramp(), settings.window().dividedBy(2))
                .window();
    }
}
