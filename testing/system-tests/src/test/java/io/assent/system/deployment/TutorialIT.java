package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.RequiredProgram;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests that the tutorial works as written. The test builds and tests the two projects of the {@link Tutorial}, starts
 * them and runs the tutorial's curl commands. Only the ports differ from the page. It also runs them on the
 * {@link SecuredClusterPage}'s cluster. {@code -Dassent.pictures=<directory>} saves the tutorial's screenshot.
 *
 * <p>The projects declare only Spring Boot's starters, H2, the SDK and its test support. Maven builds them offline. It
 * can resolve only the artifacts that this project's build has downloaded and those that {@code mvn install} would add.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class TutorialIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    private static final URI COORDINATOR_URL = Ports.freeUrl();
    private static final URI STOCK_URL = Ports.freeUrl();
    private static final URI SHOP_URL = Ports.freeUrl();
    private static final Tutorial TUTORIAL =
            new Tutorial(Map.of(8080, COORDINATOR_URL.getPort(), 8081, STOCK_URL.getPort(), 8082, SHOP_URL.getPort()));

    private static Path stockJar;
    private static Path shopJar;

    @AutoClose
    private final ServerGroup servers = new ServerGroup(directory);

    @BeforeAll
    static void buildAndTestTheProjects() throws IOException {
        new RequiredProgram("curl", "curl").assumeInstalled();
        TUTORIAL.writeFiles(directory);
        writeTestOfAForgottenRelease();

        ExternalBuild build = ExternalBuild.in(directory);
        stockJar = build.buildJar(directory.resolve("stock"));
        assertTestsPassed(
                directory.resolve("stock"),
                "StockTest",
                "StockFaultsTest",
                "ReservationTest",
                "ForgottenReleaseTest",
                "TwoStocksTest",
                "StockLogicTest");
        shopJar = build.buildJar(directory.resolve("shop"));
    }

    @Test
    void servicesCommitOnTheSecuredClusterAlsoAfterANodeHasStopped() throws IOException {
        new RequiredProgram("openssl", "openssl").assumeInstalled();

        assertThat(SecuredClusterPage.rehearse(TUTORIAL, directory))
                .containsSubsequence(
                        "The cluster is healthy.",
                        "Without a secret: 401",
                        "As the shop: 403",
                        "Without TLS: 400",
                        "Raft accepts n2",
                        "\"CN=probe\" failed",
                        "Ordered [tea, cup]",
                        "Order aborted",
                        "Only coordinators may send requests here",
                        "Unsigned: 401",
                        "Ordered [tea]",
                        "{\"name\":\"tea\",\"quantity\":8}");
        assertThat(List.of("stock.log", "shop.log"))
                .as("The page's roles permit every request of its services")
                .allSatisfy(log -> assertThat(directory.resolve("secured").resolve(log))
                        .content()
                        .doesNotContain("is not permitted"));
    }

    @Test
    void servicesCommitOneOrderAndAbortAnother() throws IOException {
        Server coordinator = startDev(COORDINATOR_URL);
        Server stock = start("stock", STOCK_URL, stockJar);
        Server shop = start("shop", SHOP_URL, shopJar);
        coordinator.awaitReady(ClusterClient.STARTUP_TIMEOUT, coordinator::reportsReady);
        awaitResponse(stock, "/items");
        awaitResponse(shop, "/orders");

        assertThat(TUTORIAL.requests().stream().map(TutorialIT::send).toList())
                .satisfiesExactly(
                        committed -> assertThat(committed).endsWith("\n200\n"),
                        TutorialIT::assertOneOrderWasTaken,
                        aborted -> assertThat(aborted).endsWith("\n409\n"),
                        TutorialIT::assertOneOrderWasTaken);
        String pictures = System.getProperty("assent.pictures");
        if (pictures != null) {
            saveScreenshotOfTheAbort(Files.createDirectories(Path.of(pictures)).resolve("tutorial-abort.png"));
        }
    }

    private static void saveScreenshotOfTheAbort(Path file) throws IOException {
        String found = PlainHttp.get(COORDINATOR_URL + "/v1/transactions?outcome=ABORTED")
                .body();
        String id = JsonMapper.shared()
                .readTree(found)
                .requiredAt("/transactions/0/id")
                .asString();
        Command.of(
                        "chromium",
                        "--headless",
                        // The browser loads only our page, and the sandbox does not work as root.
                        "--no-sandbox",
                        "--disable-gpu",
                        "--hide-scrollbars",
                        "--disable-background-networking",
                        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                        "--user-data-dir=" + directory.resolve("browser"),
                        "--window-size=800,792",
                        "--virtual-time-budget=1500",
                        "--screenshot=" + file,
                        COORDINATOR_URL + "/console/#/transactions/" + id)
                .output();
    }

    /** Copies the page's test with a handler that releases nothing, and expects its last assertion to fail. */
    private static void writeTestOfAForgottenRelease() throws IOException {
        Path original = directory.resolve("stock/src/test/java/com/example/stock/ReservationTest.java");
        String release = "slots.remove(id);";
        String check = "assertThat(courier.slots).isEmpty()";
        assertThat(original).content().contains(release, check);
        Files.writeString(
                original.resolveSibling("ForgottenReleaseTest.java"),
                Files.readString(original)
                        .replace("ReservationTest", "ForgottenReleaseTest")
                        .replace("mem:reservations", "mem:forgotten")
                        .replace(release, "")
                        .replace(check, "assertThatThrownBy(() -> " + check + ").hasMessageContaining(\"reserved\")"));
    }

    private static void assertTestsPassed(Path project, String... tests) {
        for (String test : tests) {
            assertThat(project.resolve("target/surefire-reports/com.example.stock." + test + ".txt"))
                    .content()
                    .containsPattern("Tests run: [1-9], Failures: 0, Errors: 0, Skipped: 0");
        }
    }

    private Server startDev(URI url) {
        List<String> arguments = List.of(
                "dev",
                "--port=" + url.getPort(),
                "--data=" + directory.resolve("dev"),
                "--cache=" + TestJars.CACHE.directory());
        return servers.start(new Server("dev", url, Jvm.command(Jvm.jar(TestJars.TOOL), arguments), directory));
    }

    /** Starts a service without arguments. H2 resolves the tutorial's relative path against its base directory. */
    private Server start(String name, URI url, Path jar) {
        List<String> program = List.of("-Dh2.baseDir=" + directory, "-jar", jar.toString());
        return servers.start(new Server(name, url, Jvm.command(program, List.of()), directory));
    }

    /** Waits until the server responds, with any status. */
    private static void awaitResponse(Server server, String path) {
        server.awaitReady(ClusterClient.STARTUP_TIMEOUT, () -> PlainHttp.status(server.url() + path) != 0);
    }

    /** Runs the command, checks that it prints what the tutorial shows, and returns that output. */
    private static String send(Tutorial.Request request) {
        String output = Command.of("sh", "-c", request.command()).output();
        assertThat(output).as(request.command()).isEqualTo(request.expectedOutput());
        return output;
    }

    private static void assertOneOrderWasTaken(String items) {
        assertThat(items).contains("{\"name\":\"tea\",\"quantity\":9}", "{\"name\":\"cup\",\"quantity\":9}");
    }
}
