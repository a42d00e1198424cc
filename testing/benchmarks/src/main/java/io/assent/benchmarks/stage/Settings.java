package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Engine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The benchmark options. Each component is bound to the command-line option of the same name. Most stages override some of these defaults.
 *
 * @param quick whether to run a smoke test with windows too short for meaningful results
 * @param jar the executable coordinator; by default the one that testing/benchmarks/run unpacks
 * @param bankJar the executable sample bank
 * @param baseline other builds to compare with. The stages with transfers take built checkouts or jars of the sample bank,
 *     and the stages "peers" and "failover" take one jar of the coordinator
 * @param plantedCost the CPU time that a further baseline, a copy of this build, wastes in each transfer
 * @param contended whether a comparison of builds also measures 16 callers on one row
 * @param operations what the stages "transfers" and "production" measure
 * @param bankLibrary the jar that adds the benchmark endpoints to the bank
 * @param engines the database engines to measure
 * @param clients the parts of the stage "overload"
 * @param peers the directory in which testing/benchmarks/run builds the other coordinators
 * @param nodes the number of coordinators
 * @param roundTrip the network delay of the stage "production"
 * @param callers the caller counts of the comparisons with Seata and Narayana
 * @param warmUp the duration of the initial unmeasured load; the stage "overload" ends it once the code is compiled
 * @param ramp how long each load runs before its window
 * @param window the duration of each measurement window
 * @param rounds how often each measurement is repeated; the median is reported
 * @param steady how long the load runs before and after a kill, and after a planned change of the cluster
 * @param keys the number of idempotency keys in the full store
 * @param maxInFlight the in-flight limit of an open loop
 * @param jvm the JVM options of the coordinators, and in a comparison of builds also of the banks
 * @param argument additional arguments for each coordinator
 * @param pin whether to pin processes to cores
 * @param figures the output file
 * @param write the document whose results are replaced, or null
 */
public record Settings(
        @DefaultValue("false") boolean quick,

        @DefaultValue("testing/benchmarks/target/coordinator/assent-coordinator.jar")
        Path jar,

        @DefaultValue("sample-bank/target/assent-bank.jar") Path bankJar,
        @DefaultValue List<Path> baseline,
        @DefaultValue("0") Duration plantedCost,
        @DefaultValue("false") boolean contended,
        @DefaultValue("transfers") List<Operation> operations,

        @DefaultValue("testing/benchmarks/target/assent-benchmarks-plain-transfers.jar")
        Path bankLibrary,

        @DefaultValue("postgres") List<Engine> engines,
        @DefaultValue({"rest", "sdk", "spring"}) List<OverloadStage.Client> clients,
        @DefaultValue("testing/benchmarks/target/peers") Path peers,
        @DefaultValue("3") int nodes,
        @DefaultValue("2ms") Duration roundTrip,
        @DefaultValue({"1", "16", "64", "256"}) List<Integer> callers,
        @DefaultValue("25s") Duration warmUp,
        @DefaultValue("3s") Duration ramp,
        @DefaultValue("12s") Duration window,
        @DefaultValue("3") int rounds,
        @DefaultValue("6s") Duration steady,
        @DefaultValue("42000000") int keys,
        @DefaultValue("6000") int maxInFlight,
        @DefaultValue({"-Xms1g", "-Xmx1g"}) List<String> jvm,
        @DefaultValue List<String> argument,
        @DefaultValue("true") boolean pin,

        @DefaultValue("testing/benchmarks/target/figures.md")
        Path figures,

        @Nullable Path write) {

    /** The largest number of concurrent callers. */
    static final int MAX_CALLERS = 4096;

    public Settings {
        baseline = List.copyOf(baseline);
        operations = List.copyOf(operations);
        engines = List.copyOf(engines);
        clients = List.copyOf(clients);
        callers = List.copyOf(callers);
        jvm = List.copyOf(jvm);
        argument = List.copyOf(argument);
        if (IntStream.of(nodes, rounds, keys, maxInFlight).anyMatch(value -> value < 1)) {
            throw new IllegalArgumentException("--nodes, --rounds, --keys and --max-in-flight must be at least 1.");
        }
        if (operations.isEmpty()) {
            throw new IllegalArgumentException("--operations must name transfers, orders or both.");
        }
        if (callers.isEmpty() || Collections.min(callers) < 1 || Collections.max(callers) > MAX_CALLERS) {
            throw new IllegalArgumentException("--callers must be a list of numbers from 1 to " + MAX_CALLERS + ".");
        }
        if (!warmUp.isPositive()
                || !window.isPositive()
                || !roundTrip.isPositive()
                || ramp.isNegative()
                || steady.isNegative()
                || plantedCost.isNegative()) {
            throw new IllegalArgumentException(
                    "--warm-up, --window and --round-trip must be positive, and --ramp, --steady and --planted-cost must not be negative.");
        }
    }

    /** Returns the configuration for starting the coordinators. */
    public ClusterSettings cluster(Pinning pinning) {
        return new ClusterSettings(jar, nodes, jvm, argument, pinning);
    }

    /** Adds to a bank what the selected operations need. */
    BankProgram equip(BankProgram bank) {
        return operations.contains(Operation.ORDERS) ? bank.withShop() : bank;
    }

    /** Returns whether a stage with transfers compares builds of Assent instead of products. */
    boolean comparesBuilds() {
        return !baseline.isEmpty() || plantedCost.isPositive();
    }
}
