package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.internal.action.ActionHandlers;
import io.assent.participant.internal.action.ActionInterceptor;
import io.assent.participant.internal.action.ActionMetrics;
import io.assent.participant.internal.action.ActionProperties;
import io.assent.participant.internal.action.ActionReporter;
import io.assent.participant.internal.action.ActionRunner;
import io.assent.participant.internal.action.ActionStatus;
import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.internal.action.ConfirmationGate;
import io.assent.participant.internal.action.JournaledActions;
import io.assent.participant.internal.action.LocalActions;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.cache.CacheInvalidation;
import io.assent.participant.internal.file.FileChanges;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.spring.ActionUnits;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.store.ParticipantTables;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;

/** Configures actions for an application that has an {@link ActionHandler} bean. Other applications are unaffected. */
@AutoConfiguration(after = ParticipantAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnBean(ActionHandler.class)
public final class ActionAutoConfiguration {

    @Bean
    ActionHandlers assentActionHandlers(ListableBeanFactory beans, ObjectProvider<ActionInterceptor> interceptors) {
        return new ActionHandlers(beans, interceptors.orderedStream().toList());
    }

    @Bean
    @ConditionalOnMissingBean({Actions.class, BranchRegistry.class})
    ActionRunner assentLocalActions(ActionHandlers handlers, ApplicationContext context) {
        if (SdkMode.of(context.getEnvironment()) != SdkMode.DISABLED) {
            throw new StartupRefusedException(
                    "The application has an action handler, files or caches, but is not a participant.",
                    "Set assent.coordinators and assent.participant.id in a servlet web application with a database,"
                            + " which may be an H2 file. In a test, set assent.enabled=false instead.");
        }
        return new LocalActions(handlers);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(BranchRegistry.class)
    @EnableConfigurationProperties(ActionProperties.class)
    @Import(Journals.class)
    static final class Journaled {

        @Bean
        ActionRunner assentActions(
                ActionHandlers handlers,
                UnitOfWorkTracker units,
                List<ActionWorker> workers,
                ObjectProvider<OrmSupport> orm) {
            return new JournaledActions(
                    handlers, new ActionUnits(units, orm.getIfAvailable(() -> OrmSupport.NONE)), workers);
        }
    }

    /** Gives each participant a journal in its own database. */
    static final class Journals extends ParticipantBeans.Registrar {

        @Override
        void define(ParticipantBeans own) {
            own.define(ActionJournal.class, () -> journal(own));
            own.define(ActionWorker.class, () -> worker(own));
            own.define(
                    ActionReporter.class,
                    () -> new ActionReporter(own.get(ActionWorker.class), own.shared(CoordinatorClient.class)));
            own.define(
                    CommitGate.class,
                    () -> new ConfirmationGate(
                            own.get(ActionJournal.class),
                            own.get(ActionWorker.class),
                            Set.of(FileChanges.NAME, CacheInvalidation.NAME),
                            ConfirmationGate.MAX_WAIT));
        }

        private static ActionJournal journal(ParticipantBeans own) throws SQLException {
            ParticipantTables tables = own.get(ParticipantDatabase.Opened.class).tables();
            DatabaseConfiguration.prepareTables(own, Schema.ACTION_TABLES, "Actions");
            return new ActionJournal(tables);
        }

        private static ActionWorker worker(ParticipantBeans own) {
            return new ActionWorker(
                    own.get(ActionJournal.class),
                    own.shared(ActionHandlers.class),
                    own.get(BranchRegistry.class),
                    own.shared(ActionProperties.class));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    @ConditionalOnBean(BranchRegistry.class)
    static final class Metrics {

        @Bean
        ActionMetrics assentActionMetrics(List<ActionWorker> workers) {
            return new ActionMetrics(workers);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    @ConditionalOnBean(BranchRegistry.class)
    @ConditionalOnEnabledHealthIndicator("assent")
    static final class HealthComponent {

        @Bean
        @ConditionalOnMissingBean(name = "assentActionsHealthIndicator")
        HealthIndicator assentActionsHealthIndicator(List<ActionWorker> workers) {
            return () -> healthOf(workers.stream()
                    .map(ActionWorker::status)
                    .reduce(ActionStatus::plus)
                    .orElseThrow());
        }

        /**
         * Reports pending and failed actions, without accessing the database. If actions need an operator, the status is
         * UNKNOWN rather than DOWN. All instances share the journal, so DOWN would make a load balancer remove all of them.
         */
        private static Health healthOf(ActionStatus status) {
            Health.Builder health = (status.failed() == 0 ? Health.up() : Health.unknown())
                    .withDetail("pending", status.pending())
                    .withDetail("failed", status.failed())
                    .withDetail("oldest", status.oldestAge().toString());
            if (!status.unknownHandlers().isEmpty()) {
                health.unknown().withDetail("unknownHandlers", status.unknownHandlers());
            }
            if (status.retrying() > 0) {
                health.unknown().withDetail("retrying", status.retrying());
            }
            if (status.paused()) {
                health.unknown().withDetail("paused", true);
            }
            String error = status.error();
            if (error != null) {
                health.unknown().withDetail("error", error);
            }
            return health.build();
        }
    }
}
