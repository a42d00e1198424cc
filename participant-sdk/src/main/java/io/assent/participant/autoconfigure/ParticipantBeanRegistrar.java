package io.assent.participant.autoconfigure;

import java.util.List;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.ConstructorArgumentValues;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Registers a separate set of beans for each {@linkplain ParticipantBeans participant}, that is, for each database of
 * the service. {@code @Bean} methods cannot do that, because the number of participants depends on the configuration.
 *
 * <p>A subclass lists one recipe for each type of bean, and a configuration class imports that subclass:
 *
 * <pre>{@code
 * List<Recipe> recipes(ParticipantBeans participant) {
 *     return List.of(recipe(ParticipantEngine.class, () -> engine(participant)));
 * }
 * }</pre>
 *
 * <p>The beans are ordinary singletons. Those of the main database are primary, so injection by type finds them.
 */
abstract class ParticipantBeanRegistrar implements ImportBeanDefinitionRegistrar {

    /** The type of a bean, and the code that creates it when Spring needs it. */
    record Recipe(Class<?> type, ThrowingSupplier<?> factory) {}

    /** Creates a recipe, and lets the compiler check that the factory returns the type. */
    static <T> Recipe recipe(Class<T> type, ThrowingSupplier<T> factory) {
        return new Recipe(type, factory);
    }

    /**
     * Returns the recipes for one participant's beans. This method must not look up beans or have side effects, because
     * it runs while Spring is still reading the configuration, and again for each bean. The factories may do both.
     */
    abstract List<Recipe> recipes(ParticipantBeans participant);

    @Override
    public final void registerBeanDefinitions(AnnotationMetadata importer, BeanDefinitionRegistry registry) {
        for (ParticipantBeans participant : ParticipantBeans.all((ConfigurableListableBeanFactory) registry)) {
            for (Recipe recipe : recipes(participant)) {
                Class<?> type = recipe.type();
                registry.registerBeanDefinition(participant.beanName(type), beanDefinition(type, participant));
            }
        }
    }

    /**
     * Returns a definition that makes Spring call {@link #create}. It cannot simply hold the recipe's factory, because
     * Spring AOT cannot generate code for a lambda. It holds the three values that identify the recipe instead.
     */
    private RootBeanDefinition beanDefinition(Class<?> type, ParticipantBeans participant) {
        RootBeanDefinition definition = new RootBeanDefinition(ParticipantBeanRegistrar.class);
        definition.setUniqueFactoryMethodName("create");
        definition.setTargetType(type);
        definition.setPrimary(participant.isMain());

        ConstructorArgumentValues arguments = definition.getConstructorArgumentValues();
        arguments.addIndexedArgumentValue(0, type);
        arguments.addIndexedArgumentValue(1, getClass());
        arguments.addIndexedArgumentValue(2, participant.databaseKey());
        definition.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR); // Injects the fourth argument.
        return definition;
    }

    /** Finds the recipe that a {@linkplain #beanDefinition definition} identifies, and creates its bean. */
    static <T> T create(
            Class<T> type,
            Class<? extends ParticipantBeanRegistrar> registrarClass,
            String databaseKey,
            ConfigurableListableBeanFactory beans) {
        ParticipantBeanRegistrar registrar = BeanUtils.instantiateClass(registrarClass);
        Recipe recipe = registrar.recipes(new ParticipantBeans(beans, databaseKey)).stream()
                .filter(candidate -> candidate.type().equals(type))
                .findFirst()
                .orElseThrow();
        return type.cast(recipe.factory().get());
    }
}
