package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.internal.action.ActionHandlers;
import io.assent.participant.internal.action.ActionInterceptor;
import io.assent.participant.internal.action.ActionJournal;
import io.assent.participant.internal.action.ActionMetrics;
import io.assent.participant.internal.action.ActionSettings;
import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.internal.action.ConfirmationGate;
import io.assent.participant.internal.action.JournaledActions;
import io.assent.participant.internal.action.LocalActions;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.branch.ActionUnits;
import io.assent.participant.internal.branch.Branches;
import io.assent.participant.internal.branch.CommitGate;
import io.assent.participant.internal.branch.UnitsOfWork;
import io.assent.participant.internal.jdbc.ParticipantDatabase;
import io.assent.participant.internal.jdbc.Schema;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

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
    @ConditionalOnMissingBean({Actions.class, Branches.class})
    Actions assentLocalActions(ActionHandlers handlers, ApplicationContext context) {
        if (SdkMode.of(context.getEnvironment()) != SdkMode.DISABLED) {
            throw new StartupRefusedException(
                    "The application has an action handler, but is not a participant.",
                    "Set assent.coordinators and assent.participant.id in a servlet web application with a database,"
                            + " which may be an H2 file. In a test, set assent.enabled=false instead.");
        }
        return new LocalActions(handlers);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(Branches.class)
    @EnableConfigurationProperties(ActionProperties.class)
    static final class Journaled {

        @Bean
        ActionJournal assentActionJournal(
                ParticipantDatabase database,
                ParticipantDatabase.Opened tables,
                ParticipantProperties properties,
                ConfigurableBeanFactory beans,
                ObjectProvider<DatabaseInitializers> initializers)
                throws SQLException {
            if (properties.schema() != Schema.CREATE) {
                initializers.ifAvailable(all -> all.runAll(beans)); // A migration may create the tables.
            }
            database.prepareJournal(properties.schema(), properties.fallbackUrl() != null);
            return tables.journal();
        }

        @Bean
        ActionWorker assentActionWorker(
                ActionJournal journal, ActionHandlers handlers, Branches branches, ActionProperties properties) {
            ActionSettings settings = new ActionSettings(
                    properties.scanInterval(),
                    properties.maxRetryDelay(),
                    properties.concurrency(),
                    properties.paused());
            return new ActionWorker(journal, handlers, branches, settings);
        }

        @Bean
        CommitGate assentCommitGate(ActionJournal journal, ActionWorker worker) {
            return new ConfirmationGate(journal, worker);
        }

        @Bean
        Actions assentActions(
                ActionHandlers handlers,
                UnitsOfWork units,
                ActionJournal journal,
                ActionWorker worker,
                ApplicationContext context) {
            ActionUnits actionUnits =
                    new ActionUnits(units, SingletonSupplier.of(new SpringTransactions(context)::defaultManager));
            return new JournaledActions(handlers, actionUnits, journal, worker);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    @ConditionalOnBean(Branches.class)
    static final class Metrics {

        @Bean
        ActionMetrics assentActionMetrics(ActionWorker worker, ParticipantProperties properties) {
            return new ActionMetrics(worker, properties.id());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    @ConditionalOnBean(Branches.class)
    @ConditionalOnEnabledHealthIndicator("assent")
    static final class HealthComponent {

        @Bean
        @ConditionalOnMissingBean(name = "assentActionsHealthIndicator")
        HealthIndicator assentActionsHealthIndicator(ActionWorker worker) {
            return new ActionsHealth(worker::status);
        }
    }
}
