package io.assent.resolver;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.internal.jdbc.pool.DataSourceChain;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import io.assent.participant.internal.xa.engine.EngineEnvironment;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.internal.xa.store.ParticipantTables;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Assembles the participant's engine for a database whose branches are prepared by clients. */
@Configuration(proxyBeanMethods = false)
final class ResolverEngine {

    private static final Logger LOG = LoggerFactory.getLogger(ResolverEngine.class);

    @Bean
    EngineDatabase database(DataSource dataSource, ParticipantProperties properties) throws SQLException {
        DatabaseSetup.checkServer(dataSource);
        return new EngineDatabase(
                DataSourceChain.end(dataSource),
                "dataSource",
                /* xaDataSource= */ null,
                new EngineDatabase.Settings(
                        properties.id(),
                        properties.tableSchema(),
                        properties.connections(),
                        properties.databaseTimeout(),
                        properties.pollLockWaits(),
                        properties.requireDurability(),
                        /* declaresOnlySteps= */ false));
    }

    @Bean
    EngineDatabase.Opened openedDatabase(
            EngineDatabase database, DataSource dataSource, ParticipantProperties properties) throws SQLException {
        EngineDatabase.Opened opened = database.open(properties.schema());
        DatabaseSetup.prepareForClients(dataSource, opened, properties.schema(), !database.refusesBranches());
        return opened;
    }

    @Bean
    ParticipantEngine engine(
            EngineDatabase.Opened database,
            DataSource dataSource,
            ParticipantProperties properties,
            EngineEnvironment environment) {
        ParticipantTables tables = database.tables();
        WaitSource waits = properties.pollLockWaits()
                ? new ClientWaits(
                        dataSource, tables.dialect(), tables.traits(), database.resource(), environment.coordinators())
                : List::of;
        return new ParticipantEngine(new ClientResource(database.resource()), database.ledger(), waits, environment);
    }

    @Bean
    TransactionKeyTable clientKeys(
            EngineDatabase.Opened database, ParticipantProperties properties, CoordinatorClient coordinators) {
        return new TransactionKeyTable(properties.id(), database.tables(), properties.schema(), coordinators);
    }

    /** Recovers first, because a database that is not durable is accepted only while it has prepared branches. */
    @Bean
    SmartInitializingSingleton startup(
            ParticipantEngine engine, TransactionKeyTable keys, EngineDatabase database, EngineDatabase.Opened opened) {
        return () -> {
            engine.startRecoveryEarly();
            setUp(keys);
            database.requireDurability(opened.resource());
        };
    }

    /** Provides the table of the clients' idempotency keys. A service that uses no keys can do without it. */
    private static void setUp(TransactionKeyTable keys) {
        try {
            keys.setUp();
        } catch (StartupRefusedException e) {
            LOG.warn(
                    "Clients cannot use idempotency keys. {} {} Then restart the resolver.",
                    e.getMessage(),
                    e.action());
        }
    }
}
