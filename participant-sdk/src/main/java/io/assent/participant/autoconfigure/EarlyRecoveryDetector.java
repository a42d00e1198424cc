package io.assent.participant.autoconfigure;

import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.sql.init.dependency.DatabaseInitializerDetector;
import org.springframework.core.Ordered;

/**
 * Orders the recovery of old branches before all database initializers, using Spring Boot's own initializer ordering.
 */
final class EarlyRecoveryDetector implements DatabaseInitializerDetector {

    @Override
    public Set<String> detect(ConfigurableListableBeanFactory beans) {
        return beans.containsBeanDefinition(DatabaseInitializers.EARLY_RECOVERY_BEAN)
                ? Set.of(DatabaseInitializers.EARLY_RECOVERY_BEAN)
                : Set.of();
    }

    @Override
    public void detectionComplete(ConfigurableListableBeanFactory beans, Set<String> initializers) {
        if (beans.containsBeanDefinition(DatabaseInitializers.EARLY_RECOVERY_BEAN)) {
            // With Spring AOT, detection runs only at build time, and a singleton would be lost.
            RootBeanDefinition definition = new RootBeanDefinition(DatabaseInitializers.class);
            definition.getConstructorArgumentValues().addIndexedArgumentValue(0, List.copyOf(initializers));
            ((BeanDefinitionRegistry) beans).registerBeanDefinition("assentDatabaseChanges", definition);
        }
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }
}
