package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Callers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.OpenLoop;
import io.assent.benchmarks.load.Probe;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.ClusterSettings;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;

/**
 * Offers a Spring initiator ten times its best rate, and then the same service with local transactions. It measures
 * the goodput, the slowest unrelated read and the recovery, on platform threads and on virtual threads.
 *
 * <p>The controller sheds load with Spring's {@code @ConcurrencyLimit}. Local transactions run with that limit and without
 * it. The pool limits the rate. Where the CPU is the limit instead, the rejections lower the goodput.
 */
final class ServiceOverload {

    private static final String STAGE = "overload";
    private static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";
    private static final int CONNECTIONS = 10;
    private static final int FACTOR = 10;
    private static final int BURST = 200;

    /** How long a transfer holds its connection. The pool then limits the rate, and cores remain for the generator. */
    private static final Duration PAUSE = Duration.ofMillis(400);

    private static final Duration WARM_UP = Duration.ofSeconds(5);
    private static final Duration LOAD = Duration.ofSeconds(20);
    private static final Duration MAX_RECOVERY = Duration.ofSeconds(30);
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(250);

    private final Settings settings;
    private final HttpCalls http;
    private final Banks banks;

    /** The figures of one overload. Times are in seconds, and the recovery is infinite if it was not observed. */
    private record Result(double best, double percent, double slowestRead, double recovery, Tally tally) {}

    private ServiceOverload(Settings settings, HttpCalls http, Banks banks) {
        this.settings = settings;
        this.http = http;
        this.banks = banks;
    }

    /** Runs the measurements and adds them to the report's current section. */
    static void run(Settings settings, Pinning pinning, Path directory, Report report) throws IOException {
        Table table = new Table(
                "Spring service", "Best rate, tx/s", "Goodput, %", "Slowest read, s", "Recovery, s", "Not committed");
        TransferStage.makeTraversable(directory);
        BankProgram sample =
                BankProgram.sample(settings.bankJar(), settings.bankLibrary(), directory.resolve("sample"), pinning);
        ClusterSettings node =
                new ClusterSettings(settings.jar(), 1, List.of(QUICK_COMPILER), settings.argument(), pinning);
        for (String threads : List.of("platform", "virtual")) {
            Path data = Files.createDirectories(directory.resolve(threads));
            TransferStage.makeTraversable(data);
            BankProgram program = sample.with(List.of(), options(threads.equals("virtual")));
            try (CoordinatorCluster cluster = CoordinatorCluster.start(node, new Control(), data);
                    BankDatabase first = Databases.start(Engine.POSTGRES, Banks.NAMES.getFirst(), pinning, data);
                    BankDatabase second = Databases.start(Engine.POSTGRES, Banks.NAMES.getLast(), pinning, data);
                    Banks banks = Banks.start(program, List.of(first, second), cluster.urls(), new Control(), data);
                    HttpCalls http = new HttpCalls(settings.maxInFlight())) {
                new ServiceOverload(settings, http, banks).compare(threads + " threads", table, report);
            }
        }
        report.paragraph(table.toString());
    }

    /** Undoes the sample bank's own tuning, and lets it stop without serving its queue. */
    private static List<String> options(boolean virtual) {
        return List.of(
                QUICK_COMPILER,
                "-Dspring.threads.virtual.enabled=" + virtual,
                "-Dspring.datasource.hikari.maximum-pool-size=" + CONNECTIONS,
                "-Dassent.initiator.timeout=30s",
                "-Dserver.shutdown=immediate");
    }

    /** Local transactions without a limit come last, because their queue outlasts the measurement. */
    private void compare(String threads, Table table, Report report) {
        ClosedLoop.warmUp(transfers("distributed", Banks.ATOMIC, Duration.ZERO), CONNECTIONS, WARM_UP);
        Workload distributed = transfers("distributed", Banks.ATOMIC, PAUSE);
        LongAdder failed = new LongAdder();
        Callers.each(
                BURST, BURST, number -> failed.add(distributed.attempt(number).isCommitted() ? 0 : 1));
        report.requireZero(STAGE, "failures in a burst of " + BURST + " callers, " + threads, failed.sum());
        Result assent = measure(transfers("limited/distributed", Banks.ATOMIC, PAUSE));
        add(table, "Assent with a limit, " + threads, assent, report);
        report.requireZero(
                STAGE, "wrong totals, " + threads, Polling.within(MAX_RECOVERY, banks::isTotalUnchanged) ? 0 : 1);

        ClosedLoop.warmUp(transfers("local", Banks.NON_ATOMIC, Duration.ZERO), CONNECTIONS, WARM_UP);
        Result limited = measure(transfers("limited/local", Banks.NON_ATOMIC, PAUSE));
        add(table, "Local transactions with a limit, " + threads, limited, report);
        Result local = measure(transfers("local", Banks.NON_ATOMIC, PAUSE));
        add(table, "Local transactions, " + threads, local, report);

        String relative = " relative to local transactions, " + threads;
        Limit noWorse = Limit.atMost(1, " x");
        report.target(STAGE, "Goodput of a service, " + threads, Limit.atLeast(80, "%"), assent.percent());
        report.target(STAGE, "Slowest read" + relative, noWorse, assent.slowestRead() / local.slowestRead());
        report.target(
                STAGE,
                "Recovery" + relative,
                noWorse,
                assent.recovery() / Math.min(local.recovery(), (double) MAX_RECOVERY.toSeconds()));
    }

