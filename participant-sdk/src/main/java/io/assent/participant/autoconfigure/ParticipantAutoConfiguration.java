package io.assent.participant.autoconfigure;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.http.TomcatThreads;
import io.assent.participant.internal.initiator.DistributedTransactionInterceptor;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.ParticipantIdentity;
import io.assent.participant.internal.xa.spring.OwnBranches;
import io.assent.participant.internal.xa.spring.OwnParticipants;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.XaParticipant;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures the service as a participant, whose databases take part in distributed transactions through XA. This class
 * and {@link EngineConfiguration} define the beans that all databases share. The other imported classes define separate
 * beans for each database.
 */
@AutoConfiguration(after = {InitiatorAutoConfiguration.class, UnitAutoConfiguration.class})
@ConditionalOnProperty("assent.participant.id")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass({DelegatingDataSource.class, HikariDataSource.class, ServerProperties.class})
@Import({DatabaseConfiguration.class, EngineConfiguration.class, BranchBeans.class})
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class ParticipantAutoConfiguration {

    /** Lists this service's participants, one for each of its databases. */
    @Bean
    OwnParticipants assentOwnParticipants(ConfigurableListableBeanFactory beans, ParticipantProperties properties) {
        properties.databases().forEach((name, database) -> requireTransactionManager(name, database, beans));
        return new OwnParticipants(ParticipantBeans.all(beans).stream()
                .map(participant -> participant.get(XaParticipant.class))
                .toList());
    }

    private static void requireTransactionManager(
            String name, ParticipantProperties.Database database, ConfigurableListableBeanFactory beans) {
        String manager = database.transactionManager();
        if (!beans.containsBean(manager)) {
            throw new StartupRefusedException(
                    "Unable to find the transaction manager of an additional database: there is no bean named \""
                            + manager + "\".",
                    "Define a transaction manager for the data source \"" + database.dataSource()
                            + "\", and name it in assent.participant.databases." + name + ".transaction-manager.");
        }
    }

    /** Gives the transactions that this service begins or receives access to its own branches. */
    @Bean
    LocalBranches assentOwnBranches(
            UnitOfWorkTracker units,
            ObjectProvider<PlatformTransactionManager> manager,
            ObjectProvider<OrmSupport> orm,
            InitiatorProperties initiator,
            TransactionKeyTable keys,
            ApplicationContext application) {
        boolean hasTomcat = ClassUtils.isPresent(
                "org.springframework.boot.tomcat.TomcatWebServer", getClass().getClassLoader());
        return new OwnBranches(
                units,
                SingletonSupplier.of(manager::getIfUnique),
                orm.getIfAvailable(() -> OrmSupport.NONE),
                // If initiators held all of Tomcat's threads, none could serve the coordinators' requests, and the
                // initiators would wait until their timeouts.
                hasTomcat ? TomcatThreads.admissionFor(application) : LocalBranches.NONE::admitInitiator,
                initiator.initiator().parallelPrepare(),
                keys);
    }

    /** Stores the idempotency keys of transactions in the main database. */
    @Bean
    TransactionKeyTable assentTransactionKeys(
            ParticipantDatabase.Opened main,
            ParticipantIdentity identity,
            ParticipantProperties properties,
            CoordinatorClient coordinators) {
        return new TransactionKeyTable(identity.participant(), main.tables(), properties.schema(), coordinators);
    }

    /** Creates or validates the table of keys at startup, if an annotation shows that the service needs it. */
    @Bean
    SmartInitializingSingleton assentTransactionKeyCheck(TransactionKeyTable keys, ListableBeanFactory beans) {
        return () -> {
            if (DistributedTransactionInterceptor.isKeyDeclared(beans)) {
                keys.setUp();
            }
        };
    }
}
