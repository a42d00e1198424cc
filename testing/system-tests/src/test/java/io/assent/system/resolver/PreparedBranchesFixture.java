package io.assent.system.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Protocol;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.YesVotingParticipant;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A coordinator, and the databases of two participants whose resolvers have created the tables and died. A branch inserts
 * its transaction's ID into the table {@code booking}. A stand-in votes for the branches, and completes none.
 */
final class PreparedBranchesFixture implements AutoCloseable {

    static final String PAYER = "payer";
    static final String PAYEE = "payee";
    static final int OK = 0;
    static final int USAGE = 2;
    static final int REJECTED = 6;
    static final int PREPARED = 10;

    /** The JDBC URL of each participant. */
    final Map<String, String> urls = new TreeMap<>();

    final Map<String, Server> resolvers = new TreeMap<>();
    private final ServerGroup servers;
    private final Path directory;
    private final URI endpoint = Ports.freeUrl();
    private final YesVotingParticipant voter = new YesVotingParticipant("127.0.0.1", 0);
    private Server coordinator;

    PreparedBranchesFixture(DatabaseServer payer, DatabaseServer payee, Path directory)
            throws IOException, SQLException {
        this.directory = directory;
        servers = new ServerGroup(directory);
        urls.put(PAYER, payer.newDatabase());
        urls.put(PAYEE, payee.newDatabase());
        coordinator = startCoordinator();
        for (String participant : urls.keySet()) {
            sql(participant, "CREATE TABLE booking (id VARCHAR(40) PRIMARY KEY)");
            List<String> arguments = List.of(
                    "--assent.participant.id=" + participant,
                    "--assent.coordinators=" + endpoint,
                    "--spring.datasource.url=" + urls.get(participant),
                    "--spring.datasource.username=" + DatabaseServer.USER,
                    "--spring.datasource.password=" + DatabaseServer.PASSWORD);
            Function<List<String>, Server> resolver =
                    program -> Server.springBoot(participant, program, arguments, directory);
            resolvers.put(
                    participant,
                    servers.start(resolver.apply(TestJars.resolver(resolver).program())));
        }
        servers.awaitReady();
        resolvers.values().forEach(Server::kill);
    }

    private Server startCoordinator(String... settings) {
        String name = "coordinator-" + UUID.randomUUID();
        List<String> arguments = new ArrayList<>(List.of(settings));
        arguments.addAll(List.of(
                "--assent.node.data-dir=" + directory.resolve(name),
                "--assent.limits.timeout=1h",
                "--assent.delivery.instance-timeout=1h"));
        Server server = servers.start(
                name,
                endpoint,
                Timeouts.withLongCoordinatorTimeouts(TestJars.coordinator().program()),
                arguments);
        server.awaitReady(Timeouts.CONDITION, server::reportsReady);
        return server;
    }

    /** Replaces the coordinator with one that has an empty data directory and these settings. */
    void replaceCoordinator(String... settings) {
        coordinator.kill();
        coordinator = startCoordinator(settings);
    }

    Server coordinator() {
        return coordinator;
    }

    /** Begins a transaction, and prepares a branch of each participant. */
    String prepare(Protocol protocol, String... participants) throws IOException, SQLException {
        Map<String, ?> begin = Map.of("protocol", protocol, "name", "transfer", "labels", Map.of("order", "17"));
        String id = await().pollDelay(Duration.ZERO)
                .atMost(Timeouts.CONDITION)
                .until(() -> post("", begin), response -> response.has("id"))
                .required("id")
                .asString();
        for (String participant : participants) {
            try (ContractClient client = open(id, participant)) {
                client.prepare();
            }
        }
        return id;
    }

    ContractClient open(String id, String participant) throws SQLException {
        ContractClient client = new ContractClient(urls.get(participant));
        client.open(id, participant, Timeouts.CONDITION.toMillis());
        client.run("INSERT INTO booking VALUES ('" + id + "')");
        return client;
    }

    /** Commits the transaction with these members, without a change in their databases. */
    String commit(String id, String... members) {
        String url = "http://127.0.0.1:" + voter.port() + "/branches";
        Map<String, ?> body = Map.of(
                "branches",
                Stream.of(members)
                        .map(member -> Map.of("participant", member, "endpoint", url, "protocols", Protocol.values()))
                        .toList());
        await().pollDelay(Duration.ZERO)
                .atMost(Timeouts.CONDITION)
                .until(() -> post("/" + id + "/commit", body), response -> {
                    assertThat(response.path("status").asInt(0))
                            .as("%s", response)
                            .isNotIn(400, 409, 410, 422);
                    return response.path("state").asString().equals("COMMITTED");
                });
        return id;
    }

    JsonNode post(String path, Map<String, ?> body) throws IOException {
        String json = JsonMapper.shared().writeValueAsString(body);
        return JsonMapper.shared()
                .readTree(PlainHttp.post(endpoint + "/v1/transactions" + path, json)
                        .body());
    }

    /** Runs a statement, and returns the first value of its result or an empty string. */
    String sql(String participant, String statement) throws SQLException {
        try (ContractClient session = new ContractClient(urls.get(participant))) {
            return session.run(statement);
        }
    }

    /** Returns the branch's fact, the number of its bookings and the number of its pre-commit records, as in "C 1 0". */
    String stateOf(String id, String participant) throws SQLException {
        String key = " WHERE transaction_id = '" + id + "' AND participant = '" + participant + "'";
        return String.join(
                " ",
                sql(participant, "SELECT COALESCE(MAX(fact), '-') FROM assent_branch" + key),
                sql(participant, "SELECT COUNT(*) FROM booking WHERE id = '" + id + "'"),
                sql(participant, "SELECT COUNT(*) FROM assent_known" + key));
    }

    /** Converts a JDBC URL to the form that an operator would give. */
    static String withCredentials(String url) {
        String password = URLEncoder.encode(DatabaseServer.PASSWORD, StandardCharsets.UTF_8)
                .replace("+", "%20");
        return url.replace("jdbc:", "").replace("://", "://" + DatabaseServer.USER + ":" + password + "@");
    }

    /** Runs the tool with both databases, checks its exit code, and returns its output. */
    String assent(int exitCode, String arguments) {
        List<String> words = new ArrayList<>(List.of("--endpoints=" + endpoint, "--request-timeout=60s"));
        words.addAll(List.of(arguments.split(" ", -1)));
        String databases = urls.values().stream()
                .map(PreparedBranchesFixture::withCredentials)
                .collect(Collectors.joining(" "));
        Command.Result result = Command.of(Jvm.command(Jvm.jar(TestJars.TOOL), words))
                .environment(variables -> variables.put("ASSENT_DATABASE_URL", databases))
                .run();
        assertThat(result.status()).as(result.output()).isEqualTo(exitCode);
        return result.output();
    }

    @Override
    public void close() {
        servers.close();
        voter.close();
    }
}
