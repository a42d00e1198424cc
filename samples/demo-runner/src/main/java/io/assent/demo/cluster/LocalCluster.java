package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Host;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Coordinators and two banks, each a process of its own. By default, there are three coordinators on free loopback ports. */
public final class LocalCluster implements AutoCloseable {

    static final List<String> NODES = List.of("n1", "n2", "n3");

    private static final Duration MAX_THROTTLE = Duration.ofSeconds(3);

    private final Path directory;
    private final Function<String, Host> hosts;
    private final List<Server> coordinators;
    private final List<BankDatabase> databases;
    private final List<Server> banks;

    /**
     * Creates a cluster that is not started yet.
     *
     * @param coordinator the {@linkplain Jvm#command program} of a coordinator
     * @param bank the program of a bank
     * @param directory an empty directory for logs and data
     */
    public LocalCluster(List<String> coordinator, List<String> bank, Path directory, Databases databases) {
        this(coordinator, bank, directory, databases, name -> Host.LOOPBACK);
    }

    /** Creates a cluster whose servers run on the hosts that the function returns for their names. */
    public LocalCluster(
            List<String> coordinator,
            List<String> bank,
            Path directory,
            Databases databases,
            Function<String, Host> hosts) {
        this(Coordinators.create(NODES, coordinator, List.of(), directory, hosts), bank, databases, directory, hosts);
    }

    /**
     * Creates a cluster around given coordinators. The list may change later, but the banks are configured with the
     * coordinators that it has now.
     */
    public LocalCluster(List<Server> coordinators, List<String> bank, Path directory) {
        this(coordinators, bank, Databases.EMBEDDED, directory, name -> Host.LOOPBACK);
    }

    /** Creates a cluster around given coordinators, with its banks on the given hosts. */
    public LocalCluster(
            List<Server> coordinators,
            List<String> bank,
            Databases databases,
            Path directory,
            Function<String, Host> hosts) {
        this.directory = directory;
        this.hosts = hosts;
        this.coordinators = coordinators;
        this.databases = List.of(databases.create(0, "bank-a", directory), databases.create(1, "bank-b", directory));
        // Only one bank requests early votes, so that both commit paths are in use at every kill.
        this.banks = List.of(
                createBank(this.databases.getFirst(), bank, true), createBank(this.databases.getLast(), bank, false));
    }

    private Server createBank(BankDatabase database, List<String> program, boolean prepareEarly) {
        String id = database.bank();
        URI url = hosts.apply(id).freeUrl();
        List<String> arguments = new ArrayList<>(database.arguments());
        arguments.addAll(List.of(
                "--assent.participant.id=" + id,
                "--assent.participant.url=" + url,
                coordinatorsArgument(),
                "--bank.transfer.prepare-early=" + prepareEarly,
                // Lets the banks query each other under three-phase commit. The other protocols ignore it.
                "--assent.participant.peers=true",
                // The banks have no secret with which they could sign those queries.
                "--assent.security.open=true"));
        return hosts.apply(id).server(id, url, program, arguments, directory);
    }

    /** Returns the command-line argument that points a service to the coordinators. */
    public String coordinatorsArgument() {
        return Coordinators.argumentFor(coordinators);
    }

    /** Starts the coordinators and the database servers, and waits only for the database servers. */
    public void startWithoutBanks() {
        startStopped(coordinators);
        startStopped(databaseServers());
        databases.forEach(BankDatabase::awaitUp);
    }

    /** Starts every server that is not running. Coordinators and banks are not ready yet when this method returns. */
    public void start() {
        startWithoutBanks();
        startStopped(banks);
    }

    private static void startStopped(List<Server> servers) {
        servers.stream().filter(server -> !server.isAlive()).forEach(Server::start);
    }

    public Path dataDirectory(String server) {
        return directory.resolve(server);
    }

    /** Returns the databases of bank-a and bank-b. */
    public List<BankDatabase> databases() {
        return databases;
    }

    /** Returns the database servers. H2 has none. */
    public List<Server> databaseServers() {
        return BankDatabase.serversOf(databases);
    }

    public List<Server> coordinators() {
        return coordinators;
    }

    public Server bankA() {
        return banks.getFirst();
    }

    public Server bankB() {
        return banks.getLast();
    }

    public List<Server> banks() {
        return banks;
    }

    /** Returns the banks that are running and whose database is up. */
    public List<Server> availableBanks() {
        return IntStream.range(0, banks.size())
                .filter(bank -> banks.get(bank).isAlive() && databases.get(bank).isUp())
                .mapToObj(banks::get)
                .toList();
    }

    /** Returns the coordinators and the banks. */
    public List<Server> all() {
        return Stream.concat(coordinators.stream(), banks.stream()).toList();
    }

    /**
     * Pauses a load generator for up to three seconds while a coordinator or a bank is starting. At full speed, the load
     * takes so much processor time that a start lasts several times as long on a small machine.
     */
    public void throttleWhileStarting() {
        Polling.within(MAX_THROTTLE, () -> all().stream().noneMatch(Server::isStarting));
    }

    /** Kills every server. */
    @Override
    public void close() {
        all().forEach(Server::kill);
        // A graceful stop releases PostgreSQL's shared memory.
        ChildProcess.stopAll(databaseServers());
    }
}
