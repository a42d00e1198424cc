package io.assent.coordinator.config;

import io.assent.coordinator.node.OpenFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ClassPathResource;

/**
 * Adds the coordinator's default properties with the lowest precedence.
 *
 * <p>The defaults have their own file, because an {@code application.yaml} in this jar would apply to every application
 * that has the jar on its class path. For the same reason, the coordinator adds this listener itself. In
 * {@code spring.factories}, it would fail the tests of an application, which see that file but not this class.
 */
public final class CoordinatorDefaults implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    /** Given by name, because the application depends on this package. */
    private static final String APPLICATION = "io.assent.coordinator.CoordinatorApplication";

    private static final String FILE = "assent-coordinator.yaml";

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        if (event.getSpringApplication().getAllSources().stream()
                .noneMatch(source ->
                        source instanceof Class<?> type && type.getName().equals(APPLICATION))) {
            return;
        }
        ConfigurableEnvironment environment = event.getEnvironment();
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        "assent-limits", Map.of("server.tomcat.max-connections", OpenFiles.maxConnections())));
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        "assent-heap", new HeapSettings(Runtime.getRuntime().maxMemory()).defaults()));
        try {
            new YamlPropertySourceLoader()
                    .load(FILE, new ClassPathResource(FILE, CoordinatorDefaults.class.getClassLoader()))
                    .forEach(environment.getPropertySources()::addLast);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (ManagementPortType.get(environment) == ManagementPortType.DIFFERENT) {
            // Spring Boot's default is every interface, and it rejects this property without a separate port.
            environment
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "assent-management", Map.of("management.server.address", "${server.address}")));
        }
    }

    /** Returns an order between the loading of the user's configuration files and the start of logging. */
    @Override
    public int getOrder() {
        return LoggingApplicationListener.DEFAULT_ORDER - 1;
    }
}
