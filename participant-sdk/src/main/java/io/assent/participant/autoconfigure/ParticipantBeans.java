package io.assent.participant.autoconfigure;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Defines and finds the beans that exist once for each participant of the service. Those of the main participant are
 * primary. They are ordinary beans, so life cycle callbacks and post-processors apply to all of them.
 *
 * <p>A {@link Registrar} lists the types of such beans, each with a factory. Spring AOT cannot generate code for a
 * lambda, so the bean definitions name only the registrar, the type and the participant. {@link #create} then has the
 * registrar list its factories again, and calls the one for that type.
 */
final class ParticipantBeans {

    private static final String MAIN = "";

    private final ConfigurableListableBeanFactory beans;

    /** The key in {@code assent.participant.databases}, or {@link #MAIN}. */
    private final String key;

    private final Map<Class<?>, ThrowingSupplier<?>> factories = new LinkedHashMap<>();

    private ParticipantBeans(ConfigurableListableBeanFactory beans, String key) {
        this.beans = beans;
        this.key = key;
    }

    /** Defines the same beans for each participant. Import a subclass from a configuration class. */
    abstract static class Registrar implements ImportBeanDefinitionRegistrar {

        @Override
        public final void registerBeanDefinitions(AnnotationMetadata importer, BeanDefinitionRegistry registry) {
            for (ParticipantBeans own : all((ConfigurableListableBeanFactory) registry)) {
                define(own);
                own.factories.keySet().forEach(type -> own.register(type, getClass()));
            }
        }

        abstract void define(ParticipantBeans participant);
    }

    /** Returns an instance for each participant, the main one first. */
    static List<ParticipantBeans> all(ConfigurableListableBeanFactory beans) {
        Set<String> keys =
                databaseKeys(beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class));
        return Stream.concat(Stream.of(MAIN), keys.stream().sorted())
                .map(key -> new ParticipantBeans(beans, key))
                .toList();
    }

    /** Returns the keys in {@code assent.participant.databases}. */
    static Set<String> databaseKeys(Environment environment) {
        return Binder.get(environment)
                .bind(
                        "assent.participant.databases",
                        Bindable.mapOf(String.class, ParticipantProperties.Database.class))
                .map(Map::keySet)
                .orElseGet(Set::of);
    }

    <T> void define(Class<T> type, ThrowingSupplier<T> factory) {
        factories.put(type, factory);
    }

    /** The factory method of all these beans. Spring injects the last argument. */
    static <T> T create(
            Class<T> type, Class<? extends Registrar> registrar, String key, ConfigurableListableBeanFactory beans) {
        ParticipantBeans own = new ParticipantBeans(beans, key);
        BeanUtils.instantiateClass(registrar).define(own);
        return type.cast(Objects.requireNonNull(own.factories.get(type)).get());
    }

    private void register(Class<?> type, Class<? extends Registrar> registrar) {
        RootBeanDefinition definition = new RootBeanDefinition(ParticipantBeans.class);
        definition.setUniqueFactoryMethodName("create");
        definition.setTargetType(type);
        definition.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
        definition.getConstructorArgumentValues().addIndexedArgumentValue(0, type);
        definition.getConstructorArgumentValues().addIndexedArgumentValue(1, registrar);
        definition.getConstructorArgumentValues().addIndexedArgumentValue(2, key);
        definition.setPrimary(isMain());
        ((BeanDefinitionRegistry) beans).registerBeanDefinition(beanName(type), definition);
    }

    /** Returns this participant's bean. */
    <T> T get(Class<T> type) {
        return beans.getBean(beanName(type), type);
    }

    /** Returns whether this participant has such a bean, without creating it. */
    boolean has(Class<?> type) {
        return beans.containsBeanDefinition(beanName(type));
    }

    String beanName(Class<?> type) {
        return "assent" + type.getSimpleName() + (isMain() ? "" : "." + key);
    }

    /** Returns a bean that all participants share. */
    <T> T shared(Class<T> type) {
        return beans.getBean(type);
    }

    ConfigurableListableBeanFactory beanFactory() {
        return beans;
    }

    ParticipantProperties properties() {
        return shared(ParticipantProperties.class);
    }

    /** Returns the properties of an additional database, or empty for the main participant. */
    Optional<ParticipantProperties.Database> additional() {
        return Optional.ofNullable(properties().databases().get(key));
    }

    String id() {
        return additional().map(ParticipantProperties.Database::id).orElseGet(properties()::id);
    }

    /** Returns what follows the main participant's endpoint in the URL of this one's. */
    String endpointSuffix() {
        return isMain() ? "" : "/" + id();
    }

    private boolean isMain() {
        return key.equals(MAIN);
    }
}
