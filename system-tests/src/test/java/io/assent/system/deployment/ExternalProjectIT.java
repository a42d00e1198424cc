package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.SystemTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientResponseException;

/**
 * Builds and runs the two external projects in {@code src/test/resources/external}, whose POMs declare Spring Boot's
 * starters and the SDK. Maven builds them offline. It can resolve only the artifacts that this project's build has
 * downloaded and those that {@code mvn install} would add.
 */
@SystemTest
class ExternalProjectIT {

    private static final Path PROJECTS = Path.of("src", "test", "resources", "external");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(40)).build();

    @AutoClose
    private ServerGroup servers;

    @Test
    void projectThatDependsOnTheSdkAndAStarterCompilesStartsAndCommits() throws IOException {
        ExternalBuild build = ExternalBuild.in(directory);
        Path shopJar = build.buildJar(PROJECTS.resolve("shop"));
        Path stockJar = build.buildJar(PROJECTS.resolve("stock"));

        servers = new ServerGroup(directory);
        Server coordinator = servers.startCoordinator(TestJars.coordinator().program());
        String coordinators = "--assent.coordinators=" + coordinator.url();
        Server shop = start("shop", shopJar, coordinators);
        Server stock = start(
                "stock",
                stockJar,
                coordinators,
                "--assent.participant.id=stock",
                "--spring.datasource.url=jdbc:h2:file:" + directory.resolve("stock-data"),
                "--spring.sql.init.mode=always");

        awaitResponse(coordinator, "/actuator/health/readiness");
        awaitResponse(stock, "/items/tea");
        awaitResponse(shop, "/orders");
        order(shop, stock, "tea", "cup");
        assertThatThrownBy(() -> order(shop, stock, "tea", "nothing")).isInstanceOf(RestClientResponseException.class);
        assertThat(quantity(stock, "tea")).isEqualTo("9");
        assertThat(quantity(stock, "cup")).isEqualTo("9");
    }

    private Server start(String name, Path jar, String... arguments) {
        return servers.start(name, Ports.freeUrl(), Jvm.jar(jar), List.of(arguments));
    }

    /** Waits until the server responds, with any status. */
    private static void awaitResponse(Server server, String path) {
        server.awaitReady(ClusterClient.STARTUP_TIMEOUT, () -> PlainHttp.status(server.url() + path) != 0);
    }

    private void order(Server shop, Server stock, String... items) {
        http.post()
                .uri(
                        shop.url() + "/orders?stock={stock}&item={items}",
                        Map.of("stock", stock.url(), "items", String.join(",", items)))
                .retrieve()
                .toBodilessEntity();
    }

    private String quantity(Server stock, String item) {
        return Objects.requireNonNull(
                http.get().uri(stock.url() + "/items/" + item).retrieve().body(String.class));
    }
}
