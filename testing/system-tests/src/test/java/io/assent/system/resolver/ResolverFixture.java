package io.assent.system.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A database, its resolver and a coordinator that share a secret. The test acts as the client. */
final class ResolverFixture implements AutoCloseable {

    /** Has the maximum length, at which PostgreSQL breaks its Base64 form into lines. */
    static final String PARTICIPANT = "Wallet-" + "x".repeat(57);

    private static final String SECRET = "the-secret-of-the-resolver-tests-0123456789";

    final String url;
    final ServerGroup servers;
    final Server coordinator;
    final Server resolver;
    private final Path directory;
    private final List<String> program;

    ResolverFixture(DatabaseServer database, Path directory) {
        this.directory = directory;
        url = database.newDatabase();
        servers = new ServerGroup(directory);
        coordinator = servers.startCoordinator(
                TestJars.coordinator().program(),
                "--assent.security.secret=" + SECRET,
                "--assent.delivery.horizon-interval=1s");
        // The training uses another database, so that the resolver under test finds an empty one.
        program = TestJars.resolver(
                        training -> newResolver(training, Map.of("spring.datasource.url", database.newDatabase())))
                .program();
        resolver = servers.start(newResolver(Map.of()));
    }

    Server newResolver(Map<String, String> overrides) {
        return newResolver(program, overrides);
    }

    private Server newResolver(List<String> program, Map<String, String> overrides) {
        Map<String, String> settings = new HashMap<>(Map.of(
                "assent.participant.id",
                PARTICIPANT,
                "assent.coordinators",
                coordinator.url().toString(),
                "assent.security.secret",
                SECRET,
                "spring.datasource.url",
                url,
                "spring.datasource.username",
                DatabaseServer.USER,
                "spring.datasource.password",
                DatabaseServer.PASSWORD));
        settings.putAll(overrides);
        List<String> arguments =
                settings.entrySet().stream().map(setting -> "--" + setting).toList();
        return Server.springBoot("resolver-" + UUID.randomUUID(), program, arguments, directory);
    }

    /** Starts another instance with this value of {@code assent.participant.schema}, stops it, and returns its log. */
    String logOfAnotherResolver(String schema) {
        try (Server another = newResolver(Map.of("assent.participant.schema", schema))) {
            another.start();
            another.awaitReady(Timeouts.CONDITION, another::reportsReady);
            return contentOf(another.log().toFile());
        }
    }

    /** Returns the log of a resolver that must fail to start. */
    String startupFailure(Map<String, String> overrides) {
        try (Server failing = newResolver(overrides)) {
            failing.start();
            assertThat(failing.awaitExit(Timeouts.CONDITION))
                    .as(failing::logTail)
                    .isTrue();
            assertThat(failing.exitStatus()).isNotZero();
            assertThat(failing.logTail()).contains("Action:");
            return failing.logTail();
        }
    }

    String begin() {
        return begin("TWO_PHASE");
    }

    String begin(String protocol) {
        return post("/v1/transactions", Map.of("protocol", protocol))
                .required("id")
                .asString();
    }

    JsonNode enlist(String id) {
        return post("/v1/transactions/" + id + "/branches", branch(resolver, 0));
    }

    String commit(String id) {
        return commit(id, List.of(branch(resolver, 1)));
    }

    /** Returns the abort reason, or else the state. */
    String commit(String id, List<Map<String, Object>> branches) {
        JsonNode response = post("/v1/transactions/" + id + "/commit", Map.of("branches", branches));
        return response.at(response.hasNonNull("reason") ? "/reason/code" : "/state")
                .asString(response.toString());
    }

    void abort(String id) {
        JsonNode response = post("/v1/transactions/" + id + "/abort", Map.of("branches", List.of(branch(resolver, 1))));
        assertThat(response.path("outcome").asString()).isEqualTo("ABORTED");
    }

    static Map<String, Object> branch(Server instance, int calls) {
        return Map.of("participant", PARTICIPANT, "endpoint", instance.url() + "/assent/v1/branches", "calls", calls);
    }

    JsonNode post(String path, Map<String, ?> body) {
        try {
            String json = JsonMapper.shared().writeValueAsString(body);
            return JsonMapper.shared()
                    .readTree(PlainHttp.post(coordinator.url() + path, json, "Authorization", "Bearer " + SECRET)
                            .body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a statement in a session of its own. */
    String sql(String statement) {
        try (ContractClient session = new ContractClient(url)) {
            return session.run(statement);
        } catch (SQLException e) {
            throw new IllegalStateException(statement, e);
        }
    }

    String recordOf(String id) {
        return sql("SELECT fact FROM assent_branch WHERE transaction_id = '" + id + "'");
    }

    /** Returns the HTTP status of the health endpoint, followed by what it says about the tables and routines. */
    String schemaHealth() throws IOException {
        HttpResponse<String> response = PlainHttp.get(resolver.url() + "/actuator/health");
        JsonNode schema = JsonMapper.shared().readTree(response.body()).requiredAt("/components/schema");
        return response.statusCode() + " "
                + schema.path("description").asString(schema.path("status").asString());
    }

    void restartResolver() {
        resolver.kill();
        resolver.start();
        resolver.awaitReady(Timeouts.CONDITION, resolver::reportsReady);
    }

    /** Waits until the resolver's metrics show a prepared branch. */
    void awaitScan() {
        Polling.until("the resolver finds the branch", Timeouts.CONDITION, () -> {
            try {
                return PlainHttp.get(resolver.url() + "/actuator/prometheus", "Authorization", "Bearer " + SECRET)
                        .body()
                        .lines()
                        .anyMatch(line -> line.matches("assent_participant_branches.*state=\"prepared\"} [1-9].*"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Override
    public void close() {
        servers.close();
    }
}
