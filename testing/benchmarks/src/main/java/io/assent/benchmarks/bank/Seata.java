package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Seata's servers as child processes, and the banks that use them. The project {@code peers/seata} builds both. */
public final class Seata implements AutoCloseable {

    /** The output directory of that project. */
    private static final Path BUILD = Path.of("testing/benchmarks/target/seata");

    private static final Duration START = Duration.ofMinutes(3);

    /** Seata rejects 127.0.0.1 as the address of a cluster's member. */
    private static final String CLUSTER_HOST = "127.0.0.2";

    // The ports of a cluster's first member. Seata requires the distance of 1,000 between them.
    private static final int CONSOLE_PORT = 7091;
    private static final int CLIENT_PORT = 8091;
    private static final int RAFT_PORT = 9091;

    private final List<Server> servers;
    private final List<String> discoveryOptions;

    private Seata(List<Server> servers, List<String> discoveryOptions) {
        this.servers = servers;
        this.discoveryOptions = discoveryOptions;
    }

    /** Starts one server with its file store, which syncs each change before it responds, and waits for it. */
    public static Seata startSingle(Pinning pinning, Path directory) {
        URI url = Ports.freeUrl();
        Server server = start("seata", url, List.of("" + Ports.free()), pinning, directory);
        awaitListening(server);
        return new Seata(List.of(server), List.of("-Dservice.default.grouplist=" + url.getAuthority()));
    }

    /**
     * Starts servers in Raft mode, and waits until each knows the leader. Their ports are fixed, and Raft listens on
     * all interfaces, so the caller must have a network namespace of its own.
     */
    public static Seata startCluster(int nodes, Pinning pinning, Path directory) {
        List<Server> servers = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            List<String> arguments = List.of("" + (CONSOLE_PORT + i), "" + (RAFT_PORT + i), list(RAFT_PORT, nodes));
            servers.add(start("seata-" + (i + 1), clusterUrl(CLIENT_PORT + i), arguments, pinning, directory));
        }
        servers.forEach(Seata::awaitListening);
        Control control = new Control();
        for (int i = 0; i < nodes; i++) {
            URI members = clusterUrl(CONSOLE_PORT + i).resolve("/metadata/v1/cluster");
            servers.get(i)
                    .awaitReady(START, () -> control.get(members).orElse("").contains("LEADER"));
        }
        return new Seata(
                servers, List.of("-Dregistry.type=raft", "-Dregistry.raft.serverAddr=" + list(CONSOLE_PORT, nodes)));
    }

    private static URI clusterUrl(int port) {
        return URI.create("http://" + CLUSTER_HOST + ":" + port);
    }

    private static String list(int firstPort, int nodes) {
        return IntStream.range(firstPort, firstPort + nodes)
                .mapToObj(port -> CLUSTER_HOST + ":" + port)
                .collect(Collectors.joining(","));
    }

    private static Server start(String name, URI url, List<String> others, Pinning pinning, Path directory) {
        List<String> arguments =
                new ArrayList<>(List.of(directory.resolve(name).toString(), url.getHost(), "" + url.getPort()));
        arguments.addAll(others);
        List<String> command = new PeerProgram(BUILD.resolve("server")).command("SeataServer", arguments);
        Server server = new Server(name, url, pinning.on(pinning.all(), command), directory);
        server.start();
        return server;
    }

    private static void awaitListening(Server server) {
        server.awaitReady(
                START, () -> Ports.isOpen(server.url().getHost(), server.url().getPort()));
    }

    /** Adds Seata's client to a bank without the SDK. */
    public BankProgram addTo(BankProgram bank) {
        List<String> options = new ArrayList<>(discoveryOptions);
        // By default, the client logs several lines for each transaction.
        options.add("-Dlogging.level.io.seata=WARN");
        return bank.with(List.of(BUILD.resolve("client/classes"), BUILD.resolve("client/lib/*")), options);
    }

    /** Returns the combined CPU time of the servers. */
    public Duration cpu() {
        return servers.stream().map(Server::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    @Override
    public void close() {
        servers.forEach(Server::kill);
    }
}
