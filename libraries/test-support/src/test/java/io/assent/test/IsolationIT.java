package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringBootExceptionReporter;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.web.server.PortInUseException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.io.support.SpringFactoriesLoader.ArgumentResolver;
import org.springframework.util.ClassUtils;
import org.springframework.web.client.RestClient;

/** Tests that the embedded coordinator and the JVM of the tests do not affect each other. */
@Order(1)
class IsolationIT {

    /** The JDK sets this property when the default time zone is first used. */
    private static final String TIME_ZONE = "user.timezone";

    private static Map<Object, Object> jvmSettings() {
        Map<Object, Object> settings = new HashMap<>(System.getProperties());
        settings.remove(TIME_ZONE);
        settings.put("uncaught exception handler", Thread.getDefaultUncaughtExceptionHandler());
        settings.put("log handlers", List.of(Logger.getLogger("").getHandlers()));
        settings.put("DNS cache", Security.getProperty("networkaddress.cache.ttl"));
        settings.put("negative DNS cache", Security.getProperty("networkaddress.cache.negative.ttl"));
        settings.put("streams", List.of(System.out, System.err));
        return settings;
    }

    /** The class path also has Spring Security and an {@code application.properties} with a secret and TLS. */
    @SystemTest
    @Test
    void theEmbeddedCoordinatorIgnoresApplicationSettingsAndChangesNoJvmSetting(@TempDir Path directory)
            throws IOException {
        Path log = directory.resolve("application.log");
        Path logback = Files.writeString(directory.resolve("logback.xml"), """
                <configuration>
                    <appender name="file" class="ch.qos.logback.core.FileAppender">
                        <file>%s</file>
                        <encoder><pattern>%%m%%n</pattern></encoder>
                    </appender>
                    <root><appender-ref ref="file"/></root>
                </configuration>
                """.formatted(log));
        LoggerFactory.getLogger(IsolationIT.class).info("The application's logging is already configured");
        Map<String, String> application = Map.of(
                "logback.configurationFile", logback.toString(),
                "logging.file.name", log.toString(),
                "org.springframework.boot.logging.LoggingSystem", "com.example.Logging",
                "server.servlet.context-path", "/application",
                "spring.aot.enabled", "true",
                "spring.config.import", "file:" + directory.resolve("missing.yaml"),
                "spring.profiles.active", "invalid profile!",
                "assent.security.secret", "short");
        application.forEach(System::setProperty);
        try {
            Map<Object, Object> before = jvmSettings();

            URI url = TestCoordinator.shared().url();

            assertThat(jvmSettings().entrySet()).containsExactlyInAnyOrderElementsOf(before.entrySet());
            assertThat(RestClient.create()
                            .get()
                            .uri(url + "/v1/cluster")
                            .retrieve()
                            .body(String.class))
                    .contains("\"n1\"");
            assertThat(log).doesNotExist();
        } finally {
            application.keySet().forEach(System::clearProperty);
        }
    }

    @Test
    void theCoordinatorsClassesAreNotOnTheClassPath() {
        assertThat(List.of(
                        "io.assent.coordinator.CoordinatorApplication",
                        "org.apache.ratis.server.RaftServer",
                        "org.rocksdb.RocksDB",
                        "org.springdoc.core.utils.Constants"))
                .noneMatch(name -> ClassUtils.isPresent(name, null));
    }

    @Test
    void theCoordinatorsJarExposesOnlySpringBootsLauncherAndMetadata() throws IOException {
        try (JarFile jar = CoordinatorArchive.open()) {
            assertThat(jar.stream().map(JarEntry::getName))
                    .filteredOn(
                            name -> !name.matches(".*/|(BOOT-INF|META-INF/maven|org/springframework/boot/loader)/.*"))
                    .containsExactlyInAnyOrder(
                            "META-INF/MANIFEST.MF",
                            "META-INF/LICENSE",
                            "META-INF/NOTICE",
                            "META-INF/services/java.nio.file.spi.FileSystemProvider",
                            "META-INF/spring-configuration-metadata.json",
                            "META-INF/spring.factories");
            Properties factories = new Properties();
            factories.load(jar.getInputStream(jar.getEntry("META-INF/spring.factories")));
            assertThat(factories).containsOnlyKeys(FailureAnalyzer.class.getName());
        }
    }

    @Test
    void springBootStillExplainsAnApplicationsFailureAlthoughItCannotLoadTheCoordinatorsAnalyzers() {
        List<SpringBootExceptionReporter> reporters = SpringFactoriesLoader.forDefaultResourceLocation()
                .load(
                        SpringBootExceptionReporter.class,
                        ArgumentResolver.of(ConfigurableApplicationContext.class, new GenericApplicationContext()));

        assertThat(reporters).anyMatch(reporter -> reporter.reportException(new PortInUseException(1)));
    }

    @Test
    void creatingATemporaryDirectoryDeletesOnlyAbandonedDirectories(@TempDir Path parent) throws IOException {
        Path abandoned = Files.createDirectory(parent.resolve("assent-test-coordinator-0-1"));
        Files.createFile(abandoned.resolve("in-use"));
        Path beingCreated = Files.createDirectory(parent.resolve("assent-test-coordinator-0-2"));

        try (TemporaryDirectory first = TemporaryDirectory.create(parent);
                TemporaryDirectory second = TemporaryDirectory.create(parent)) {
            assertThat(abandoned).doesNotExist();
            assertThat(List.of(beingCreated, first.path(), second.path())).allMatch(Files::isDirectory);
        }

        assertThat(parent.toFile().list()).containsExactly("assent-test-coordinator-0-2");
    }

    /** An uncaught exception in a thread of the replicated log would terminate a coordinator's own process. */
    @FullTierTest
    @Test
    void aFatalErrorStopsTheCoordinatorButNotTheJvm() {
        TestCoordinator.shared().newest();
        Set<ThreadGroup> others = logThreadGroups();
        try (IsolatedNode node = IsolatedNode.start()) {
            URI url = node.url();
            Set<ThreadGroup> own = new HashSet<>(logThreadGroups());
            own.removeAll(others);

            Thread.ofPlatform().group(own.iterator().next()).start(() -> {
                throw new IllegalStateException("Injected by the test");
            });

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThatThrownBy(node::url)
                            .hasMessageContaining("has stopped after a fatal error")
                            .hasRootCauseMessage("Injected by the test"));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThatThrownBy(() -> new Socket(url.getHost(), url.getPort()).close())
                            .isInstanceOf(ConnectException.class));
            assertThat(Thread.getAllStackTraces().keySet()).map(Thread::getName).doesNotContain("assent-exit");
        }
    }

    private static Set<ThreadGroup> logThreadGroups() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getThreadGroup)
                .filter(Objects::nonNull)
                .map(ThreadGroup::getParent) // Ratis creates a child for each of its groups.
                .filter(Objects::nonNull)
                .filter(group -> group.getName().equals("assent-log-engine"))
                .collect(Collectors.toSet());
    }
}
