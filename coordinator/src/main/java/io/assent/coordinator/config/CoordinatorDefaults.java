package io.assent.coordinator.config;

import io.assent.coordinator.node.OpenFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ClassPathResource;

/**
 * Adds the coordinator's default properties with the lowest precedence.
 *
 * <p>The defaults have their own file, because an {@code application.yaml} in this jar would apply to every application
 * that has the jar on its class path.
 */
public final class CoordinatorDefaults implements EnvironmentPostProcessor, Ordered {

    /** Given by name, because the application depends on this package. */
    private static final String APPLICATION = "io.assent.coordinator.CoordinatorApplication";

    private static final String FILE = "assent-coordinator.yaml";

    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
        if (application.getAllSources().stream()
                .noneMatch(source ->
                        source instanceof Class<?> type && type.getName().equals(APPLICATION))) {
            return;
        }
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        "assent-limits", Map.of("server.tomcat.max-connections", OpenFiles.maxConnections())));
        try {
            new YamlPropertySourceLoader()
                    .load(FILE, new ClassPathResource(FILE, CoordinatorDefaults.class.getClassLoader()))
                    .forEach(environment.getPropertySources()::addLast);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the lowest precedence, so that this runs after the user's configuration files have been loaded. */
    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
    }
}
