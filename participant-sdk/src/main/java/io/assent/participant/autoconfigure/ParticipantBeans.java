package io.assent.participant.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Looks up the beans and settings of one participant. A service is one participant for its main database, and another
 * for each entry in {@code assent.participant.databases}.
 *
 * <p>Some beans, such as the {@code BranchRegistry}, exist once for each participant. A
 * {@link ParticipantBeanRegistrar} registers those, and {@link #get} finds them by their {@linkplain #beanName name}.
 * All other beans are {@linkplain #shared shared}.
 */
final class ParticipantBeans {

    /** Stands for the main database, which has no entry in {@code assent.participant.databases}. */
    private static final String MAIN_DATABASE_KEY = "";

    private final ConfigurableListableBeanFactory beans;
    private final String databaseKey;

    ParticipantBeans(ConfigurableListableBeanFactory beans, String databaseKey) {
        this.beans = beans;
        this.databaseKey = databaseKey;
    }

    /** Returns an instance for each participant, the main one first. */
    static List<ParticipantBeans> all(ConfigurableListableBeanFactory beans) {
        Environment environment =
                beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class);
        Set<String> additionalKeys = databaseKeys(environment);
        return Stream.concat(
                        Stream.of(MAIN_DATABASE_KEY), additionalKeys.stream().sorted())
                .map(key -> new ParticipantBeans(beans, key))
                .toList();
    }

    /**
     * Returns the keys in {@code assent.participant.databases}. They are read from the environment, because the
     * registrars need them before the {@link ParticipantProperties} bean exists.
     */
    static Set<String> databaseKeys(Environment environment) {
        return Binder.get(environment)
                .bind(
                        "assent.participant.databases",
                        Bindable.mapOf(String.class, ParticipantProperties.Database.class))
                .map(Map::keySet)
                .orElseGet(Set::of);
    }

    // Beans

    /** Returns this participant's own bean. */
    <T> T get(Class<T> type) {
        return beans.getBean(beanName(type), type);
    }

    /** Returns whether this participant has such a bean, without creating it. */
    boolean has(Class<?> type) {
        return beans.containsBeanDefinition(beanName(type));
    }

    /** Returns a name such as {@code assentLedger}, or {@code assentLedger.archive} for an additional database. */
    String beanName(Class<?> type) {
        return "assent" + type.getSimpleName() + (isMain() ? "" : "." + databaseKey);
    }

    /** Returns a bean that all participants share. */
    <T> T shared(Class<T> type) {
        return beans.getBean(type);
    }

    ConfigurableListableBeanFactory beanFactory() {
        return beans;
    }

    // Settings

    boolean isMain() {
        return databaseKey.equals(MAIN_DATABASE_KEY);
    }

    /** Returns the key in {@code assent.participant.databases}, or {@link #MAIN_DATABASE_KEY}. */
    String databaseKey() {
        return databaseKey;
    }

    /** Returns the properties of the whole service, without the overrides in {@link #additionalDatabase}. */
    ParticipantProperties properties() {
        return shared(ParticipantProperties.class);
    }

    /** Returns the properties of an additional database, or empty for the main participant. */
    Optional<ParticipantProperties.Database> additionalDatabase() {
        return Optional.ofNullable(properties().databases().get(databaseKey));
    }

    /** Returns the participant ID. */
    String id() {
        return additionalDatabase().map(ParticipantProperties.Database::id).orElseGet(properties()::id);
    }

    /** Returns the path that distinguishes this participant's endpoint, which is empty for the main one. */
    String endpointSuffix() {
        return isMain() ? "" : "/" + id();
    }
}
