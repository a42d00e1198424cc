package io.assent.system.deployment;

import static com.github.tomakehurst.wiremock.client.WireMock.get;
import static com.github.tomakehurst.wiremock.client.WireMock.ok;
import static com.github.tomakehurst.wiremock.client.WireMock.serviceUnavailable;
import static com.github.tomakehurst.wiremock.core.WireMockConfiguration.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.WireMockServer;
import io.assent.launcher.Command;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import io.assent.system.RequiredProgram;
import io.assent.system.TestDatabases;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the Compose file is valid, starts the same servers as the demo and has working health checks. */
class ComposeFileTest {

    private static final Path FILE = Repository.path("docker-compose.yml");
    private static final String DEFAULT_JAR = "coordinator/target/assent-coordinator.jar";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "coordinator/target/assent-coordinator.jar|3|--server.port= --assent.node.id= --assent.node.data-dir=",
                "sample-bank/target/assent-bank.jar|2|--server.port= --assent.participant.id="
                        + " --bank.transfer.prepare-early= --assent.participant.peers= --spring.profiles.active="
                        + " --spring.datasource.url=",
                "resolver/target/assent-resolver.jar|1|--server.port= --assent.participant.id= --spring.datasource.url="
            })
    void startsTheSameServersWithTheSameOptionsAsTheDemo(String jar, int count, String options) throws IOException {
        List<String> commands = builtServices().stream()
                .filter(service ->
                        service.at("/build/args/JAR").asString(DEFAULT_JAR).equals(jar))
                .map(service -> service.path("command").toString())
                .toList();

        assertThat(commands)
                .hasSize(count)
                .doesNotHaveDuplicates()
                .allSatisfy(command -> assertThat(command).contains(options.split(" ")));
    }

    @Test
    void builtServicesPassOnlyOptionsToTheEntrypointAndPullNoImage() throws IOException {
        assertThat(Repository.path("Dockerfile")).content().contains("ARG JAR=" + DEFAULT_JAR);
        assertThat(builtServices()).isNotEmpty().allSatisfy(service -> {
            assertThat(service.propertyNames()).doesNotContain("image", "entrypoint");
            assertThat(service.path("command").valueStream().map(JsonNode::asString))
                    .allMatch(word -> word.startsWith("--"));
        });
    }

    /** Docker would create a missing source as an empty directory that belongs to root. */
    @Test
    void mountsOnlyFilesThatAFreshCloneHas() throws IOException {
        List<Path> sources = compose()
                .path("services")
                .valueStream()
                .flatMap(service -> service.path("volumes").valueStream())
                .map(JsonNode::asString)
                .filter(volume -> volume.startsWith("."))
                .map(volume -> Path.of(volume.substring(0, volume.indexOf(':'))).normalize())
                .toList();

        assertThat(sources).isNotEmpty().allSatisfy(source -> {
            assertThat(source).startsWithRaw(Path.of("deploy"));
            assertThat(Repository.ROOT.resolve(source)).exists();
        });
    }

    @Test
    void mariaDbLetsTheBankReadLockWaits() throws IOException {
        JsonNode database = compose().at("/services/database-b");
        String user = database.at("/environment/MARIADB_USER").asString();

        assertThat(database.path("command").toString())
                .containsSubsequence(
                        "GRANT PROCESS ON *.* TO '" + user + "'@'%'",
                        "/docker-entrypoint-initdb.d/",
                        "exec docker-entrypoint.sh mariadbd");
    }

    /**
     * Without this parameter, PostgreSQL rejects every transfer of its bank. CI runs no containers, so this test
     * checks the file.
     */
    @Test
    void postgresAllowsPreparedTransactionsAsInTheDemo() throws IOException {
        assertThat(List.of(Files.readString(FILE), Files.readString(TestDatabases.SCRIPT)))
                .allSatisfy(text -> assertThat(text).contains("max_prepared_transactions=64"));
    }

    @Test
    void coordinatorsMayCallTheResolverAndShareItsSecret() throws IOException {
        JsonNode compose = compose();
        JsonNode resolver = compose.at("/services/wallet-resolver");
        JsonNode coordinator = compose.at("/services/coordinator-1/environment");

        assertThat(resolver.path("command").toString())
                .contains("--server.port=8080", "--assent.participant.url=http://wallet-resolver:8080");
        assertThat(coordinator.path("ASSENT_DELIVERY_ALLOWED_HOSTS").asString()).contains("wallet-resolver");
        assertThat(resolver.at("/environment/ASSENT_SECURITY_SECRET"))
                .isEqualTo(coordinator.required("ASSENT_SECURITY_SECRET"));
        assertThat(compose.at("/services/wallet-database/command").toString()).contains("max_prepared_transactions");
    }

    @Test
    void prometheusWritesTheSecretToAPrivateFile() throws IOException {
        assertThat(compose().at("/services/prometheus/entrypoint/2").asString()).startsWith("umask 077 && ");
    }

    @Test
    @SystemTest
    void dockerComposeAcceptsTheFile() {
        new RequiredProgram("docker-compose", "docker-compose").check("-f", FILE.toString(), "config", "--quiet");
    }

    @Test
    @SystemTest
    void healthCheckSucceedsOnlyWhileTheServerIsReady(@TempDir Path bin) throws IOException {
        String readiness = "/actuator/health/readiness";
        WireMockServer server = new WireMockServer(options().dynamicPort().bindAddress("127.0.0.1"));
        server.stubFor(get(readiness).willReturn(ok()));
        server.start();
        try {
            Command check = healthCheck(server.port(), bin);
            assertThat(runUntilItPrintsAResult(check).status()).isZero();

            server.stubFor(get(readiness).willReturn(serviceUnavailable()));
            assertThat(runUntilItPrintsAResult(check)).isEqualTo(new Command.Result(1, "HTTP status 503\n"));
        } finally {
            server.stop();
        }
    }

    @Test
    @SystemTest
    void healthCheckFailsOnAClosedPort(@TempDir Path bin) throws IOException {
        Command.Result result = healthCheck(Ports.free(), bin).run();

        assertThat(result.succeeded()).isFalse();
        assertThat(result.output()).contains("Connection refused");
    }

    @Test
    @SystemTest
    void healthCheckFailsWhenTheServerDoesNotRespond(@TempDir Path bin) throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Command.Result result = healthCheck(silent.getLocalPort(), bin).run();

            assertThat(result.succeeded()).isFalse();
            assertThat(result.output()).isEmpty();
        }
    }

    private static JsonNode compose() throws IOException {
        return JsonMapper.shared().valueToTree(new Yaml().load(Files.readString(FILE)));
    }

    /** Returns the services that run an image from the {@code Dockerfile}. */
    private static List<JsonNode> builtServices() throws IOException {
        return compose()
                .path("services")
                .valueStream()
                .filter(service -> service.has("build"))
                .toList();
    }

    /** Retries a check that timed out, as Docker does. Such a check prints nothing. */
    private static Command.Result runUntilItPrintsAResult(Command check) {
        return Polling.untilPresent(
                "the health check prints a result",
                Timeouts.CONDITION,
                () -> Optional.of(check.run()).filter(result -> !result.output().isEmpty()));
    }

    /** Returns the health check of the Java services for another port, with nothing but bash on its PATH. */
    private static Command healthCheck(int port, Path bin) throws IOException {
        List<JsonNode> checks = builtServices().stream()
                .map(service -> service.at("/healthcheck/test"))
                .toList();
        assertThat(checks).hasSize(6).containsOnly(checks.getFirst());
        assertThat(checks.getFirst().toString().replace("$$", ""))
                .as("Compose would substitute a single $")
                .doesNotContain("$");

        Files.createSymbolicLink(bin.resolve("bash"), Path.of("/bin/bash"));
        List<String> command = new ArrayList<>(List.of("/usr/bin/env", "-i", "PATH=" + bin));
        if (checks.getFirst().path(0).asString().equals("CMD-SHELL")) {
            command.addAll(List.of("/bin/sh", "-c"));
        }
        checks.getFirst()
                .valueStream()
                .skip(1)
                .map(word -> word.asString().replace("$$", "$").replace("8080", String.valueOf(port)))
                .forEach(command::add);
        return Command.of(command).timeout(Timeouts.CONDITION);
    }
}
