package io.assent.system.healthy;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Coordinators;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Repository;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Three coordinators, Spring services on PostgreSQL and MariaDB, and two instances of a service for each client, with
 * their resolvers. Every server knows the others, and its database, only by the addresses of a {@link SlowNetwork}.
 */
final class SlowCluster implements AutoCloseable {

    private static final Path CLIENTS = Repository.path("clients");
    private static final Path SCRIPTS = Repository.path("testing/system-tests/src/test/resources/healthy");
    private static final String RAFT_HOST = "127.0.0.2";

    /** The participant that has actions, and whose database is 30 ms farther away than the others. */
    private static final String DISTANT = "spring-postgres";

    private final Path directory;
    private final SlowNetwork network = new SlowNetwork();
    private final ServerGroup servers;
    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final List<Server> coordinators = new ArrayList<>();
    private final List<Server> resolvers = new ArrayList<>();
    private final Map<Service, Server> services = new LinkedHashMap<>();
    private final Map<String, JdbcTemplate> databases = new LinkedHashMap<>();
    private String coordinatorUrls = "";

    SlowCluster(Path directory) {
        this.directory = directory;
        servers = new ServerGroup(directory);
    }

    /** Starts all servers, waits until they are ready, and then slows the network down. */
    void start() throws IOException {
        startCoordinators();
        startSpring(DISTANT, Service.Type.SPRING_WITH_ACTIONS, DatabaseServer.postgres());
        startSpring("spring-mariadb", Service.Type.SPRING, DatabaseServer.mariaDb());
        startClient("node", ClientLibrary.TYPESCRIPT, List.of(Service.Type.NODE, Service.Type.NODE_HOLDING));
        startClient("python", ClientLibrary.PYTHON, List.of(Service.Type.PYTHON, Service.Type.PYTHON_HOLDING));
        coordinators.forEach(client::awaitReady);
        resolvers.forEach(client::awaitReady);
        services.values()
                .forEach(server -> server.awaitReady(
                        ClusterClient.STARTUP_TIMEOUT, () -> PlainHttp.status(server.url() + "/health") == 200));
        network.slowDown();
    }

    /**
     * A node listens at the Raft address by which the others know it. Its own hosts file therefore resolves its name
     * to another loopback address than that of the proxy.
     */
    private void startCoordinators() throws IOException {
        Map<Coordinators.Node, URI> nodes = new LinkedHashMap<>();
        for (String id : List.of("n1", "n2", "n3")) {
            URI url = Ports.freeUrl();
            nodes.put(new Coordinators.Node(id, network.proxy(url)), url);
        }
        List<URI> urls = nodes.keySet().stream().map(Coordinators.Node::url).toList();
        coordinatorUrls = Coordinators.join(urls);
        List<String> arguments = new ArrayList<>(Coordinators.listing(List.copyOf(nodes.keySet())));
        arguments.add("--assent.lra.url=" + urls.getFirst() + "/lra-coordinator");
        // With one request at a time, messages share their batches as they do under a higher load.
        arguments.addAll(List.of("--assent.cluster.groups=2", "--assent.delivery.requests-per-endpoint=1"));
        for (Coordinators.Node node : nodes.keySet()) {
            String port = ":" + node.raftPort();
            arguments.replaceAll(argument -> argument.replace("127.0.0.1" + port, node.id() + ".test" + port));
            network.proxy(node.raftPort(), RAFT_HOST, node.raftPort(), 0);
        }
        for (Map.Entry<Coordinators.Node, URI> entry : nodes.entrySet()) {
            Coordinators.Node node = entry.getKey();
            Path hosts = Files.writeString(
                    directory.resolve(node.id() + ".hosts"),
                    RAFT_HOST + " " + node.id() + ".test\n"
                            + "127.0.0.1 localhost n1.test n2.test n3.test\n".replace(" " + node.id() + ".test", ""));
            List<String> program =
                    Timeouts.withSlowElections(TestJars.coordinator().program("-Djdk.net.hosts.file=" + hosts));
            coordinators.add(servers.start(node.id(), entry.getValue(), program, node.arguments(directory, arguments)));
        }
    }

    /** Creates a participant's database, and returns its JDBC URL through a proxy. */
    private String newDatabase(String participant, DatabaseServer server) {
        String url = server.newDatabase();
        JdbcTemplate database =
                new JdbcTemplate(new DriverManagerDataSource(url, DatabaseServer.USER, DatabaseServer.PASSWORD));
        database.execute("create table entry (id varchar(32), kind varchar(16), primary key (id, kind))");
        databases.put(participant, database);
        long distanceMillis = participant.equals(DISTANT) ? 15 : 0;
        return "jdbc:" + network.proxy(URI.create(url.substring("jdbc:".length())), distanceMillis);
    }

