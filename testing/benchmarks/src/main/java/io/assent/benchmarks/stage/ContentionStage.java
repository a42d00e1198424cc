package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Callers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures transfers in both directions between two banks on PostgreSQL, and the same ones inside one database.
 *
 * <p>The transfers do not sort their accounts, and the victim of a deadlock is not retried. The single database is
 * limited by PostgreSQL's {@code deadlock_timeout} of one second, and the two banks mostly by the shared cores.
 */
public final class ContentionStage {

    private static final String STAGE = "contention";

    /** Undoes the sample bank's own tuning. */
    private static final List<String> DEFAULTS =
            List.of("-Dspring.datasource.hikari.maximum-pool-size=10", "-Dspring.threads.virtual.enabled=false");

    /** The accounts that stand for the second bank inside one database start at this number. */
    private static final int HOT_ACCOUNTS = 10;

    private static final int HOT_CALLERS = 8;
    private static final int HOT_PAUSE_MILLIS = 20;
    private static final int MANY_CALLERS = 200;
    private static final int DEADLOCKS = 9;
    private static final int DEADLOCK_PAUSE_MILLIS = 300;

    private final Settings settings;
    private final HttpCalls http;
    private final List<URI> banks;
    private final Report report;
    private final Table table = new Table("Workload", "Commits per second", "Slowest transfer, s", "Not committed");

    private ContentionStage(Settings settings, HttpCalls http, List<URI> banks, Report report) {
        this.settings = settings;
        this.http = http;
        this.banks = banks;
        this.report = report;
    }

    /** Runs the measurements and adds them to the report. */
    public static void run(Settings settings, Pinning pinning, Path directory, Report report) throws IOException {
        Path data = Files.createDirectories(directory.resolve(STAGE));
        TransferStage.makeTraversable(directory);
        TransferStage.makeTraversable(data);
        BankProgram program = BankProgram.sample(
                        settings.bankJar(), settings.bankLibrary(), data.resolve("sample"), pinning)
                .with(
                        List.of(),
                        Stream.concat(DEFAULTS.stream(), settings.jvm().stream())
                                .toList());
        try (CoordinatorCluster cluster = CoordinatorCluster.start(settings.cluster(pinning), new Control(), data);
                BankDatabase first = Databases.start(Engine.POSTGRES, Banks.NAMES.getFirst(), pinning, data);
                BankDatabase second = Databases.start(Engine.POSTGRES, Banks.NAMES.getLast(), pinning, data);
                Banks banks = Banks.start(program, List.of(first, second), cluster.urls(), new Control(), data);
                HttpCalls http = new HttpCalls(MANY_CALLERS)) {
            new ContentionStage(settings, http, banks.urls(), report).measure();
            report.requireZero(
                    STAGE, "wrong totals", Polling.within(Duration.ofSeconds(10), banks::isTotalUnchanged) ? 0 : 1);
        }
    }

    private void measure() {
        ClosedLoop.warmUp(separateRows(2), HOT_CALLERS, settings.warmUp());
        double baseline = load("8 callers, ten accounts a side, one database", hotRows(false), HOT_CALLERS);
        double hot = load("8 callers, ten accounts a side, two banks", hotRows(true), HOT_CALLERS);
        double oneWay = load("200 callers, different rows, one direction", separateRows(1), MANY_CALLERS);
        double bothWays = load("200 callers, different rows, both directions", separateRows(2), MANY_CALLERS);
        report.section("Transfers under contention", table);
        report.target(
                STAGE,
                "commits on ten accounts a side, over those in one database",
                Limit.atLeast(0.5, " x"),
                hot / baseline);
        report.target(
                STAGE, "commits in both directions, over those in one", Limit.atLeast(0.8, " x"), bothWays / oneWay);
        measureDeadlocks();
    }

    private double load(String name, Workload workload, int callers) {
        report.progress(name);
        LongAccumulator slowest = new LongAccumulator(Math::max, 0);
        Workload timed = number -> {
            long begin = System.nanoTime();
            Attempt attempt = workload.attempt(number);
            slowest.accumulate(System.nanoTime() - begin);
            return attempt;
        };
        Measured measured = ClosedLoop.run(timed, callers, settings.ramp(), settings.window(), Probe.NONE);
        table.row(name, measured.rate(), slowest.get() / 1e9, measured.tally().describeFailures());
        return measured.rate();
    }

    /** The time runs from the end of the pause until both callers have their responses. */
    private void measureDeadlocks() {
        double[] seconds = new double[DEADLOCKS];
        int withoutOneVictim = 0;
        for (int i = 0; i < DEADLOCKS; i++) {
            AtomicInteger victims = new AtomicInteger();
            long begin = System.nanoTime();
            Callers.each(
                    2,
                    2,
                    side -> victims.addAndGet(
                            between((int) side, 0, 0, DEADLOCK_PAUSE_MILLIS).isCommitted() ? 0 : 1));
            seconds[i] = (System.nanoTime() - begin) / 1e9 - DEADLOCK_PAUSE_MILLIS / 1e3;
            withoutOneVictim += victims.get() == 1 ? 0 : 1;
        }
        Arrays.sort(seconds);
        report.paragraph("In " + DEADLOCKS
                + " deadlocks between the banks, the median time until both callers had their responses was "
                + Table.number(seconds[DEADLOCKS / 2]) + " s. Deadlocks without exactly one victim: " + withoutOneVictim
                + ".");
        report.target(STAGE, "median time from a deadlock to its end", Limit.atMost(1, " s"), seconds[DEADLOCKS / 2]);
        report.requireZero(STAGE, "deadlocks without exactly one victim", withoutOneVictim);
    }

    private Workload hotRows(boolean distributed) {
        return number -> {
            int side = (int) (number % 2);
            int from = ThreadLocalRandom.current().nextInt(HOT_ACCOUNTS);
            int to = ThreadLocalRandom.current().nextInt(HOT_ACCOUNTS);
            return distributed
                    ? between(side, from, to, HOT_PAUSE_MILLIS)
                    : send(
                            banks.getFirst() + "/contended/local?",
                            from + side * HOT_ACCOUNTS,
                            to + (1 - side) * HOT_ACCOUNTS,
                            HOT_PAUSE_MILLIS);
        };
    }

    /** Each transfer takes an account number that no other is using, at either bank. */
    private Workload separateRows(int directions) {
        Queue<Integer> free = new ConcurrentLinkedQueue<>(
                IntStream.range(0, Banks.ACCOUNTS).boxed().toList());
        return number -> {
            int account = free.remove();
            try {
                return between((int) (number % directions), account, account, 0);
            } finally {
                free.add(account);
            }
        };
    }

    private Attempt between(int side, int from, int to, int pause) {
        return send(banks.get(side) + "/contended/distributed?bank=" + banks.get(1 - side) + "&", from, to, pause);
    }

    private Attempt send(String route, int from, int to, int pause) {
        try {
            HttpCalls.Response response = http.post(
                    URI.create(route + "from=" + Banks.ATOMIC + from + "&to=" + Banks.ATOMIC + to + "&pause=" + pause),
                    new byte[0]);
            return new Attempt(
                    response.status() == 200 ? Attempt.COMMITTED : HttpCalls.failureLabel(response), null, 0);
        } catch (IOException e) {
            return new Attempt(e.getClass().getSimpleName(), null, 0);
        }
    }
}
