package io.assent.system.failure;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Coordinators;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.system.KafkaBroker;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Three coordinators, a Kafka broker, the ledgers in Node.js and Python, and instances of the {@link ResumingAgency}. */
final class AgencyCluster implements AutoCloseable {

    final KafkaBroker broker = new KafkaBroker();

    /** The databases of the agency, the Node.js service and the Python service. */
    final List<JdbcTemplate> databases = new ArrayList<>();

    private final Path directory;
    private final ServerGroup servers;
    private final List<Server> nodes = new ArrayList<>();
    private final List<Server> suppliers = new ArrayList<>();
    private final List<String> program = new ArrayList<>();
    private String agencyDatabase = "";

    AgencyCluster(Path directory) {
        this.directory = directory;
        this.servers = new ServerGroup(directory);
    }

    /** Starts everything but the agency, whose database is on the given server. */
    void start(DatabaseServer engine) throws IOException {
        nodes.addAll(servers.startCluster(
                List.of("n1", "n2", "n3"),
                TestJars.coordinator().program(),
                List.of("--assent.lra.url=http://127.0.0.1:${server.port}/lra-coordinator")));
        agencyDatabase = newDatabase(engine);
        for (ClientLibrary library : ClientLibrary.values()) {
            String database = newDatabase(DatabaseServer.postgres());
            suppliers.add(servers.start(Ledgers.ofClient(library, database, nodes, directory)));
        }
        program.addAll(TestJars.bank().options());
        program.addAll(List.of("-Dstops=" + directory, "-cp", classPath(), ResumingAgency.class.getName()));
        suppliers.forEach(AgencyCluster::awaitHealthy);
    }

    /** The agency takes the bank's libraries, and those for Kafka from the checkout sample. */
    private String classPath() throws IOException {
        ExtractedJar checkout = ExtractedJar.extract(TestJars.CHECKOUT, directory.resolve("checkout"));
        try (Stream<Path> libraries = Files.list(checkout.libraries())) {
            return Stream.concat(
                            Stream.of(TestJars.bank().jar(), Path.of("target", "test-classes")),
                            libraries.filter(jar -> jar.getFileName().toString().matches(".*(kafka|messaging).*")))
                    .map(Path::toString)
                    .collect(Collectors.joining(File.pathSeparator));
        }
    }

    private String newDatabase(DatabaseServer server) {
        String url = server.newDatabase();
        databases.add(new JdbcTemplate(new DriverManagerDataSource(url, DatabaseServer.USER, DatabaseServer.PASSWORD)));
        databases.getLast().execute("create table entry (transfer text, leg int, kind text)");
        return url;
    }

    /**
     * Starts an instance of the agency. Its listener has the default error handler. Static membership only spares a
     * restarted instance the wait for its predecessor's session.
     */
    Server startAgency(String name, boolean listens) {
        List<String> arguments = List.of(
                "--spring.config.name=agency",
                "--spring.application.name=agency",
                "--spring.datasource.url=" + agencyDatabase,
                "--spring.datasource.username=" + DatabaseServer.USER,
                "--spring.datasource.password=" + DatabaseServer.PASSWORD,
                "--spring.kafka.listener.auto-startup=" + listens,
                "--spring.kafka.consumer.auto-offset-reset=earliest",
                "--spring.kafka.consumer.properties.group.instance.id=" + name,
                "--spring.lifecycle.timeout-per-shutdown-phase=2s",
                "--assent.participant.id=agency",
                "--assent.initiator.timeout=12s",
                "--suppliers="
                        + Coordinators.join(suppliers.stream().map(Server::url).toList()),
                broker.argument(),
                Coordinators.argumentFor(nodes));
        return servers.start(name, Ports.freeUrl(), program, arguments);
    }

    static void awaitHealthy(Server service) {
        service.awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(service.url() + "/health") == 200);
    }

    Server leader() {
        return new ClusterClient(Timeouts.REQUEST).awaitLeader(nodes);
    }

    /** Makes the trip stop at the point, the next time that it gets there. */
    void arm(String trip, String point) throws IOException {
        Files.createFile(directory.resolve(trip + "@" + point));
    }

    void awaitStop(String trip, String point) {
        Polling.until(trip + " has reached " + point, Timeouts.CONDITION, () -> Files.exists(reached(trip, point)));
    }

    void release(String trip, String point) throws IOException {
        Files.delete(reached(trip, point));
    }

    private Path reached(String trip, String point) {
        return directory.resolve(trip + "@" + point + ResumingAgency.REACHED);
    }

    /** Returns how often the trip has this kind of row, in each database. */
    List<Integer> count(String trip, String kind) {
        return databases.stream()
                .map(database -> database.queryForList(
                                "select 1 from entry where transfer = ? and kind = ?", trip, kind)
                        .size())
                .toList();
    }

    void awaitNoOpenSteps() {
        Polling.until(
                "every step is released or compensated",
                Timeouts.CONDITION,
                () -> databases.stream()
                        .allMatch(database -> database.queryForList("select 1 from assent_saga_step")
                                .isEmpty()));
    }

    @Override
    public void close() {
        try (broker) {
            servers.close();
        }
    }
}
