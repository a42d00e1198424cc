package io.assent.system.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests {@code assent dev} as a process, with real databases. The test acts as the client. */
@FullTierTest
class DevCommandIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ChildProcess tool;

    @Test
    void servesTwoDatabasesLeavesNoProcessAndKeepsTheOutcomeForTheNextStart() throws IOException, SQLException {
        String wallet = DatabaseServer.postgres().newDatabase();
        String shop = DatabaseServer.mariaDb().newDatabase();
        start("first", "wallet=" + asInAService(wallet, "postgres"), "shop=" + asInAService(shop, "mysql"));
        awaitOutput("\nReady.");
        awaitOutput("The class cache is complete");
        List<ProcessHandle> children = children();
        assertThat(children)
                .noneMatch(child -> child.info().commandLine().orElse("").contains("secret &"));
        assertThat(output()).doesNotContain("secret");

        String id = post("/v1/transactions", "{}").required("id").asString();
        String branches = prepare(wallet, "wallet", id) + "," + prepare(shop, "shop", id);
        JsonNode committed = post("/v1/transactions/" + id + "/commit", "{\"branches\": [" + branches + "]}");
        assertThat(committed.path("outcome").asString()).as("%s", committed).isEqualTo("COMMITTED");
        String sagas = setting("assent.coordinators=(\\S+)") + "/lra-coordinator/";
        assertThat(PlainHttp.post(sagas + "start", "").body()).contains(sagas);

        try (ContractClient migration = new ContractClient(wallet)) {
            migration.run("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
        }
        awaitOutput("Warning: wallet: The database lacks the table assent_branch");

        tool.signal("KILL");
        Polling.until(
                "the children have exited",
                Timeouts.CONDITION,
                () -> children.stream().noneMatch(DevCommandIT::isRunning));

        start("second", "wallet=" + asInAService(wallet, "postgres"), "shop=" + asInAService(shop, "mysql"));
        awaitOutput("\nReady.");
        assertThat(children())
                .filteredOn(child -> child.info().commandLine().orElse("").contains("--server.port"))
                .hasSize(3)
                .allSatisfy(DevCommandIT::assertMapsAnArchiveAndVerifiesClasses);
        URI coordinator = URI.create(setting("assent.coordinators=(\\S+)"));
        assertThat(PlainHttp.get(coordinator + "/v1/transactions/" + id).body()).contains("\"outcome\":\"COMMITTED\"");

        tool.requestStop();
        assertThat(tool.awaitExit(Timeouts.CONDITION)).isTrue();
        assertThat(Ports.isOpen(coordinator.getHost(), coordinator.getPort())).isFalse();
        assertThat(output()).doesNotContain("Error", "class cache");
    }

    private static void assertMapsAnArchiveAndVerifiesClasses(ProcessHandle server) throws IOException {
        String pid = Long.toString(server.pid());
        assertThat(Files.readString(Path.of("/proc", pid, "maps")))
                .containsPattern("/cache/assent/assent-.*/classes.jsa");
        assertThat(server.info().commandLine().orElseThrow()).doesNotContain("Verif", "verify");
    }

    @Test
    void startsWithAWarningIfTheCacheIsUnwritable() throws IOException {
        Files.createFile(directory.resolve("cache"));

        start("tool");

        awaitOutput("\nReady.");
        assertThat(output()).contains("Warning: Unable to write the class cache", "--cache");
    }

    @Test
    void explainsDisabledPreparedTransactionsWithoutAStackTrace() {
        start(
                "tool",
                asInAService(
                        DatabaseServer.postgresWithoutPreparedTransactions().newDatabase(), "postgresql"));

        assertThat(tool.awaitExit(Timeouts.CONDITION)).isTrue();
        assertThat(tool.exitStatus()).isOne();
        assertThat(output())
                .contains("ALTER SYSTEM SET max_prepared_transactions = 64, and restart the server")
                .doesNotContain("Ready.", "Exception");
    }

    private void start(String name, String... urls) {
        List<String> arguments = new ArrayList<>(List.of(
                Repository.path("cli/assent").toString(),
                "dev",
                "--port=0",
                "--resolver-port=0",
                "--data=" + directory));
        arguments.addAll(List.of(urls));
        tool = new ChildProcess(name, arguments, directory);
        tool.startWith(environment -> {
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put("XDG_CACHE_HOME", directory.resolve("cache").toString());
            // A variable that is meant for a service must not reach the servers.
            environment.put("SERVER_SERVLET_CONTEXT_PATH", "/shop");
        });
    }

    private static String asInAService(String jdbcUrl, String scheme) {
        URI url = URI.create(jdbcUrl.substring("jdbc:".length()));
        String password = URLEncoder.encode(DatabaseServer.PASSWORD, StandardCharsets.UTF_8)
                .replace("+", "%20");
        return scheme + "://" + DatabaseServer.USER + ":" + password + "@" + url.getAuthority() + url.getPath();
    }

    /** Prepares a branch, and returns its entry for the commit request, with the resolver that the tool has printed. */
    private String prepare(String database, String participant, String id) throws SQLException {
        try (ContractClient client = new ContractClient(database)) {
            client.open(id, participant, Timeouts.CONDITION.toMillis());
            client.prepare();
        }
        String resolver = setting("id: \"" + participant + "\", resolver: \"(.*?)\"");
        assertThat(output()).contains("participant=\"" + participant + "\", resolver=\"" + resolver + "\"");
        return "{\"participant\": \"%s\", \"endpoint\": \"%s/assent/v1/branches\", \"calls\": 1}"
                .formatted(participant, resolver);
    }

    private JsonNode post(String path, String json) throws IOException {
        return JsonMapper.shared()
                .readTree(PlainHttp.post(setting("assent.coordinators=(\\S+)") + path, json)
                        .body());
    }

    private List<ProcessHandle> children() {
        List<ProcessHandle> children =
                ProcessHandle.of(tool.pid()).orElseThrow().children().toList();
        assertThat(children)
                .as("the watchdog, the coordinator and two resolvers")
                .hasSize(4);
        return children;
    }

    /** Where nothing reaps orphans, a process that has exited stays alive, but loses its command. */
    private static boolean isRunning(ProcessHandle process) {
        return process.isAlive() && process.info().command().isPresent();
    }

    private void awaitOutput(String text) {
        tool.awaitReady(Timeouts.CONDITION, () -> output().contains(text));
    }

    private String setting(String pattern) {
        return Pattern.compile(pattern)
                .matcher(output())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private String output() {
        return contentOf(tool.log().toFile());
    }
}
