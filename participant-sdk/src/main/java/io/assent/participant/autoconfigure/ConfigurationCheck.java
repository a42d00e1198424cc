package io.assent.participant.autoconfigure;

import io.assent.participant.internal.action.ActionProperties;
import io.assent.transport.PropertyNameCheck;
import io.assent.transport.PropertyValueCheck;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Refuses the mistakes in the SDK's properties that Spring Boot accepts silently. It is not an auto-configuration,
 * because a misspelled {@code assent.coordinators} leaves the SDK inactive.
 */
final class ConfigurationCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    /** The properties that the SDK reads without a record. */
    private static final List<String> SINGLE_PROPERTIES = List.of("assent.enabled", "assent.cache.names");

    /** The properties of the coordinator, which may share a file or an environment with a service. */
    private static final List<String> COORDINATOR_PROPERTIES = List.of(
            "assent.admission",
            "assent.capacity",
            "assent.cluster",
            "assent.delivery",
            "assent.history",
            "assent.limits",
            "assent.log",
            "assent.lra",
            "assent.node",
            "assent.raft",
            "assent.reads",
            "assent.security.clients",
            "assent.security.jwt",
            "assent.security.participant-hosts",
            "assent.security.participant-secret",
            "assent.security.participant-secret-file",
            "assent.security.participant-secret-hosts",
            "assent.security.two-person",
            "assent.votes");

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        PropertyValueCheck.register(context, "assent.files.root");
        // By then, other initializers and @PropertySource have added their properties.
        context.addBeanFactoryPostProcessor(_ -> checkNames(context));
    }

    private static void checkNames(ConfigurableApplicationContext context) {
        if (SdkMode.of(context.getEnvironment()) == SdkMode.DISABLED) {
            return;
        }
        List<Class<?>> types = List.of(
                ActionProperties.class,
                FileProperties.class,
                InitiatorProperties.class,
                ParticipantProperties.class,
                PropagationProperties.class);
        List<String> accepted = Stream.concat(SINGLE_PROPERTIES.stream(), COORDINATOR_PROPERTIES.stream())
                .toList();
        new PropertyNameCheck(types, accepted, context.getEnvironment()).run();
    }
}
