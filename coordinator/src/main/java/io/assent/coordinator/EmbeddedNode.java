package io.assent.coordinator;

import io.assent.coordinator.config.CoordinatorDefaults;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.protocol.wire.LraPaths;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.catalina.webresources.TomcatURLStreamHandlerFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aot.AotDetector;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.web.context.support.StandardServletEnvironment;

/**
 * A single coordinator node that runs in the JVM of an application's tests. It ignores that application's
 * configuration, leaves the JVM's settings as they are, and never exits the JVM.
 *
 * <p>{@code assent-test} loads this class in a class loader of its own, and therefore uses it only through its
 * constructor and the JDK interfaces that it implements.
 */
public final class EmbeddedNode implements Supplier<URI>, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedNode.class);

    /** The system properties that Spring Boot, Tomcat, Ratis and the delivery of messages set at startup. */
    private static final List<String> RESTORED_PROPERTIES = List.of(
            "java.awt.headless",
            "catalina.base",
            "catalina.home",
            "catalina.useNaming",
            "jdk.httpclient.keepalive.timeout",
            "org.apache.ratis.thirdparty.io.netty.allocator.useCacheForAllThreads");

    /** Port 0 stands for the port on which the node listens. */
    private static final String LRA_URL = "http://127.0.0.1:0" + LraPaths.BASE;

    private final CompletableFuture<IllegalStateException> failure = new CompletableFuture<>();
    private final ConfigurableApplicationContext context;
    private final URI url;

    /**
     * Starts a node on free loopback ports.
     *
     * @param directory the directory for all of the node's files
     */
    public EmbeddedNode(Path directory) throws IOException {
        // A JVM has only one URL handler factory, which the application's Tomcat must be able to install.
        TomcatURLStreamHandlerFactory.disable();
        // The JDK reads the keep-alive timeout when the first client is created, which must precede the node's change.
        HttpClient.newHttpClient().close();
        SpringProperties.setFlag(AotDetector.AOT_ENABLED, false);

        Map<String, @Nullable String> before = new HashMap<>();
        RESTORED_PROPERTIES.forEach(name -> before.put(name, System.getProperty(name)));
        try {
            context = application(Files.createDirectories(directory)).run();
        } finally {
            before.forEach(EmbeddedNode::restoreProperty);
        }
        url = URI.create("http://127.0.0.1:" + context.getEnvironment().getRequiredProperty("local.server.port"));
        CompletableFuture<Void> _ = failure.thenRunAsync(context::close, Thread.ofVirtual()::start);
    }

    private SpringApplication application(Path directory) {
        SpringApplication application = new SpringApplication(CoordinatorApplication.class);
        application.setMainApplicationClass(CoordinatorApplication.class);
        application.setEnvironment(environment(directory));
        application.setRegisterShutdownHook(false);
        // This listener would set system properties and redirect java.util.logging. EmbeddedLogging replaces it.
        application.setListeners(application.getListeners().stream()
                .filter(listener -> !(listener instanceof LoggingApplicationListener))
                .toList());
        application.addListeners(new CoordinatorDefaults());
        application.addInitializers((GenericApplicationContext beans) -> beans.registerBean(
                "embeddedProcessEnd", ProcessEnd.class, () -> this::fail, bean -> bean.setPrimary(true)));
        return application;
    }

    private static ConfigurableEnvironment environment(Path directory) {
        Map<String, Object> properties = Map.of(
                // The default locations include the working directory, which is the application's.
                "spring.config.location", "optional:classpath:/embedded/",
                "server.port", "0",
                "server.shutdown", "immediate",
                "server.tomcat.basedir", directory.resolve("tomcat").toString(),
                "assent.node.data-dir", directory.resolve("data").toString(),
                // The heap and the disk are not the node's own, and a developer's disk may be nearly full.
                "assent.capacity.check-heap", "false",
                "assent.raft.space.low", "1MB",
                "assent.raft.space.ballast", "0",
                // A leader steps down after a longer JVM pause, such as one at a breakpoint.
                "assent.raft.election.step-down-wait", "1h",
                "springdoc.api-docs.enabled", "false");
        ConfigurableEnvironment environment = new StandardServletEnvironment();
        environment.getPropertySources().remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        environment.getPropertySources().remove(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME);
        environment.getPropertySources().addFirst(new MapPropertySource("embedded", properties));
        environment.getPropertySources().addFirst(new MapPropertySource("sagas", Map.of("assent.lra.url", LRA_URL)));
        return environment;
    }

    private static void restoreProperty(String name, @Nullable String value) {
        if (value == null) {
            System.clearProperty(name);
        } else {
            System.setProperty(name, value);
        }
    }

    private void fail(String reason, @Nullable Throwable cause) {
        if (failure.complete(new IllegalStateException(reason, cause))) {
            LOG.error("Stopping after a fatal error: {}", reason, cause);
        }
    }

    /**
     * Returns the base URL of the REST API.
     *
     * @throws IllegalStateException if the node has stopped after a fatal error
     */
    @Override
    public URI get() {
        if (failure.isDone()) {
            IllegalStateException cause = failure.join();
            throw new IllegalStateException(
                    "The embedded coordinator has stopped after a fatal error. Correct the cause and run the tests"
                            + " again: " + cause.getMessage(),
                    cause);
        }
        return url;
    }

    @Override
    public void close() {
        context.close();
    }
}
