package io.assent.coordinator.config;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.PropertyNameCheck;
import io.assent.transport.PropertyValueCheck;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;

/** Refuses the mistakes in a node's configuration that Spring Boot accepts silently. */
final class ConfigurationCheck {

    private static final String DATA_DIR = "assent.node.data-dir";

    /** The properties of the SDK, which may share a file or an environment with the coordinator. */
    private static final List<String> SDK_PROPERTIES = List.of(
            "assent.actions",
            "assent.cache",
            "assent.coordinators",
            "assent.enabled",
            "assent.files",
            "assent.initiator",
            "assent.participant",
            "assent.propagation",
            "assent.security.client-secret",
            "assent.security.client-secret-file",
            "assent.security.require-signature",
            "assent.security.ssl-bundle");

    private ConfigurationCheck() {}

    /** Adds the checks to a context. The names are checked before it creates any bean. */
    static void register(ConfigurableApplicationContext context) {
        PropertyValueCheck.register(context, DATA_DIR);
        context.addBeanFactoryPostProcessor(beans -> {
            new PropertyNameCheck(propertyTypes(beans), SDK_PROPERTIES, context.getEnvironment()).run();
            checkDataDirectory(context.getEnvironment());
        });
    }

    private static List<Class<?>> propertyTypes(ConfigurableListableBeanFactory beans) {
        return Stream.of(beans.getBeanNamesForType(Record.class, false, false))
                .<Class<?>>map(name -> Objects.requireNonNull(beans.getType(name)))
                .filter(type -> type.isAnnotationPresent(ConfigurationProperties.class))
                .toList();
    }

    private static void checkDataDirectory(ConfigurableEnvironment environment) {
        if (Binder.get(environment)
                .bind(DATA_DIR, String.class)
                .map(String::isBlank)
                .orElseGet(() -> false)) {
            throw new StartupRefusedException(
                    DATA_DIR + " is empty.",
                    "Set it to the node's data directory. If it comes from a variable, check that the variable is"
                            + " set.");
        }
    }
}
