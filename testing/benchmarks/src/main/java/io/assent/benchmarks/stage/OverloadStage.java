package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Latency;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.peer.SdkTransaction;
import io.assent.benchmarks.process.CompilerThreads;
import io.assent.benchmarks.process.Elections;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Offers a cluster twice its best rate, and measures goodput, rejections, health probes and leader changes. It then
 * runs {@link ServiceOverload}.
 *
 * <p>The coordinators leave one core to the generator. Goodput is the rate of commits during the overload, and latency
 * counts from the scheduled start of a transaction. Each round measures the best rate again, and uses the median so
 * far. A node that has just started has a lower goodput than the warm ones that are measured here.
 */
public final class OverloadStage {

    /** The numbers of callers of which one reaches the best rate. */
    private static final int FEW_CALLERS = 64;

    private static final int MANY_CALLERS = 256;

    /** The warm-up ends when the JIT compilers use less than this number of cores. */
    private static final double QUIET_COMPILERS = 0.15;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    /** The way in which the callers reach the coordinators. */
    public enum Client {
        REST("Plain REST"),
        SDK("SDK"),
        /** A Spring service, which is overloaded instead of the coordinators. */
        SPRING("Spring");

        private final String title;

        Client(String title) {
            this.title = title;
        }
    }

    /** One window of overload. Rates are commits per second. */
    private record Round(double best, double goodput, Tally tally, long probes, long answered, long leaderChanges) {

        double percent() {
            return 100 * goodput / best;
        }

        /** Returns NaN if nothing was rejected. */
        double rejection(Function<Latency, Double> percentile) {
            Latency latency = tally.rejectionLatency();
            return latency.max() > 0 ? percentile.apply(latency) : Double.NaN;
        }
    }

