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
 * Defines and finds the beans of one participant. A service is one participant for its main database, and another for
 * each entry in {@code assent.participant.databases}. Each needs its own set of beans, which {@code @Bean} methods
 * cannot express. They are still ordinary beans, and those of the main participant are primary.
 *
 * <p>A {@link Registrar} lists the types of such beans, each with a lambda that creates it. It is called at two times:
 *
 * <ol>
 *   <li>While Spring reads the configuration, only the types are used, to {@linkplain #register register} a bean
 *       definition for each participant. A definition must not hold the lambda, because Spring AOT could not generate
 *       code for it. It names the type, the registrar's class and the participant instead.
 *   <li>When Spring needs one of the beans, {@link #create} has a new registrar list the lambdas again, and calls the
 *       one for that type.
 * </ol>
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
            for (ParticipantBeans participant : all((ConfigurableListableBeanFactory) registry)) {
                define(participant);
                participant.factories.keySet().forEach(type -> participant.register(type, getClass()));
            }
        }

        /** Calls {@link ParticipantBeans#define} for each type. It runs repeatedly, so it must do nothing else. */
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

    /** Declares that this participant has a bean of the type, which the factory creates when Spring needs it. */
    <T> void define(Class<T> type, ThrowingSupplier<T> factory) {
        factories.put(type, factory);
    }

    /** Creates a bean. Spring takes the first three arguments from the bean definition, and injects the last. */
    static <T> T create(
            Class<T> type, Class<? extends Registrar> registrar, String key, ConfigurableListableBeanFactory beans) {
        ParticipantBeans participant = new ParticipantBeans(beans, key);
        BeanUtils.instantiateClass(registrar).define(participant);
        return type.cast(Objects.requireNonNull(participant.factories.get(type)).get());
    }

    /** Registers a bean definition whose factory method is {@link #create}. */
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

    /** Returns a name such as {@code assentLedger}, or {@code assentLedger.archive} for an additional database. */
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
    Optional<ParticipantProperties.Database> additionalDatabase() {
        return Optional.ofNullable(properties().databases().get(key));
    }

    String id() {
        return additionalDatabase().map(ParticipantProperties.Database::id).orElseGet(properties()::id);
    }

    /** Returns the path that distinguishes this participant's endpoint, which is empty for the main one. */
    String endpointSuffix() {
        return isMain() ? "" : "/" + id();
    }

    private boolean isMain() {
        return key.equals(MAIN);
    }
}