    private static void add(Table table, String name, Result result, Report report) {
        String failures = result.tally().describeFailures();
        String recovery = Double.isFinite(result.recovery())
                ? Table.number(result.recovery())
                : "More than " + MAX_RECOVERY.toSeconds();
        table.row(name, result.best(), result.percent(), result.slowestRead(), recovery, failures);
        report.progress(name + ": goodput " + Table.number(result.percent()) + "%, recovery " + recovery + " s");
    }

    private Result measure(Workload transfers) {
        double best = ClosedLoop.run(transfers, 2 * CONNECTIONS, settings.ramp(), settings.window(), Probe.NONE)
                .rate();
        OpenLoop loop = new OpenLoop(transfers, FACTOR * best, settings.maxInFlight());
        CompletableFuture<OpenLoop.Result> load =
                CompletableFuture.supplyAsync(() -> loop.run(Duration.ZERO, LOAD), Thread.ofPlatform()::start);
        long end = System.nanoTime() + LOAD.toNanos();
        LongAccumulator slowestRead = new LongAccumulator(Math::max, 0);
        LongAccumulator recovery = new LongAccumulator(Math::min, Long.MAX_VALUE);
        try (ExecutorService probes = Executors.newVirtualThreadPerTaskExecutor()) {
            for (long number = 0; recovery.get() == Long.MAX_VALUE; number++) {
                long sinceEnd = System.nanoTime() - end;
                if (sinceEnd > MAX_RECOVERY.toNanos()) {
                    probes.shutdownNow();
                    break;
                }
                probes.execute(() -> slowestRead.accumulate(timeRead()));
                long probe = number;
                if (sinceEnd >= 0) {
                    probes.execute(() -> recovery.accumulate(isNormal(transfers, probe) ? sinceEnd : Long.MAX_VALUE));
                }
                LockSupport.parkNanos(PROBE_INTERVAL.toNanos());
            }
        }
        OpenLoop.Result result = load.join();
        return new Result(
                best,
                100 * result.goodput() / best,
                slowestRead.get() / 1e9,
                recovery.get() == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : recovery.get() / 1e9,
                result.window().tally());
    }

    /** Returns whether a transfer commits in at most twice the time of its pause. */
    private static boolean isNormal(Workload transfers, long number) {
        long begin = System.nanoTime();
        return transfers.attempt(number).isCommitted() && System.nanoTime() - begin <= 2 * PAUSE.toNanos();
    }

    /** Returns the nanoseconds that a read takes. One that fails counts as one that has timed out. */
    private long timeRead() {
        URI account = banks.urls().getFirst().resolve("/accounts/" + Banks.ATOMIC + 0);
        long begin = System.nanoTime();
        try {
            boolean served =
                    http.send(ClassicRequestBuilder.get(account).build()).status() == 200;
            return served ? System.nanoTime() - begin : HttpCalls.RESPONSE_TIMEOUT.toNanoseconds();
        } catch (IOException e) {
            return HttpCalls.RESPONSE_TIMEOUT.toNanoseconds();
        }
    }

    private Workload transfers(String route, char kind, Duration pause) {
        String prefix = banks.urls().getFirst() + "/slow/" + route + "?bank="
                + banks.urls().getLast() + "&pause=" + pause.toMillis() + "&account=" + kind;
        return number -> {
            try {
                HttpCalls.Response response = http.post(URI.create(prefix + (number % Banks.ACCOUNTS)), new byte[0]);
                return new Attempt(
                        response.status() == 200 ? Attempt.COMMITTED : HttpCalls.failureLabel(response), null, 0);
            } catch (IOException e) {
                return new Attempt(e.getClass().getSimpleName(), null, 0);
            }
        };
    }
}
