package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Ports;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the tutorial works as written. The test builds and tests the two projects of the {@link Tutorial}, starts
 * them with their script and runs the tutorial's curl commands. Only the ports and the timeouts differ from the page. It
 * also runs them on the {@link SecuredClusterPage}'s cluster.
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

    @BeforeAll
    static void buildAndTestTheProjects() throws IOException {
        new RequiredProgram("curl", "curl").assumeInstalled();
        TUTORIAL.writeFiles(directory);
        writeTestOfAForgottenRelease();

        ExternalBuild build = ExternalBuild.in(directory);
        build.buildJar(directory.resolve("stock"));
        assertTestsPassed(
                directory.resolve("stock"),
                "StockTest",
                "StockFaultsTest",
                "ReservationTest",
                "ForgottenReleaseTest",
                "TwoStocksTest",
                "StockLogicTest");
        build.buildJar(directory.resolve("shop"));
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
    void bothDatabasesCommitOneOrderAndRollBackAnotherWithoutAWarning() throws IOException {
        Path copy = directory.resolve("assent-tutorial");
        try (ChildProcess script = startScript(copy)) {
            script.awaitReady(Duration.ofMinutes(10), () -> outputOf(script).contains("\nReady."));

            assertThat(TUTORIAL.requests().stream().map(TutorialIT::send).toList())
                    .satisfiesExactly(
                            committed -> assertThat(committed).startsWith("Ordered"),
                            TutorialIT::assertBothDatabasesHaveOneOrder,
                            aborted -> assertThat(aborted).startsWith("Order aborted"),
                            TutorialIT::assertBothDatabasesHaveOneOrder);

            script.stop(Duration.ofMinutes(2));
            assertThat(List.of(COORDINATOR_URL, STOCK_URL, SHOP_URL))
                    .noneMatch(url -> Ports.isOpen(url.getHost(), url.getPort()));
            assertThat(outputOf(script)).doesNotContain("[ERROR]", "io.assent");
        }
        assertThat(List.of("stock.log", "shop.log"))
                .allSatisfy(log -> assertThat(copy.resolve("target").resolve(log))
                        .content()
                        .doesNotContain("WARN", "ERROR"));
    }

    /** Copies the projects and starts their script, with the repository of the {@link ExternalBuild}. */
    private static ChildProcess startScript(Path copy) throws IOException {
        TUTORIAL.writeFiles(copy);
        Files.writeString(
                Files.createDirectory(copy.resolve(".mvn")).resolve("maven.config"),
                "--batch-mode\n--settings=%s\n-Dmaven-surefire-plugin.version=%s\n"
                        .formatted(
                                directory.resolve("settings.xml"), System.getProperty("assent.test.surefire-version")));
        Path file = copy.resolve("run.sh");
        String dev =
                "assent dev --port=%d --cache='%s'".formatted(COORDINATOR_URL.getPort(), TestJars.CACHE.directory());
        Files.writeString(file, Files.readString(file).replace("assent dev", dev));

        ChildProcess script = new ChildProcess("run", List.of("bash", file.toString()), directory);
        script.startWith(variables -> {
            List<String> options = Timeouts.withLongServiceTimeouts(List.of("-XX:TieredStopAtLevel=1"));
            String maven = System.getProperty("maven.home") + "/bin";
            variables.put("PATH", Repository.path("cli") + ":" + maven + ":" + variables.get("PATH"));
            variables.put("JAVA_HOME", System.getProperty("java.home"));
            variables.put("JDK_JAVA_OPTIONS", String.join(" ", options));
            variables.remove("MAVEN_OPTS"); // It may name a local repository.
        });
        return script;
    }

    private static String outputOf(ChildProcess process) {
        return contentOf(process.log().toFile(), StandardCharsets.UTF_8);
    }

    /** Copies the example's test with a handler that releases nothing, and expects its last assertion to fail. */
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

    /** Runs the command, checks that it prints what the tutorial shows, and returns that output. */
    private static String send(Tutorial.Request request) {
        String output = Command.of("sh", "-c", request.command()).output();
        assertThat(output).as(request.command()).isEqualTo(request.expectedOutput());
        return output;
    }

    private static void assertBothDatabasesHaveOneOrder(String content) {
        assertThat(content)
                .startsWith("[{\"items\":\"tea,cup\"}]\n")
                .contains("{\"name\":\"tea\",\"quantity\":9}", "{\"name\":\"cup\",\"quantity\":9}");
    }
}
