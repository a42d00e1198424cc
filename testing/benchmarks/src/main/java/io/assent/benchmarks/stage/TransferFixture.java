package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.bank.Seata;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.KernelCounters;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Engine;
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
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The processes of each way to make a transfer, on one database engine. */
final class TransferFixture implements AutoCloseable {

    /** The callers in each turn of the warm-up. The second turn fills the pools, and the third sends no batches. */
    private static final List<Integer> WARM_UP_CALLERS = List.of(16, 64, 4, 16);

    private final CoordinatorCluster cluster;
    private final Set<Approach> approaches;
    private final Map<Approach, BankPair> pairs = new EnumMap<>(Approach.class);
    private final List<String> jtaFailures = new ArrayList<>();
    private @Nullable Seata seata;
    private @Nullable JtaTransfers jta;

    /** A way to make a transfer. */
    enum Approach {
        ASSENT("Assent"),
        BASELINE("Assent, baseline build"),
        SEATA_XA("Seata XA"),
        SEATA_AT("Seata AT"),
        LOCAL("Two local transactions"),
        LOCAL_WITH_SDK("Two local transactions, with the SDK"),
        JTA("Narayana JTA in one process");

        private final String title;

        Approach(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }

        /** Returns whether two services make the transfer atomically. */
        boolean isCoordinated() {
            return this == ASSENT || this == BASELINE || this == SEATA_XA || this == SEATA_AT;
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
        this.cluster = cluster;
        this.approaches = approaches;
        Path library = settings.bankLibrary();
        BankProgram plain = BankProgram.withoutSdk(settings.bankJar(), library, directory.resolve("plain"), pinning);
        BankProgram sample = BankProgram.sample(settings.bankJar(), library, directory.resolve("sample"), pinning);
        Map<Approach, BankProgram> programs = new EnumMap<>(Approach.class);
        programs.put(Approach.ASSENT, sample);
        programs.put(Approach.LOCAL, plain);
        programs.put(Approach.LOCAL_WITH_SDK, sample);
        if (settings.baseline() != null) {
            programs.put(
                    Approach.BASELINE,
                    BankProgram.sample(settings.baseline(), library, directory.resolve("other-build"), pinning));
        }
        if (approaches.contains(Approach.SEATA_XA)) {
            seata = new Seata(pinning, directory);
            programs.put(Approach.SEATA_XA, seata.addTo(plain, "XA"));
            programs.put(Approach.SEATA_AT, seata.addTo(plain, "AT"));
        }
        for (Map.Entry<Approach, BankProgram> program : programs.entrySet()) {
            Path own = directory.resolve(program.getKey().name());
            pairs.put(program.getKey(), new BankPair(engine, program.getValue(), cluster.urls(), own));
        }
        if (approaches.contains(Approach.JTA)) {
            jta = JtaTransfers.start(
                    new PeerProgram(settings.peers()),
                    TransferLoad.USUAL.callers(),
                    pair(Approach.JTA).databases(),
                    pinning,
                    Files.createDirectories(directory.resolve("jta")));
        }
    }

    private BankPair pair(Approach approach) {
        return Objects.requireNonNull(pairs.get(approach == Approach.JTA ? Approach.LOCAL : approach));
    }

    /**
     * Warms up each coordinated approach for the given time. The two variants of the local transactions are faster and
     * share that time, so that their code is equally well compiled.
     */
    void warmUp(Duration time) {
        Duration half = time.dividedBy(2L * WARM_UP_CALLERS.size());
        for (int callers : WARM_UP_CALLERS) {
            approaches.stream()
                    .filter(Approach::isCoordinated)
                    .forEach(approach -> slice(approach, new TransferLoad(callers, false), half, half));
            overheadOfSdk(half, half);
        }
        if (jta != null) {
            jta.run(time.dividedBy(10));
        }
    }

