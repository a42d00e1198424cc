package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.bank.Orders;
import io.assent.benchmarks.bank.Seata;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.CompilerThreads;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.DelayedNetwork;
import io.assent.benchmarks.process.HttpExchanges;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The processes of each way to make a transfer, on one database engine.
 *
 * <p>Seata AT commits each half at once, so readers see changes that may be undone. Two local transactions can leave
 * the banks inconsistent after a crash. Narayana JTA has Assent's guarantees, but runs without HTTP, Spring or JPA.
 */
final class TransferFixture implements AutoCloseable {

    private final CoordinatorCluster cluster;
    private final @Nullable DelayedNetwork network;
    private final Map<Approach, BankPair> pairs = new EnumMap<>(Approach.class);
    private final List<String> jtaFailures = new ArrayList<>();
    private @Nullable Seata seata;
    private @Nullable JtaTransfers jta;

    /** A way to make a transfer. */
    enum Approach {
        ASSENT("Assent"),
        LAST_CALL("Assent with `LastCall`"),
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
            return usesAssent() || this == SEATA_XA || this == SEATA_AT;
        }

        boolean usesAssent() {
            return this == ASSENT || this == LAST_CALL;
        }

        /** Returns the approach whose banks or databases this one uses. */
        Approach owner() {
            return switch (this) {
                case LAST_CALL -> ASSENT;
                case JTA -> LOCAL;
                default -> this;
            };
        }

        String route(Operation operation) {
            if (operation == Operation.ORDERS) {
                return this == LAST_CALL ? Orders.LAST_CALL : Orders.JOINT;
            }
            if (this == LAST_CALL) {
                return Transfers.LAST_CALL;
            }
            return isCoordinated() ? Transfers.JOINT : Transfers.PLAIN;
        }
    }

    /**
     * Starts the databases and the processes that use them.
     *
     * @param network the network of the production comparison, in which Seata runs as a cluster, or null
     * @param directory an existing directory for data and logs
     */
    TransferFixture(
            Engine engine,
            Set<Approach> approaches,
            CoordinatorCluster cluster,
            @Nullable DelayedNetwork network,
            Settings settings,
            Path directory)
            throws IOException {
        this.cluster = cluster;
        this.network = network;
        Pinning pinning = cluster.pinning();
        Path library = settings.bankLibrary();
        BankProgram plain = BankProgram.withoutSdk(settings.bankJar(), library, directory.resolve("plain"), pinning);
        BankProgram sample = BankProgram.sample(settings.bankJar(), library, directory.resolve("sample"), pinning);
        Map<Approach, BankProgram> programs = new EnumMap<>(Approach.class);
        programs.put(Approach.ASSENT, sample);
        programs.put(Approach.LOCAL, plain);
        programs.put(Approach.LOCAL_WITH_SDK, sample);
        if (approaches.contains(Approach.SEATA_XA) || approaches.contains(Approach.SEATA_AT)) {
            seata = network == null
                    ? Seata.startSingle(pinning, directory)
                    : Seata.startCluster(settings.nodes(), pinning, directory);
            programs.put(Approach.SEATA_XA, seata.addTo(plain, "XA"));
            programs.put(Approach.SEATA_AT, seata.addTo(plain, "AT"));
        }
        programs.keySet().retainAll(approaches);
        for (Map.Entry<Approach, BankProgram> program : programs.entrySet()) {
            Path own = directory.resolve(program.getKey().name());
            BankProgram bank = settings.equip(program.getValue());
            pairs.put(program.getKey(), new BankPair(engine, bank, cluster.urls(), network, own));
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
        return Objects.requireNonNull(pairs.get(approach.owner()));
    }

    private ClosedLoop start(Approach approach, TransferLoad load) {
        return pair(approach).start(approach.route(load.operation()), load);
    }

    /** Measures one window after a ramp-up. Narayana JTA always runs the usual load. */
    TransferSlice slice(Approach approach, TransferLoad load, Duration ramp, Duration window) {
        if (approach == Approach.JTA) {
            return sliceOfJta(Objects.requireNonNull(jta), ramp, window);
        }
        CompilerThreads compilers = CompilerThreads.ofChildren();
        try (ClosedLoop loop = start(approach, load)) {
            loop.runFor(ramp);
            if (network != null) {
                network.sampleRoundTrip();
            }
            // The meters are slow to read, so they enclose the window and have a count of transfers of their own.
            HttpExchanges before = exchanges(approach);
            long committedBefore = pair(approach).committed();
            Measured measured = loop.window(window, () -> {
                Map<String, Double> counters = new HashMap<>(cpu(approach));
                counters.put(TransferSlice.COMPILERS, micros(compilers.cpu()));
                counters.put(TransferSlice.RELAY, network == null ? 0 : micros(network.cpu()));
                return counters;
            });
            HttpExchanges after = exchanges(approach);
            long transfers = pair(approach).committed() - committedBefore;
            return TransferSlice.of(measured, after.perTransactionSince(before, transfers));
        }
    }

    private HttpExchanges exchanges(Approach approach) {
        return approach.usesAssent() ? cluster.exchanges() : HttpExchanges.NONE;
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
        TransferLoad half = new TransferLoad(Operation.TRANSFERS, TransferLoad.USUAL.callers() / 2, false);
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
            case ASSENT, LAST_CALL -> cluster.cpu();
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

    long countFailedAudits() {
        return pairs.values().stream().filter(pair -> !pair.passesAudit()).count();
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
