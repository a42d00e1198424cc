package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import java.util.Set;
import java.util.TreeSet;
import javax.lang.model.element.Modifier;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/** Fails startup if the properties that select the SDK's beans have changed since Spring AOT processing. */
public final class AotSettingsCheck implements BeanFactoryInitializationAotProcessor {

    @Override
    public BeanFactoryInitializationAotContribution processAheadOfTime(ConfigurableListableBeanFactory beans) {
        String built = describe(beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class));
        return (generation, code) -> code.addInitializer(code.getMethods()
                .add(
                        "checkAssentSettings",
                        method -> method.addModifiers(Modifier.PRIVATE)
                                .addParameter(Environment.class, "environment")
                                .addStatement("$T.check($S, environment)", AotSettingsCheck.class, built))
                .toMethodReference());
    }

    /** Called by generated code. */
    public static void check(String built, Environment environment) {
        String now = describe(environment);
        if (!built.equals(now)) {
            throw new StartupRefusedException(
                    "Spring AOT processed this application with " + built + ", but it runs with " + now + ".",
                    "Set the same properties for AOT processing. URLs, IDs and paths may differ at run time.");
        }
    }

    private static String describe(Environment environment) {
        Set<String> settings = new TreeSet<>();
        SdkMode mode = SdkMode.of(environment);
        if (mode == SdkMode.DISABLED) {
            settings.add("assent.enabled=false");
        } else if (mode == SdkMode.ACTIVE) {
            settings.add("assent.coordinators");
            if (environment.containsProperty("assent.participant.id")) {
                settings.add("assent.participant.id");
                ParticipantBeans.databaseKeys(environment)
                        .forEach(key -> settings.add("assent.participant.databases." + key));
            }
        }
        if (environment.containsProperty("assent.files.root")) {
            settings.add("assent.files.root");
        }
        if (!CacheConsistencyAutoConfiguration.names(environment).isEmpty()) {
            settings.add("assent.cache.names");
        }
        return settings.toString();
    }
}