    private ClosedLoop start(Approach approach, TransferLoad load) {
        return pair(approach).start(approach.isCoordinated() ? Transfers.JOINT : Transfers.PLAIN, load);
    }

    /** Measures one window after a ramp-up. Narayana JTA always runs the usual load. */
    TransferSlice slice(Approach approach, TransferLoad load, Duration ramp, Duration window) {
        if (approach == Approach.JTA) {
            return sliceOfJta(Objects.requireNonNull(jta), ramp, window);
        }
        try (ClosedLoop loop = start(approach, load)) {
            loop.runFor(ramp);
            return TransferSlice.of(loop.window(window, () -> cpu(approach)));
        }
    }

    private TransferSlice sliceOfJta(JtaTransfers process, Duration ramp, Duration window) {
        process.run(ramp);
        Map<String, Double> before = cpu(Approach.JTA);
        long begin = System.nanoTime();
        JtaTransfers.RunResult done = process.run(window);
        double seconds = (System.nanoTime() - begin) / 1e9;
        if (done.failed() > 0) {
            jtaFailures.add(
                    Approach.JTA.title() + ": " + done.failed() + " transfers failed with `" + done.failure() + "`.");
        }
        return TransferSlice.of(done, seconds, before, cpu(Approach.JTA));
    }

    /**
     * Returns the banks' CPU time for two local transactions with the SDK, relative to that without it. Both loads run
     * at the same time, because the speed of a machine varies more between two windows than the SDK costs.
     */
    double overheadOfSdk(Duration ramp, Duration window) {
        TransferLoad half = new TransferLoad(TransferLoad.USUAL.callers() / 2, false);
        try (ClosedLoop with = start(Approach.LOCAL_WITH_SDK, half);
                ClosedLoop without = start(Approach.LOCAL, half)) {
            with.runFor(ramp);
            CompletableFuture<Measured> reference = CompletableFuture.supplyAsync(
                    () -> without.window(window, () -> cpu(Approach.LOCAL)), Thread.ofPlatform()::start);
            Measured measured = with.window(window, () -> cpu(Approach.LOCAL_WITH_SDK));
            return measured.perTransaction(TransferSlice.SERVICES)
                    / reference.join().perTransaction(TransferSlice.SERVICES);
        }
    }

    /** Returns the CPU microseconds of the processes that the approach involves, and the context switches. */
    private Map<String, Double> cpu(Approach approach) {
        Duration coordinators = switch (approach) {
            case ASSENT, BASELINE -> cluster.cpu();
            case SEATA_XA, SEATA_AT -> Objects.requireNonNull(seata).cpu();
            default -> Duration.ZERO;
        };
        Duration services = approach == Approach.JTA
                ? Objects.requireNonNull(jta).cpu()
                : pair(approach).cpuOfBanks();
        return Map.of(
                TransferSlice.COORDINATORS,
                micros(coordinators),
                TransferSlice.SERVICES,
                micros(services),
                TransferSlice.DATABASES,
                micros(pair(approach).cpuOfDatabases()),
                TransferSlice.SWITCHES,
                KernelCounters.contextSwitches());
    }

    private static double micros(Duration time) {
        return time.toNanos() / 1e3;
    }

    /** Returns the number of pairs of banks whose total balance has changed. */
    long countWrongTotals() {
        return pairs.values().stream().filter(pair -> !pair.isTotalUnchanged()).count();
    }

    /** Returns one sentence for each kind of failed transfer. */
    List<String> describeFailures() {
        List<String> sentences = new ArrayList<>(jtaFailures);
        pairs.forEach((approach, pair) ->
                pair.describeFailures().forEach(sentence -> sentences.add(approach.title() + ": " + sentence)));
        return sentences;
    }

    @Override
    public void close() throws IOException {
        if (jta != null) {
            jta.close();
        }
        for (BankPair pair : pairs.values()) {
            pair.close();
        }
        if (seata != null) {
            seata.close();
        }
    }
}
