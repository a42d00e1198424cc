package io.assent.participant.autoconfigure;

import java.util.List;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/**
 * The database initializers that change the application's tables at startup, such as Flyway, Liquibase and scripts.
 *
 * @param initializers the bean names of the initializers
 */
record DatabaseInitializers(List<String> initializers) {

    /** The name of the bean that is created before any initializer runs. */
    static final String EARLY_RECOVERY_BEAN = "assentOldBranches";

    /** Marks that recovery has started for any branches left by an earlier run. */
    record RecoveryStarted() {}

    DatabaseInitializers {
        initializers = initializers.stream()
                .filter(name -> !name.equals(EARLY_RECOVERY_BEAN))
                .toList();
    }

    /** Runs the initializers now, because Flyway rejects a new database that already contains other tables. */
    static void runAll(ConfigurableBeanFactory beans) {
        beans.getBeanProvider(DatabaseInitializers.class).ifAvailable(found -> {
            for (String initializer : found.initializers()) {
                if (!beans.isCurrentlyInCreation(initializer)) {
                    beans.getBean(initializer);
                }
            }
        });
    }
}