    public OverloadStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        report.section("Overload");
        List<Client> direct = settings.clients().stream()
                .filter(client -> client != Client.SPRING)
                .toList();
        if (!direct.isEmpty()) {
            overloadCluster(direct, report);
        }
        if (settings.clients().contains(Client.SPRING)) {
            ServiceOverload.run(settings, pinning, directory, report);
        }
    }

    private void overloadCluster(List<Client> clients, Report report) throws IOException {
        Map<Client, Rounds<Round>> results = new EnumMap<>(Client.class);
        try (BenchmarkFixture fixture =
                BenchmarkFixture.start(settings, settings.cluster(pinning), directory, report)) {
            for (Client client : clients) {
                results.put(client, measure(fixture, client, report));
            }
        }
        report.paragraph(table(results).toString());
        Rounds<Round> rest = results.get(Client.REST);
        if (rest != null) {
            report.target(Target.GOODPUT, rest.median(Round::percent));
            report.target(Target.REJECTION, rest.median(round -> round.rejection(Latency::p99)));
        }
    }

    private Rounds<Round> measure(BenchmarkFixture fixture, Client client, Report report) throws IOException {
        Workload workload = client == Client.REST
                ? fixture.transactions()
                : new SdkTransaction(fixture.cluster().urls(), fixture.participants());
        fixture.cluster().moveTo(pinning.all());
        warmUp(fixture, workload, 1, report);
        // The generator needs a dedicated core to sustain a fixed arrival rate.
        fixture.cluster().moveTo(pinning.others());
        // The compilers can pause for one cycle, and only now is the overload as heavy as in the rounds.
        warmUp(fixture, workload, 3, report);
        double few = rate(workload, FEW_CALLERS);
        double many = rate(workload, MANY_CALLERS);
        // The best rate is the median of all windows so far, so that one slow window cannot make a round easier.
        Rounds<Double> rates = new Rounds<>();
        rates.add(Math.max(few, many));
        Rounds<Round> rounds = new Rounds<>();
        for (int number = 1; number <= settings.rounds(); number++) {
            rates.add(rate(workload, few > many ? FEW_CALLERS : MANY_CALLERS));
            Round round = overload(fixture, workload, rates.median(Double::doubleValue));
            rounds.add(round);
            report.progress(client.title + ", round " + number + ": " + Table.number(round.goodput()) + " of "
                    + Table.number(round.best()) + " tx/s, not committed: "
                    + round.tally().describeFailures());
        }
        return rounds;
    }

    /** Alternates between both loads until the compilers are quiet for some cycles in a row, or the time is up. */
    private void warmUp(BenchmarkFixture fixture, Workload workload, int quietCycles, Report report)
            throws IOException {
        long end = System.nanoTime() + settings.warmUp().dividedBy(2).toNanos();
        int quiet = 0;
        do {
            CompilerThreads compilers = CompilerThreads.ofChildren();
            Duration cpuBefore = compilers.cpu();
            long start = System.nanoTime();
            var _ = overload(fixture, workload, rate(workload, MANY_CALLERS));
            double cores = (double) compilers.cpu().minus(cpuBefore).toNanos() / (System.nanoTime() - start);
            quiet = cores < QUIET_COMPILERS ? quiet + 1 : 0;
            report.progress("warm-up: the JIT compilers use " + Table.number(cores) + " cores");
        } while (quiet < quietCycles && System.nanoTime() - end < 0);
    }

    private double rate(Workload workload, int callers) {
        return ClosedLoop.run(workload, callers, settings.ramp(), settings.window(), Probe.NONE)
                .rate();
    }

    private Round overload(BenchmarkFixture fixture, Workload workload, double best) throws IOException {
        Instant began = Instant.now();
        HealthProbes probes = new HealthProbes(fixture.cluster().leader().url());
        OpenLoop.Result result;
        try (probes) {
            result = new OpenLoop(workload, 2 * best, settings.maxInFlight()).run(settings.ramp(), settings.window());
        }
        var _ = fixture.cluster().leader(); // Waits for an election in progress.
        return new Round(
                best,
                result.goodput(),
                result.window().tally(),
                probes.sentBetween(result.from(), result.to()),
                probes.answeredBetween(result.from(), result.to()),
                Elections.of(fixture.cluster()).countLeadersSince(began));
    }

    private static Table table(Map<Client, Rounds<Round>> results) {
        Table table = new Table(Stream.concat(
                        Stream.of("Measurement"), results.keySet().stream().map(client -> client.title))
                .toArray(String[]::new));
        List<Rounds<Round>> columns = List.copyOf(results.values());
        row(table, "Best rate, tx/s", columns, rounds -> rounds.withRange(Round::best));
        row(table, "Goodput, % of the best rate", columns, rounds -> rounds.withRange(Round::percent));
        row(
                table,
                "p99 of a commit, ms",
                columns,
                rounds -> rounds.median(round -> round.tally().latency().p99()));
        row(table, "p50 of a rejection, ms", columns, rounds -> rejection(rounds, Latency::p50));
        row(table, "p99 of a rejection, ms", columns, rounds -> rejection(rounds, Latency::p99));
        row(
                table,
                "Health probes answered within 1 s",
                columns,
                rounds -> sum(rounds, Round::answered) + " of " + sum(rounds, Round::probes));
        row(table, "Leader changes", columns, rounds -> sum(rounds, Round::leaderChanges));
        row(
                table,
                "Not committed, in all rounds",
                columns,
                rounds -> Tally.describeFailures(
                        rounds.all().stream().map(Round::tally).toList()));
        return table;
    }

    private static void row(
            Table table, String title, List<Rounds<Round>> columns, Function<Rounds<Round>, Object> cell) {
        List<Object> cells = new ArrayList<>(List.of(title));
        columns.forEach(rounds -> cells.add(cell.apply(rounds)));
        table.row(cells.toArray());
    }

    private static String rejection(Rounds<Round> rounds, Function<Latency, Double> percentile) {
        double median = rounds.median(round -> round.rejection(percentile));
        return Double.isNaN(median) ? "No rejections" : Table.number(median);
    }

    private static long sum(Rounds<Round> rounds, ToLongFunction<Round> count) {
        return rounds.all().stream().mapToLong(count).sum();
    }
}
