package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankDatabase;
import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Engine;
import io.assent.benchmarks.bank.FailedTransfers;
import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Two banks on one database engine, with each transfer method to be compared. */
final class TransferFixture implements AutoCloseable {

    /** The number of concurrent transfers. */
    static final int CALLERS = 16;

    private final CoordinatorCluster cluster;
    private final HttpCalls http;
    private final List<BankDatabase> databases;
    private final Banks banks;
    private final FailedTransfers failures = new FailedTransfers();
    private final @Nullable JtaTransfers jta;

    /** Other pairs of banks, for the methods that need another build or configuration. */
    private final Map<Approach, TransferFixture> variants = new EnumMap<>(Approach.class);

    /** A transfer method. */
    enum Approach {
        ASSENT("Assent"),
        BASELINE("Assent, baseline build"),
        ACTION("Assent with one action"),
        PLAIN("two local transactions"),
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
    TransferFixture(Engine engine, CoordinatorCluster cluster, Settings settings, Pinning pinning, Path directory)
            throws IOException {
        this(engine, cluster, settings, pinning, directory, Approach.ASSENT);
        for (Approach variant :
                settings.baseline() == null ? List.of(Approach.ACTION) : List.of(Approach.BASELINE, Approach.ACTION)) {
            Path own = Files.createDirectories(directory.resolve(variant.name()));
            DatabaseStage.makeTraversable(own);
            variants.put(variant, new TransferFixture(engine, cluster, settings, pinning, own, variant));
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
                .map(name -> BankDatabase.start(engine, name, pinning, directory))
                .toList();
        Path bankJar = variant == Approach.BASELINE ? Objects.requireNonNull(settings.baseline()) : settings.bankJar();
        BankProgram program = new BankProgram(bankJar, settings.bankLibrary(), variant == Approach.ACTION, pinning);
        this.banks = Banks.start(program, databases, cluster.urls(), new Control(), directory);
        PeerProgram peers = new PeerProgram(settings.peers());
        this.jta = peers.exists() && variant == Approach.ASSENT
                ? JtaTransfers.start(
                        peers, CALLERS, databases, pinning, Files.createDirectories(directory.resolve("jta")))
                : null;
    }

    /** Returns the ways for which processes are running. */
    List<Approach> approaches() {
        return Stream.of(Approach.values())
                .filter(approach -> (approach != Approach.JTA || jta != null)
                        && (approach != Approach.BASELINE || variants.containsKey(approach)))
                .toList();
    }

    /** Warms up each method in turn. Assent gets the most time, because it has the most code to compile. */
    void warmUp(Duration time) {
        Duration other = time.dividedBy(8);
        warmUp(Transfers.JOINT, time.minus(other.multipliedBy(2)));
        warmUp(Transfers.PLAIN, other);
        if (jta != null) {
            jta.run(other);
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
            return TransferSlice.of(done, seconds, before, cpu(approach));
        }
        try (ClosedLoop loop = loop(approach == Approach.ASSENT ? Transfers.JOINT : Transfers.PLAIN)) {
            loop.runFor(ramp);
            return TransferSlice.of(loop.window(window, beginning -> cpu(approach)));
        }
    }

    /** Returns the CPU microseconds of the processes that the transfer method involves. */
    private Map<String, Double> cpu(Approach approach) {
        Duration coordinators = approach == Approach.ASSENT
                ? cluster.nodes().stream().map(CoordinatorNode::cpu).reduce(Duration.ZERO, Duration::plus)
                : Duration.ZERO;
        Duration services = approach == Approach.JTA && jta != null ? jta.cpu() : banks.cpu();
        Duration servers = databases.stream().map(BankDatabase::cpu).reduce(Duration.ZERO, Duration::plus);
        return Map.of(
                TransferSlice.COORDINATORS, micros(coordinators),
                TransferSlice.SERVICES, micros(services),
                TransferSlice.DATABASES, micros(servers));
    }

    private static double micros(Duration time) {
        return time.toNanos() / 1e3;
    }

    /** Returns a sentence that reports whether the total balance is unchanged. */
    String auditSentence() {
        return banks.auditSentence();
    }

    /** Returns one sentence for each kind of failed transfer, including those of the variants. */
    List<String> describeFailures() {
        List<String> sentences = new ArrayList<>(failures.describe());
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
