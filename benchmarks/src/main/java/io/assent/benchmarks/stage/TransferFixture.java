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
import java.util.List;
import java.util.Map;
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
    private final @Nullable TransferFixture baseline;

    /** A transfer method. */
    enum Approach {
        ASSENT("Assent"),
        BASELINE("Assent, baseline build"),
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
        this(engine, cluster, settings, pinning, directory, settings.bankJar());
    }

    private TransferFixture(
            Engine engine, CoordinatorCluster cluster, Settings settings, Pinning pinning, Path directory, Path bankJar)
            throws IOException {
        this.cluster = cluster;
        this.http = new HttpCalls(2 * CALLERS);
        this.databases = Banks.NAMES.stream()
                .map(name -> BankDatabase.start(engine, name, pinning, directory))
                .toList();
        BankProgram program = new BankProgram(bankJar, settings.bankLibrary(), pinning);
        this.banks = Banks.start(program, databases, cluster.urls(), new Control(), directory);
        PeerProgram peers = new PeerProgram(settings.peers());
        Path baselineJar = settings.baseline();
        boolean isBaseline = bankJar.equals(baselineJar);
        this.baseline = baselineJar == null || isBaseline
                ? null
                : new TransferFixture(engine, cluster, settings, pinning, baselineDirectory(directory), baselineJar);
        this.jta = peers.exists() && !isBaseline
                ? JtaTransfers.start(
                        peers, CALLERS, databases, pinning, Files.createDirectories(directory.resolve("jta")))
                : null;
    }

    private static Path baselineDirectory(Path parent) throws IOException {
        Path directory = Files.createDirectories(parent.resolve("baseline"));
        DatabaseStage.makeTraversable(directory);
        return directory;
    }

    /** Returns the ways for which processes are running. */
    List<Approach> approaches() {
        return Stream.of(Approach.values())
                .filter(approach -> (approach != Approach.JTA || jta != null)
                        && (approach != Approach.BASELINE || baseline != null))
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
        if (baseline != null) {
            baseline.warmUp(time);
        }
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
        if (approach == Approach.BASELINE && baseline != null) {
            return baseline.slice(Approach.ASSENT, ramp, window);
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

    /** Returns one sentence for each kind of failed transfer, including those of the baseline build. */
    List<String> describeFailures() {
        List<String> ofBaseline = baseline == null ? List.of() : baseline.describeFailures();
        return Stream.concat(
                        failures.describe().stream(),
                        ofBaseline.stream().map(sentence -> "in the baseline build, " + sentence))
                .toList();
    }

    /** Stops all processes. The databases stop last, because the others depend on them. */
    @Override
    public void close() throws IOException {
        if (baseline != null) {
            baseline.close();
        }
        if (jta != null) {
            jta.close();
        }
        banks.close();
        databases.forEach(BankDatabase::close);
        http.close();
    }
}
