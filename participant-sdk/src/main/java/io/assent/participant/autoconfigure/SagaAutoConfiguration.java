package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.action.ActionContext;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.saga.DisabledSagas;
import io.assent.participant.internal.saga.LraClient;
import io.assent.participant.internal.saga.RequestSessions;
import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.internal.saga.StepCatalog;
import io.assent.participant.internal.saga.StepRunner;
import io.assent.participant.saga.Sagas;
import java.util.function.Supplier;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures {@link Sagas} and the saga annotations, and checks the application's use of them at startup. One nested
 * class provides the {@code Sagas} bean for each {@link SdkMode}.
 */
@AutoConfiguration(after = {InitiatorAutoConfiguration.class, ParticipantAutoConfiguration.class})
@Import(SagaAdviceConfiguration.class)
public final class SagaAutoConfiguration {

    /** Lists the application's saga methods. It inspects the other beans, so it is created only on first use. */
    @Bean
    @Lazy
    StepCatalog assentStepCatalog(ConfigurableListableBeanFactory beans) {
        return new StepCatalog(beans);
    }

    /** Fails the startup if the application uses a feature of sagas whose prerequisites are missing. */
    @Bean
    SmartInitializingSingleton assentSagaCheck(ApplicationContext context) {
        return () -> {
            StepCatalog catalog = context.getBean(StepCatalog.class);
            SdkMode mode = SdkMode.of(context.getEnvironment());
            if (mode == SdkMode.INACTIVE && catalog.anyAnnotatedClass().isPresent()) {
                throw InactiveAutoConfiguration.notConfigured(
                        catalog.anyAnnotatedClass().get() + " uses sagas");
            }
            if (mode == SdkMode.ACTIVE && catalog.hasSteps()) {
                SagaAdviceConfiguration.requireRunner(context.getBeanProvider(StepRunner.class));
                requireTenantContext(context);
            }
            if (mode == SdkMode.ACTIVE && catalog.hasIdempotencyKeys()) {
                startIdempotencyKeys(context);
            }
        };
    }

    /** Returns the store of the sagas' idempotency keys, after creating or validating its table. */
    private static SagaKeys startIdempotencyKeys(ApplicationContext context) {
        SagaKeys keys = context.getBeanProvider(SagaKeys.class).getIfAvailable(() -> {
            throw new StartupRefusedException(
                    "A saga has an idempotency key, but the application is not a participant, and so has no database for"
                            + " its keys.",
                    "Set assent.participant.id in a servlet web application with a database that all instances share.");
        });
        keys.start();
        return keys;
    }

    /**
     * Requires an {@link ActionContext} bean if Hibernate filters by tenant. A compensation runs on another thread.
     * Without its step's tenant, it would find none of the step's rows and still report success.
     */
    private static void requireTenantContext(ApplicationContext context) {
        if (context.getBeanNamesForType(ActionContext.class).length == 0
                && UnitAutoConfiguration.orm(context).get().filtersByTenant(context)) {
            throw new StartupRefusedException(
                    "An entity has @TenantId, but compensations would run without the tenant of their step.",
                    "Declare an ActionContext bean that captures and restores the tenant.");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.INACTIVE)
    static final class Inactive {

        /** Fails with an explanation if the application injects {@link Sagas} although the SDK is not configured. */
        @Bean
        @Lazy
        @SuppressWarnings("DoNotCallSuggester") // Only Spring calls it.
        @ConditionalOnMissingBean
        Sagas assentSagas() {
            throw InactiveAutoConfiguration.notConfigured("Sagas is injected");
        }
    }

    /** Leaves steps as ordinary methods, so that a test can call them. An attempt to run a saga throws. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.DISABLED)
    static final class Disabled {

        @Bean
        @ConditionalOnMissingBean
        Sagas assentSagas() {
            return new DisabledSagas();
        }

        @InfrastructureBean
        static Advisor assentSagaAdvisor(ObjectProvider<Sagas> sagas, ConfigurableListableBeanFactory beans) {
            return SagaAdviceConfiguration.assentSagaAdvisor(sagas, beans);
        }
    }

    /** Provides the real {@link Sagas}, a client of the coordinators' API for Long Running Actions (LRA). */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnSdkMode(SdkMode.ACTIVE)
    static final class Active {

        @Bean
        LraClient assentSagas(
                CoordinatorClient coordinators,
                InitiatorProperties properties,
                ServiceSecurity security,
                ObjectProvider<SagaObserver> observer,
                ConfigurableApplicationContext context) {
            TextRequests requests = InitiatorAutoConfiguration.restClient(coordinators, properties, security)
                    .textRequests(properties.initiator().timeout());
            Supplier<StepCatalog> catalog = SingletonSupplier.of(() -> context.getBean(StepCatalog.class));
            RequestSessions sessions = new RequestSessions(
                    UnitAutoConfiguration.orm(context), () -> catalog.get().hasSteps());
            return new LraClient(
                    requests,
                    observer.getIfAvailable(() -> SagaObserver.NONE),
                    sessions,
                    SingletonSupplier.of(() -> startIdempotencyKeys(context)));
        }
    }
}
