package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.saga.SagaMethods;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Configures the database of each participant: its dialect, its tables, and the connections of its branches.
 *
 * <p>Each database has two beans. {@link ParticipantDatabase} connects to it, and {@link ParticipantDatabase.Opened}
 * exists once the SDK's tables are ready. The beans are separate, because the state of the database decides whether it
 * is opened before or after the application's database initializers, such as Flyway:
 *
 * <ul>
 *   <li>If the SDK's tables exist, the database is opened first, so that recovery can release the locks of an earlier
 *       run's prepared branches. A migration could otherwise wait for those locks.
 *   <li>If they do not, the initializers run first. Flyway would reject a new database that already has tables.
 * </ul>
 */
@Configuration(proxyBeanMethods = false)
@Import(DatabaseConfiguration.PerParticipant.class)
final class DatabaseConfiguration {

    static final class PerParticipant extends ParticipantBeanRegistrar {

        @Override
        List<Recipe> recipes(ParticipantBeans participant) {
            return List.of(
                    recipe(ParticipantDatabase.class, () -> connect(participant)),
                    recipe(ParticipantDatabase.Opened.class, () -> open(participant)),
                    recipe(
                            BranchResource.class,
                            () -> participant
                                    .get(ParticipantDatabase.Opened.class)
                                    .resource()),
                    recipe(
                            Ledger.class,
                            () -> participant
                                    .get(ParticipantDatabase.Opened.class)
                                    .ledger()));
        }
    }

    private static ParticipantDatabase connect(ParticipantBeans participant) throws SQLException {
        ParticipantProperties properties = participant.properties();
        ConfigurableListableBeanFactory beans = participant.beanFactory();
        ParticipantProperties.Database additional =
                participant.additionalDatabase().orElse(null);
        // An additional database has these three properties of its own, and shares the others with the main one.
        String dataSourceName = additional == null ? properties.dataSource() : additional.dataSource();
        String tableSchema = additional == null ? properties.tableSchema() : additional.tableSchema();
        Integer connections = additional == null ? properties.connections() : additional.connections();

        NamedBeanHolder<DataSource> dataSource = findDataSource(dataSourceName, beans);
        // An XADataSource bean of the application belongs to the main database.
        XADataSource xaDataSource =
                additional == null ? beans.getBeanProvider(XADataSource.class).getIfAvailable() : null;
        return new ParticipantDatabase(
                dataSource.getBeanInstance(),
                dataSource.getBeanName(),
                xaDataSource,
                properties.bypassWrappers(),
                new EngineDatabase.Settings(
                        participant.id(),
                        tableSchema,
                        connections,
                        properties.databaseTimeout(),
                        properties.pollLockWaits(),
                        properties.requireDurability(),
                        SagaMethods.areOnlyStepsDeclared(beans)));
    }

    private static ParticipantDatabase.Opened open(ParticipantBeans participant) throws SQLException {
        ParticipantDatabase database = participant.get(ParticipantDatabase.class);
        if (!database.engineDatabase().hasTables()) {
            runInitializers(participant.beanFactory());
        }
        return database.open(participant.properties().schema());
    }

    /**
     * Creates or validates the tables of an optional feature.
     *
     * @param records names the content of the tables in messages, such as "Actions"
     */
    static void setUpTables(ParticipantBeans participant, Schema.Tables tables, String records) throws SQLException {
        ParticipantProperties properties = participant.properties();
        if (properties.schema() != Schema.CREATE) {
            runInitializers(participant.beanFactory()); // A migration may create the tables.
        }
        participant
                .get(ParticipantDatabase.class)
                .setUpTables(properties.schema(), tables, records, properties.fallbackUrl() != null);
    }

    private static void runInitializers(ConfigurableListableBeanFactory beans) {
        beans.getBeanProvider(DatabaseInitializers.class).ifAvailable(initializers -> initializers.runAll(beans));
    }

    private static NamedBeanHolder<DataSource> findDataSource(
            @Nullable String name, ConfigurableListableBeanFactory beans) {
        try {
            return name == null
                    ? beans.resolveNamedBean(DataSource.class)
                    : new NamedBeanHolder<>(name, beans.getBean(name, DataSource.class));
        } catch (NoSuchBeanDefinitionException e) {
            throw new StartupRefusedException(
                    "Unable to determine the participant's DataSource: " + e.getMessage() + ".",
                    "Configure one data source, mark one as primary, or name one in assent.participant.data-source. If"
                            + " you define an XADataSource bean, define the DataSource bean too, because Spring Boot"
                            + " then configures none.");
        }
    }

    /**
     * Starts to recover the branches of an earlier run. {@link EarlyRecoveryDetector} makes every database initializer
     * depend on this bean. A database without the SDK's tables has nothing to recover.
     */
    @Bean(EarlyRecoveryDetector.RECOVERY_BEAN)
    EarlyRecoveryDetector.RecoveryStarted assentOldBranches(ConfigurableListableBeanFactory beans) throws SQLException {
        for (ParticipantBeans participant : ParticipantBeans.all(beans)) {
            if (!isBeingOpened(participant)
                    && participant
                            .get(ParticipantDatabase.class)
                            .engineDatabase()
                            .hasTables()) {
                participant.get(ParticipantEngine.class).startRecoveryEarly();
            }
        }
        return new EarlyRecoveryDetector.RecoveryStarted();
    }

    /**
     * Returns whether {@link #open} has found no tables, and is now running the initializers. Recovery must not start
     * then, even if another instance of the service has since created the tables. Recovery needs the opened database,
     * whose bean is still being created, so it would cause a circular reference.
     */
    private static boolean isBeingOpened(ParticipantBeans participant) {
        return participant.beanFactory().isCurrentlyInCreation(participant.beanName(ParticipantDatabase.Opened.class));
    }

    /** Checks the databases once all are open, because the check looks for their prepared branches. */
    @Bean
    SmartInitializingSingleton assentDurabilityCheck(ConfigurableListableBeanFactory beans) {
        return () -> ParticipantBeans.all(beans)
                .forEach(participant -> participant
                        .get(ParticipantDatabase.class)
                        .engineDatabase()
                        .requireDurability(participant.get(BranchResource.class)));
    }

    /** Keeps a {@code LazyConnectionDataSourceProxy} from taking its defaults from the connection of a branch. */
    @Bean
    SmartInitializingSingleton assentLazyDataSources(ObjectProvider<DataSource> dataSources) {
        return () -> dataSources.stream(ObjectProvider.UNFILTERED).forEach(ParticipantDatabase::initializeLazyProxy);
    }
}
