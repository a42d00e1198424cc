package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.bank.FailedTransfers;
import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.KernelCounters;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Two banks on one database engine, with each transfer method to be compared. */
final class TransferFixture implements AutoCloseable {

    /** The number of concurrent transfers. */
    static final int CALLERS = 16;

    private static final int WARM_UP_TURNS = 3;
    private static final Duration COMPLETION_TIMEOUT = Duration.ofSeconds(10);

    private final CoordinatorCluster cluster;
    private final HttpCalls http;
    private final List<BankDatabase> databases;
    private final Banks banks;
    private final FailedTransfers failures = new FailedTransfers();
    private @Nullable JtaTransfers jta;
    private final List<String> jtaFailures = new ArrayList<>();

    /** Other pairs of banks, for the methods that need another build. */
    private final Map<Approach, TransferFixture> variants = new EnumMap<>(Approach.class);

    /** A transfer method. */
    enum Approach {
        ASSENT("Assent"),
        BASELINE("Assent, baseline build"),
        PLAIN("Two local transactions"),
        JTA("Narayana JTA in one process");

        private final String title;

        Approach(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }
    }

    /**
     * Starts the databases and the processes that use them.
     *
     * @param directory an existing directory for data and logs
     */
    TransferFixture(
            Engine engine,
            Set<Approach> approaches,
            CoordinatorCluster cluster,
            Settings settings,
            Pinning pinning,
            Path directory)
            throws IOException {
        this(engine, cluster, settings, pinning, directory, Approach.ASSENT);
        if (approaches.contains(Approach.JTA)) {
            jta = JtaTransfers.start(
                    new PeerProgram(settings.peers()),
                    CALLERS,
                    databases,
                    pinning,
                    Files.createDirectories(directory.resolve("jta")));
        }
        if (approaches.contains(Approach.BASELINE)) {
            Path own = Files.createDirectories(directory.resolve(Approach.BASELINE.name()));
            TransferStage.makeTraversable(own);
            variants.put(
                    Approach.BASELINE, new TransferFixture(engine, cluster, settings, pinning, own, Approach.BASELINE));
        }
    }

    private TransferFixture(
            Engine engine,
            CoordinatorCluster cluster,
            Settings settings,
            Pinning pinning,
            Path directory,
            Approach variant)
            throws IOException {
        this.cluster = cluster;
        this.http = new HttpCalls(2 * CALLERS);
        this.databases = Banks.NAMES.stream()
                .map(name -> Databases.start(engine, name, pinning, directory))
                .toList();
        Path bankJar = variant == Approach.BASELINE ? Objects.requireNonNull(settings.baseline()) : settings.bankJar();
        BankProgram program = new BankProgram(bankJar, settings.bankLibrary(), List.of(), pinning);
        this.banks = Banks.start(program, databases, cluster.urls(), new Control(), directory);
    }

    /**
     * Warms up each method. Assent gets the most time, because it is slower and has more code to compile. The banks'
     * methods alternate, so that the JIT compiler has seen both when it optimizes the code that they share.
     */
    void warmUp(Duration time) {
        Duration tenth = time.dividedBy(10);
        for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
            warmUp(Transfers.PLAIN, tenth.multipliedBy(2).dividedBy(WARM_UP_TURNS));
            warmUp(Transfers.JOINT, tenth.multipliedBy(7).dividedBy(WARM_UP_TURNS));
        }
        if (jta != null) {
            jta.run(tenth);
        }
        variants.values().forEach(variant -> variant.warmUp(time));
    }

    private void warmUp(String route, Duration time) {
        try (ClosedLoop loop = loop(route)) {
            loop.runFor(time);
        }
    }

    private ClosedLoop loop(String route) {
        return new ClosedLoop(new Transfers(http, banks.urls(), route, failures), CALLERS, ClosedLoop.Observer.NONE);
    }

    /** Measures one window of a transfer method after a ramp-up. */
    TransferSlice slice(Approach approach, Duration ramp, Duration window) {
        TransferFixture variant = variants.get(approach);
        if (variant != null) {
            return variant.slice(Approach.ASSENT, ramp, window);
        }
        if (approach == Approach.JTA && jta != null) {
            jta.run(ramp);
            Map<String, Double> before = cpu(approach);
            long begin = System.nanoTime();
            JtaTransfers.RunResult done = jta.run(window);
            double seconds = (System.nanoTime() - begin) / 1e9;
            if (done.failed() > 0) {
                jtaFailures.add(
                        approach.title() + ": " + done.failed() + " transfers failed with `" + done.failure() + "`.");
            }
            return TransferSlice.of(done, seconds, before, cpu(approach));
        }
        try (ClosedLoop loop = loop(approach == Approach.ASSENT ? Transfers.JOINT : Transfers.PLAIN)) {
            loop.runFor(ramp);
            return TransferSlice.of(loop.window(window, beginning -> cpu(approach)));
        }
    }

    /** Returns the CPU microseconds of the processes that the transfer method involves, and the context switches. */
    private Map<String, Double> cpu(Approach approach) {
        Duration coordinators = approach == Approach.ASSENT ? cluster.cpu() : Duration.ZERO;
        Duration services = approach == Approach.JTA && jta != null ? jta.cpu() : banks.cpu();
        Duration servers = databases.stream().map(Databases::cpu).reduce(Duration.ZERO, Duration::plus);
        return Map.of(
                TransferSlice.COORDINATORS,
                micros(coordinators),
                TransferSlice.SERVICES,
                micros(services),
                TransferSlice.DATABASES,
                micros(servers),
                TransferSlice.SWITCHES,
                KernelCounters.contextSwitches());
    }

    private static double micros(Duration time) {
        return time.toNanos() / 1e3;
    }

    /** Returns the number of pairs of banks whose total balance has changed, once all transfers have completed. */
    long countWrongTotals() {
        return (Polling.within(COMPLETION_TIMEOUT, banks::isTotalUnchanged) ? 0 : 1)
                + variants.values().stream()
                        .mapToLong(TransferFixture::countWrongTotals)
                        .sum();
    }

    /** Returns one sentence for each kind of failed transfer, including those of the variants. */
    List<String> describeFailures() {
        List<String> sentences = new ArrayList<>(failures.describe());
        sentences.addAll(jtaFailures);
        variants.forEach((approach, variant) ->
                variant.describeFailures().forEach(sentence -> sentences.add(approach.title() + ": " + sentence)));
        return sentences;
    }

    /** Stops all processes. The databases stop last, because the others depend on them. */
    @Override
    public void close() throws IOException {
        for (TransferFixture variant : variants.values()) {
            variant.close();
        }
        if (jta != null) {
            jta.close();
        }
        banks.close();
        databases.forEach(BankDatabase::close);
        http.close();
    }
}
