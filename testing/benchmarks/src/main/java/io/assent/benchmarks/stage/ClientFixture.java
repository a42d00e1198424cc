package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.bank.FailedTransfers;
import io.assent.benchmarks.bank.Transfers;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import io.assent.launcher.ResolvedDatabase;
import io.assent.launcher.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Two banks on PostgreSQL that use the SDK, or a client library and a resolver each. */
final class ClientFixture implements AutoCloseable {

    private static final String RESOLVERS = "resolvers";

    /** The probe counters, which hold CPU microseconds. */
    static final List<String> COUNTERS =
            List.of(TransferSlice.COORDINATORS, TransferSlice.SERVICES, RESOLVERS, TransferSlice.DATABASES);

    private static final Path CLIENTS = Path.of("clients");

    /** Enables the optimizing compiler, which the launcher turns off. */
    private static final List<String> RESOLVER =
            List.of("-XX:TieredStopAtLevel=4", "-jar", "resolver/target/assent-resolver.jar");

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final String title;
    private final CoordinatorCluster cluster;
    private final List<BankDatabase> databases;
    private final List<ResolvedDatabase> storage;
    private final List<Server> resolvers;
    private Banks banks;
    private final HttpCalls http = new HttpCalls(2 * TransferLoad.USUAL.callers());
    private final FailedTransfers failures = new FailedTransfers();

    private ClientFixture(
            String title,
            CoordinatorCluster cluster,
            List<BankDatabase> databases,
            List<ResolvedDatabase> storage,
            Banks banks) {
        this.title = title;
        this.cluster = cluster;
        this.databases = databases;
        this.storage = storage;
        this.resolvers = storage.stream().map(ResolvedDatabase::resolver).toList();
        this.banks = banks;
    }

    /** Starts two sample banks. */
    static ClientFixture ofSdk(Settings settings, CoordinatorCluster cluster, Pinning pinning, Path directory) {
        List<BankDatabase> databases = startDatabases("spring", pinning, directory);
        BankProgram program = BankProgram.sample(settings.bankJar(), null, directory.resolve("sample"), pinning);
        Banks banks = Banks.start(program, databases, cluster.urls(), new Control(), directory);
        return new ClientFixture("Spring", cluster, databases, List.of(), banks);
    }

    /** Installs the library, and starts two of its example banks with their resolvers. */
    static ClientFixture of(ClientLibrary library, CoordinatorCluster cluster, Pinning pinning, Path directory) {
        library.install(CLIENTS);
        List<BankDatabase> databases = startDatabases(library.toString(), pinning, directory);
        List<ResolvedDatabase> storage = databases.stream()
                .map(database -> ResolvedDatabase.create(database, RESOLVER, cluster.urls(), directory))
                .toList();
        List<Server> resolvers =
                storage.stream().map(ResolvedDatabase::resolver).toList();
        resolvers.forEach(Server::start);
        resolvers.forEach(resolver -> resolver.awaitReady(TIMEOUT, resolver::reportsReady));
        List<Server> servers = storage.stream()
                .map(own -> library.bank(CLIENTS, own, directory))
                .toList();
        Banks banks = Banks.start(servers, new Control());
        Stream.concat(resolvers.stream(), servers.stream())
                .forEach(server -> pinning.move(server.pid(), pinning.all()));
        return new ClientFixture(library.title(), cluster, databases, storage, banks);
    }

    /** Replaces the library's banks with ones that hold their branches. The resolvers and the databases stay warm. */
    void holdBranches(ClientLibrary library, Pinning pinning, Path directory) {
        banks.close();
        List<Server> servers = storage.stream()
                .map(own -> library.holdingBank(CLIENTS, own, directory))
                .toList();
        banks = Banks.start(servers, new Control());
        servers.forEach(server -> pinning.move(server.pid(), pinning.all()));
    }

    private static List<BankDatabase> startDatabases(String prefix, Pinning pinning, Path directory) {
        return Banks.NAMES.stream()
                .map(name -> Databases.start(Engine.POSTGRES, prefix + "-" + name, pinning, directory))
                .toList();
    }

    String title() {
        return title;
    }

    void warmUp(Duration time) {
        ClosedLoop.warmUp(transfers(), TransferLoad.USUAL.callers(), time);
    }

    /** Measures one window after a ramp-up. */
    Measured measure(int callers, Duration ramp, Duration window) {
        try (ClosedLoop loop = new ClosedLoop(transfers(), callers, ClosedLoop.Observer.NONE)) {
            loop.runFor(ramp);
            return loop.window(window, () -> cpu());
        }
    }

    Transfers transfers() {
        return new Transfers(http, banks.urls(), Transfers.REMOTE, false, failures);
    }

    private Map<String, Double> cpu() {
        return Map.of(
                TransferSlice.COORDINATORS,
                micros(Stream.of(cluster.cpu())),
                TransferSlice.SERVICES,
                micros(Stream.of(banks.cpu())),
                RESOLVERS,
                micros(resolvers.stream().map(Server::cpu)),
                TransferSlice.DATABASES,
                micros(databases.stream().map(Databases::cpu)));
    }

    private static double micros(Stream<Duration> times) {
        return times.mapToLong(Duration::toNanos).sum() / 1e3;
    }

    /** Returns whether the total balance is unchanged, once all transfers have completed. */
    boolean isTotalUnchanged() {
        return Polling.within(TIMEOUT, banks::isTotalUnchanged);
    }

    /** Returns one sentence for each kind of failed transfer. */
    List<String> describeFailures() {
        return failures.describe().stream()
                .map(sentence -> title + ": " + sentence)
                .toList();
    }

    /** Stops all processes. The databases stop last, because the others depend on them. */
    @Override
    public void close() throws IOException {
        banks.close();
        ChildProcess.stopAll(resolvers);
        databases.forEach(BankDatabase::close);
        http.close();
    }
}
