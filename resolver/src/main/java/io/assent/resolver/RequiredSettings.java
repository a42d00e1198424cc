package io.assent.resolver;

import io.assent.participant.StartupRefusedException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Rejects a configuration with which the resolver would not serve exactly one database. */
final class RequiredSettings implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        Binder settings = Binder.get(context.getEnvironment());
        require(settings, "assent.participant.id", "the participant ID that the service's client uses");
        require(settings, "assent.coordinators", "the base URLs of the coordinators, separated by commas");
        String url = require(settings, "spring.datasource.url", "the JDBC URL of the service's database");
        if (Stream.of("jdbc:postgresql:", "jdbc:mysql:", "jdbc:mariadb:").noneMatch(url::startsWith)) {
            throw new StartupRefusedException(
                    "spring.datasource.url is not a JDBC URL of PostgreSQL, MySQL or MariaDB.",
                    "Use the form jdbc:postgresql://host:5432/database, or the same with jdbc:mysql or jdbc:mariadb."
                            + " Put the credentials in spring.datasource.username and spring.datasource.password.");
        }
        if (!url.startsWith("jdbc:postgresql:")
                && settings.bind("assent.participant.table-schema", String.class)
                        .isBound()) {
            throw new StartupRefusedException(
                    "The resolver supports assent.participant.table-schema only on PostgreSQL.",
                    "Remove the property, and give the service and its resolver a database of their"
                            + " own in their URLs. The service can use tables of other databases by their"
                            + " qualified names.");
        }
        if (!settings.bind("assent.enabled", Boolean.class).orElse(true)
                || settings.bind("assent.participant.databases", Bindable.mapOf(String.class, Object.class))
                        .isBound()) {
            throw new StartupRefusedException(
                    "The resolver supports neither assent.enabled=false nor assent.participant.databases.",
                    "Remove the property, and run one resolver for each database.");
        }
    }

    private static String require(Binder settings, String property, String meaning) {
        String value = String.join(
                ",", settings.bind(property, Bindable.listOf(String.class)).orElseGet(List::of));
        if (value.isBlank()) {
            String variable = property.toUpperCase(Locale.ROOT).replace('.', '_');
            throw new StartupRefusedException(
                    "The resolver requires " + property + ".",
                    "Set --" + property + " or the environment variable " + variable + " to " + meaning + ".");
        }
        return value;
    }
}
