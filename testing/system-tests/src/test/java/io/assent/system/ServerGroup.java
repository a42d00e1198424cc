package io.assent.system;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Host;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The servers of a test that does not use the standard cluster. Closing the group kills them all. */
public final class ServerGroup implements AutoCloseable {

    private final Path directory;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(10));
    private final List<Server> servers = new ArrayList<>();

    /** Creates an empty group whose logs and data go below the directory. */
    public ServerGroup(Path directory) {
        this.directory = directory;
    }

    /** Starts a server and adds it to the group. The extra arguments apply to this start only. */
    public Server start(Server server, String... extraArguments) {
        servers.add(server);
        server.start(extraArguments);
        return server;
    }

    /** Starts a Spring Boot application at the URL. */
    public Server start(String name, URI url, List<String> program, List<String> arguments) {
        return start(Server.springBoot(name, url, program, arguments, directory));
    }

    /** Starts a cluster of coordinators on free ports, and waits until all servers of the group are ready. */
    public List<Server> startCluster(List<String> ids, List<String> program, List<String> arguments) {
        List<Server> nodes = Coordinators.create(ids, program, arguments, directory, id -> Host.LOOPBACK);
        nodes.forEach(this::start);
        awaitReady();
        return nodes;
    }

    /** Starts a single-node coordinator on a free port. */
    public Server startCoordinator(List<String> program, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--assent.node.data-dir=" + directory.resolve("coordinator"));
        return start("coordinator", Ports.freeUrl(), Timeouts.withLongCoordinatorTimeouts(program), all);
    }

    /** Starts a bank with an embedded database on a free port. */
    public Server startBank(String name, List<String> program, Server coordinator, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(databaseOf(name).arguments());
        all.addAll(List.of("--assent.participant.id=" + name, "--assent.coordinators=" + coordinator.url()));
        return start(name, Ports.freeUrl(), Timeouts.withLongServiceTimeouts(program), all);
    }

    /** Returns the embedded database of a bank. */
    public BankDatabase databaseOf(String bank) {
        return BankDatabase.embedded(bank, directory.resolve(bank));
    }

    /** Waits until the readiness probe of every server succeeds. */
    public void awaitReady() {
        servers.forEach(client::awaitReady);
    }

    @Override
    public void close() {
        servers.forEach(Server::kill);
    }
}
