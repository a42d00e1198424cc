package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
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
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The processes of each way to make a transfer, on one database engine. */
final class TransferFixture implements AutoCloseable {

    private final CoordinatorCluster cluster;
    private final @Nullable DelayedNetwork network;
    private final Map<Approach, BankPair> pairs = new EnumMap<>(Approach.class);
    private @Nullable Seata seata;

    /** A way to make a transfer. */
    enum Approach {
        ASSENT("Assent"),
        LAST_CALL("Assent with `LastCall`"),
        PARALLEL_PREPARE("Assent with `parallel-prepare`"),
        SEATA_XA("Seata XA");

        private final String title;

        Approach(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }

        boolean usesAssent() {
            return this != SEATA_XA;
        }

        /** Returns the approach whose banks and databases this one uses. */
        Approach owner() {
            return usesAssent() ? ASSENT : this;
        }

        /** Returns whether the banks have a route for the operation. */
        boolean supports(Operation operation) {
            return this != PARALLEL_PREPARE || operation == Operation.TRANSFERS;
        }

        String route(Operation operation) {
            if (operation == Operation.ORDERS) {
                return this == LAST_CALL ? Orders.LAST_CALL : Orders.JOINT;
            }
            return switch (this) {
                case ASSENT, SEATA_XA -> Transfers.JOINT;
                case LAST_CALL -> Transfers.LAST_CALL;
                case PARALLEL_PREPARE -> Transfers.PARALLEL_PREPARE;
            };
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
        BankProgram sample = BankProgram.sample(settings.bankJar(), library, directory.resolve("sample"), pinning);
        Map<Approach, BankProgram> programs = new EnumMap<>(Approach.class);
        programs.put(Approach.ASSENT, sample.with(List.of(), List.of("-Dbank.parallel-prepare-route=true")));
        if (approaches.contains(Approach.SEATA_XA)) {
            BankProgram plain =
                    BankProgram.withoutSdk(settings.bankJar(), library, directory.resolve("plain"), pinning);
            seata = network == null
                    ? Seata.startSingle(pinning, directory)
                    : Seata.startCluster(settings.nodes(), pinning, directory);
            programs.put(Approach.SEATA_XA, seata.addTo(plain));
        }
        for (Map.Entry<Approach, BankProgram> program : programs.entrySet()) {
            Path own = directory.resolve(program.getKey().name());
            BankProgram bank = settings.equip(program.getValue());
            pairs.put(program.getKey(), new BankPair(engine, bank, cluster.urls(), network, own));
        }
    }

    private BankPair pair(Approach approach) {
        return Objects.requireNonNull(pairs.get(approach.owner()));
    }

    private ClosedLoop start(Approach approach, TransferLoad load) {
        return pair(approach).start(approach.route(load.operation()), load);
    }

    /** Measures one window after a ramp-up. */
    TransferSlice slice(Approach approach, TransferLoad load, Duration ramp, Duration window) {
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

    /** Returns the CPU microseconds of the processes that the approach involves, and the context switches. */
    private Map<String, Double> cpu(Approach approach) {
        Duration coordinators = approach.usesAssent()
                ? cluster.cpu()
                : Objects.requireNonNull(seata).cpu();
        return Map.of(
                TransferSlice.COORDINATORS,
                micros(coordinators),
                TransferSlice.SERVICES,
                micros(pair(approach).cpuOfBanks()),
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
        List<String> sentences = new ArrayList<>();
        pairs.forEach((approach, pair) ->
                pair.describeFailures().forEach(sentence -> sentences.add(approach.title() + ": " + sentence)));
        return sentences;
    }

    @Override
    public void close() throws IOException {
        for (BankPair pair : pairs.values()) {
            pair.close();
        }
        if (seata != null) {
            seata.close();
        }
    }
}
