package io.assent.participant.autoconfigure;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.branch.BranchDataSource;
import io.assent.participant.internal.branch.BranchRecovery;
import io.assent.participant.internal.jdbc.DatabaseLedger;
import io.assent.participant.internal.jdbc.Dialects;
import io.assent.participant.internal.jdbc.FactStore;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.XaDataSources;
import io.assent.participant.internal.jdbc.XaDatabase;
import io.assent.participant.internal.jdbc.XaPool;
import io.assent.participant.spi.BranchResource;
import io.assent.participant.spi.Ledger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;

/** The database of the participant: its dialect, its tables, and the connections on which branches live. */
@Configuration(proxyBeanMethods = false)
final class DatabaseConfiguration {

    private static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);
    private static final int DEFAULT_CONNECTIONS = 10;

    /**
     * Recovers the branches of an earlier run before anything changes tables: such a change may wait for their locks, and
     * recovery must not wait for the end of the start then. A database that no participant has used yet is left as it is.
     */
    @Bean(DatabaseChanges.AFTER)
    DatabaseChanges.Recovering assentOldBranches(
            ParticipantProperties properties,
            BeanFactory beans,
            ObjectProvider<DataSource> dataSources,
            ObjectProvider<BranchRecovery> recovery)
            throws SQLException {
        BranchDataSource dataSource = branchDataSource(properties.dataSource(), beans, dataSources);
        if (Schema.isIn(dataSource.original())) {
            recovery.getObject().startEarly();
        }
        return new DatabaseChanges.Recovering();
    }

    @Bean
    ParticipantDatabase assentParticipantDatabase(
            ParticipantProperties properties,
            ConfigurableBeanFactory beans,
            ObjectProvider<DataSource> dataSources,
            ObjectProvider<DatabaseChanges> changes)
            throws SQLException {
        BranchDataSource dataSource = branchDataSource(properties.dataSource(), beans, dataSources);
        if (!Schema.isIn(dataSource.original())) {
            changes.ifAvailable(all -> all.make(beans));
        }
        HikariDataSource pool = XaDataSources.pool(dataSource);
        int connections = connections(properties.connections(), pool);
        Dialect dialect;
        try (Connection connection = dataSource.original().getConnection()) {
            dialect = Dialects.of(connection);
            dialect.makeReady(connection, connections);
        }
        dataSource.bindToParticipant(dialect.guard());
        if (pool != null && pool.getJdbcUrl() != null) {
            dialect.checkUrl(pool.getJdbcUrl());
        }
        properties.schema().apply(dataSource.outsideOfBranches(), dialect);
        return new ParticipantDatabase(dataSource, dialect, connections);
    }

    private static int connections(@Nullable Integer setting, @Nullable HikariDataSource pool) {
        if (setting != null) {
            return setting;
        }
        return pool == null ? DEFAULT_CONNECTIONS : pool.getMaximumPoolSize();
    }

    private static BranchDataSource branchDataSource(
            @Nullable String name, BeanFactory beans, ObjectProvider<DataSource> dataSources) {
        try {
            DataSource found = name == null ? dataSources.getObject() : beans.getBean(name, DataSource.class);
            if (found instanceof BranchDataSource branched) {
                return branched;
            }
            throw new StartupRefusedException(
                    "The data source of the participant was made before it could be watched.",
                    "Do not use it in a BeanPostProcessor or BeanFactoryPostProcessor.");
        } catch (NoSuchBeanDefinitionException e) {
            throw new StartupRefusedException(
                    "It cannot be told which database is that of the participant: " + e.getMessage() + ".",
                    "Configure one data source, mark one as primary, or name one in assent.participant.data-source.");
        }
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    XaPool assentBranchConnections(
            ParticipantDatabase database, ParticipantProperties properties, ObjectProvider<XADataSource> xaDataSource) {
        HikariDataSource pool = XaDataSources.pool(database.dataSource());
        return new XaPool(
                xaDataSource.getIfAvailable(() -> XaDataSources.like(
                        database.dataSource(), database.dataSource().name())),
                database.dialect(),
                "assent-" + properties.id(),
                database.connections(),
                pool == null ? DEFAULT_WAIT : Duration.ofMillis(pool.getConnectionTimeout()),
                pool);
    }

    @Bean
    BranchResource assentParticipantResource(
            ParticipantProperties properties, ParticipantDatabase database, XaPool pool) {
        FactStore facts = new FactStore(properties.id(), database.dataSource().outsideOfBranches(), database.dialect());
        XaDatabase resource = new XaDatabase(properties.id(), pool, facts, database.dialect());
        resource.requireRecovery();
        return resource;
    }

    @Bean
    Ledger assentParticipantLedger(ParticipantProperties properties, ParticipantDatabase database) throws SQLException {
        DatabaseLedger ledger =
                new DatabaseLedger(properties.id(), database.dataSource().outsideOfBranches(), database.dialect());
        ledger.open();
        return ledger;
    }
}