    private List<String> argumentsOf(String participant, String database, URI url) {
        return List.of(
                "--spring.datasource.url=" + database,
                "--spring.datasource.username=" + DatabaseServer.USER,
                "--spring.datasource.password=" + DatabaseServer.PASSWORD,
                "--spring.datasource.hikari.minimum-idle=2",
                "--assent.participant.id=" + participant,
                "--assent.participant.url=" + url,
                "--assent.coordinators=" + coordinatorUrls);
    }

    /** The service takes the bank's libraries, but not its configuration. */
    private void startSpring(String participant, Service.Type type, DatabaseServer database) {
        URI url = Ports.freeUrl();
        Service service = new Service(participant, type, network.proxy(url));
        ExtractedJar bank = TestJars.bank();
        List<String> program = new ArrayList<>(bank.options());
        program.addAll(List.of(
                "-cp",
                bank.jar() + File.pathSeparator + Path.of("target", "test-classes"),
                ScriptedService.class.getName()));
        List<String> arguments =
                new ArrayList<>(argumentsOf(participant, newDatabase(participant, database), service.url()));
        arguments.addAll(List.of(
                "--spring.config.name=scripted",
                "--server.tomcat.keep-alive-timeout=10m",
                "--scripted.actions=" + (type == Service.Type.SPRING_WITH_ACTIONS)));
        services.put(service, servers.start(participant, url, Timeouts.withLongServiceTimeouts(program), arguments));
    }

    private void startClient(String participant, ClientLibrary library, List<Service.Type> types) throws IOException {
        library.install(CLIENTS);
        String jdbcUrl = newDatabase(participant, DatabaseServer.postgres());
        URI resolver = startResolver(participant, jdbcUrl);
        for (Service.Type type : types) {
            URI url = Ports.freeUrl();
            Service service = new Service(participant, type, network.proxy(url));
            List<String> command = new ArrayList<>(List.of(
                    "env",
                    "--chdir=" + CLIENTS.resolve(library == ClientLibrary.PYTHON ? "python" : "typescript"),
                    "PORT=" + url.getPort(),
                    "URL=" + service.url(),
                    "DATABASE=" + jdbcUrl.substring("jdbc:".length()),
                    "PGUSER=" + DatabaseServer.USER,
                    "PGPASSWORD=" + DatabaseServer.PASSWORD,
                    "COORDINATORS=" + coordinatorUrls,
                    "PARTICIPANT=" + participant,
                    "RESOLVER=" + resolver));
            if (type.acceptsSeveralCalls()) {
                command.add("INSTANCE_URL=" + service.url());
            }
            command.addAll(script(library));
            services.put(service, servers.start(new Server(type.name(), url, command, directory)));
        }
    }

    /** Node.js finds the packages of the working directory only for a script that is not a file elsewhere. */
    private static List<String> script(ClientLibrary library) throws IOException {
        return switch (library) {
            case TYPESCRIPT ->
                List.of("node", "--input-type=module", "--eval", Files.readString(SCRIPTS.resolve("service.mjs")));
            case PYTHON ->
                List.of(
                        "PYTHONPATH=src",
                        ".venv/bin/python",
                        SCRIPTS.resolve("service.py").toString());
        };
    }

    /** Starts a resolver, and returns the address of its proxy. */
    private URI startResolver(String participant, String database) {
        URI url = Ports.freeUrl();
        URI proxy = network.proxy(url);
        Function<List<String>, Server> resolver = program -> Server.springBoot(
                participant + "-resolver", url, program, argumentsOf(participant, database, proxy), directory);
        resolvers.add(servers.start(resolver.apply(TestJars.resolver(resolver).program())));
        return proxy;
    }

    List<Service> services() {
        return List.copyOf(services.keySet());
    }

    /** Returns the committed rows of all databases. */
    List<String> rows() {
        List<String> rows = new ArrayList<>();
        databases.forEach((participant, database) -> rows.addAll(database.query(
                "select id, kind from entry",
                (row, index) -> RandomOrder.row(participant, row.getString(1), row.getString(2)))));
        return rows;
    }

    /** Returns whether every commit is acknowledged, every action confirmed and every step released. */
    boolean isSettled() {
        return client.unacknowledgedBranches(coordinators) == 0
                && isEmpty(databases.get(DISTANT), "assent_action")
                && databases.values().stream().allMatch(database -> isEmpty(database, "assent_saga_step"));
    }

    private static boolean isEmpty(JdbcTemplate database, String table) {
        return database.queryForList("select 1 from " + table + " limit 1").isEmpty();
    }

    @Override
    public void close() throws IOException {
        servers.close();
        network.close();
    }
}
