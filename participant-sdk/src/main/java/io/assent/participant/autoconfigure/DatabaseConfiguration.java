package io.assent.participant.autoconfigure;

import io.assent.participant.BranchResource;
import io.assent.participant.Ledger;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.branch.BranchRecovery;
import io.assent.participant.internal.jdbc.ParticipantDatabase;
import java.sql.SQLException;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;

/** Configures the participant's database: its dialect, its tables, and the connections of its branches. */
@Configuration(proxyBeanMethods = false)
final class DatabaseConfiguration {

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    ParticipantDatabase assentParticipantDatabase(
            ParticipantProperties properties,
            ConfigurableListableBeanFactory beans,
            ObjectProvider<XADataSource> xaDataSource)
            throws SQLException {
        NamedBeanHolder<DataSource> dataSource = findDataSource(properties.dataSource(), beans);
        return new ParticipantDatabase(
                dataSource.getBeanInstance(),
                dataSource.getBeanName(),
                xaDataSource.getIfAvailable(),
                new ParticipantDatabase.Settings(
                        properties.id(),
                        properties.connections(),
                        properties.databaseTimeout(),
                        properties.bypassWrappers()));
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
     * Recovers the branches of an earlier run before anything changes tables. Such a change may wait for their locks,
     * so recovery cannot wait for the end of the startup. A database without the participant's tables is left alone.
     */
    @Bean(DatabaseInitializers.EARLY_RECOVERY_BEAN)
    DatabaseInitializers.RecoveryStarted assentOldBranches(
            ParticipantDatabase database, ObjectProvider<BranchRecovery> recovery) throws SQLException {
        if (database.hasTables()) {
            recovery.getObject().startEarly();
        }
        return new DatabaseInitializers.RecoveryStarted();
    }

    @Bean
    ParticipantDatabase.Opened assentParticipantTables(
            ParticipantDatabase database,
            ParticipantProperties properties,
            ConfigurableBeanFactory beans,
            ObjectProvider<DatabaseInitializers> initializers)
            throws SQLException {
        if (!database.hasTables()) {
            initializers.ifAvailable(all -> all.runAll(beans));
        }
        return database.open(properties.schema());
    }

    @Bean
    BranchResource assentParticipantResource(ParticipantDatabase.Opened database) {
        return database.resource();
    }

    @Bean
    Ledger assentParticipantLedger(ParticipantDatabase.Opened database) {
        return database.ledger();
    }

    @Bean
    SmartInitializingSingleton assentLazyDataSources(ObjectProvider<DataSource> dataSources) {
        return () -> dataSources.stream(ObjectProvider.UNFILTERED).forEach(ParticipantDatabase::initializeLazyProxy);
    }
}
