package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.Maven;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.failure.LoadBalancer;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.xml.sax.InputSource;

/**
 * Tests that coordinators pass the MicroProfile LRA TCK and the tests with Camel's client. Both suites are modules of the
 * separate Maven project {@code testing/system-tests/lra}, whose dependencies the first run downloads.
 */
@FullTierTest
class LraConformanceIT {

    private static final int TCK_TESTS = 133;
    private static final int CAMEL_TESTS = 10;

    private static final Path PROJECT = Path.of("lra");
    private static final Duration SUITE_TIMEOUT = Duration.ofMinutes(30);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ServerGroup servers;

    private final URI baseUrl = Ports.freeUrl();
    private final String lraUrl = baseUrl + "/lra-coordinator";

    @BeforeEach
    void createServerGroup() {
        servers = new ServerGroup(directory);
    }

    @Test
    void oneNodePassesBothSuites() throws Exception {
        servers.start(
                "coordinator",
                baseUrl,
                coordinatorProgram(),
                List.of("--assent.lra.url=" + lraUrl, "--assent.node.data-dir=" + directory.resolve("coordinator")));
        servers.awaitReady();

        assertBothSuitesPass();
    }

    /** The load balancer sends consecutive requests to different nodes, so most are forwarded to a group's leader. */
    @Test
    void threeNodesBehindALoadBalancerPassBothSuites() throws Exception {
        try (LoadBalancer balancer = new LoadBalancer(baseUrl)) {
            List<Server> nodes = servers.startCluster(
                    List.of("n1", "n2", "n3"),
                    coordinatorProgram(),
                    List.of("--assent.lra.url=" + lraUrl, "--assent.cluster.groups=2"));
            nodes.forEach(balancer::add);
            Polling.until(
                    "the load balancer routes to every node",
                    Timeouts.CONDITION,
                    () -> nodes.stream().allMatch(balancer::routesTo));

            assertBothSuitesPass();
        }
    }

    private static List<String> coordinatorProgram() {
        return Timeouts.withSlowElections(TestJars.coordinator().program());
    }

    /** Camel runs first and warms up the coordinators, because the TCK has time limits that its factor does not scale. */
    private void assertBothSuitesPass() throws Exception {
        assertSuitePasses("camel", CAMEL_TESTS);
        assertSuitePasses("tck", TCK_TESTS);
    }

    private void assertSuitePasses(String module, int expectedTests) throws Exception {
        Path reports = directory.resolve(module + "-reports");
        Command.Result build = Maven.command(
                        "-Dmaven.repo.local=" + Maven.localRepository(),
                        "-Dlra.url=" + lraUrl,
                        "-Dlra.port=" + Ports.free(),
                        "-Dlra.reports=" + reports,
                        "--projects=" + module,
                        "test")
                .in(PROJECT)
                .timeout(SUITE_TIMEOUT)
                .run();

        assertThat(build.succeeded())
                .as("The build of %s succeeds. Logs and reports are in %s.%n%s", module, directory, build.output())
                .isTrue();
        assertThat(count(reports, "//testcase")).as("tests in %s", reports).isEqualTo(expectedTests);
        assertThat(count(reports, "//testcase[failure or error or skipped]"))
                .as("failed or skipped tests in %s", reports)
                .isZero();
    }

    /** Counts the elements that match an XPath expression in all Surefire reports of a directory. */
    private static int count(Path reports, String elements) throws Exception {
        int total = 0;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(reports, "TEST-*.xml")) {
            for (Path file : files) {
                InputSource report = new InputSource(file.toUri().toString());
                total += XPathFactory.newDefaultInstance()
                        .newXPath()
                        .evaluateExpression("count(" + elements + ")", report, Integer.class);
            }
        }
        return total;
    }
}
