package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.documentation.CodeBlocks;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the manual's image of a resolver with a driver plug-in. Its entry point runs as an ordinary process, on files
 * that are laid out as in the image.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class ResolverPluginIT {

    /** A socket factory, as Cloud SQL's connector is. The driver uses only its first method. */
    private static final String PLUGIN = """
            import java.net.*;

            public class Connector extends javax.net.SocketFactory {
                public Socket createSocket() {
                    System.out.println("Connecting through the plug-in");
                    return new Socket();
                }
                public Socket createSocket(String host, int port) { return null; }
                public Socket createSocket(String host, int port, InetAddress local, int localPort) { return null; }
                public Socket createSocket(InetAddress host, int port) { return null; }
                public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) { return null; }
            }
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void resolverConnectsThroughThePlugin() throws IOException {
        String derived = CodeBlocks.containing("docs/operating/resolver.md", "ENTRYPOINT");
        List<String> original = entryPoint(Files.readString(Repository.path("Dockerfile")));
        List<String> command = new ArrayList<>(entryPoint(derived));
        assertThat(command).containsSequence(original.subList(0, original.indexOf("-jar")));
        Path home = layOutImage();
        URI url = Ports.freeUrl();
        command.replaceAll(word -> word.replace("/assent/", home + "/"));
        command.set(0, Jvm.tool("java"));
        command.addAll(Jvm.listenAt(url));

        try (BankDatabase database = TestDatabases.startPostgres(directory);
                Server resolver = new Server("resolver", url, command, directory)) {
            resolver.start(
                    "--assent.participant.id=wallet",
                    "--assent.coordinators=" + Ports.freeUrl(),
                    "--spring.datasource.url=" + database.url() + "?socketFactory=Connector",
                    "--spring.datasource.username=bank");
            resolver.awaitReady(ClusterClient.STARTUP_TIMEOUT, resolver::reportsReady);

            assertThat(resolver.log()).content().contains("Connecting through the plug-in");
        }
    }

    /** Returns the directory that stands for {@code /assent}. */
    private Path layOutImage() throws IOException {
        Path home = directory.resolve("assent");
        Files.move(ExtractedJar.extract(TestJars.RESOLVER, home).jar(), home.resolve("assent.jar"));
        Files.copy(Repository.path("deploy/jvm.options"), home.resolve("options"));
        Path plugin = Files.createDirectory(home.resolve("plugins")).resolve("connector.jar");
        run(
                "javac",
                "-proc:none",
                Files.writeString(directory.resolve("Connector.java"), PLUGIN).toString());
        run("jar", "cf", plugin.toString(), "-C", directory.toString(), "Connector.class");
        return home;
    }

    private static List<String> entryPoint(String dockerfile) {
        String array = dockerfile.replaceFirst("(?s).*\nENTRYPOINT ", "").replace("\\\n", "");
        return List.of(JsonMapper.shared().readValue(array, String[].class));
    }

    private static void run(String tool, String... arguments) {
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }
}
