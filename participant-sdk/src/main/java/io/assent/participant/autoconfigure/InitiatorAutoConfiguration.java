package io.assent.participant.autoconfigure;

import io.assent.participant.CommitPause;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.http.coordinator.LocalParticipants;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.transaction.TransactionReceiver;
import io.assent.participant.internal.transaction.http.TransactionFilter;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures what every service with coordinators needs: the client for them, the beans that begin and commit
 * distributed transactions, and the propagation of transactions through its requests.
 */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
@Import({CoordinatorConfiguration.class, DistributedAdviceConfiguration.class, PropagationConfiguration.class})
public final class InitiatorAutoConfiguration {

    /** An application that shows its exceptions' messages to any caller may also show them to the coordinators. */
    @Bean
    FailureText.Policy assentFailureTextPolicy(Environment environment) {
        return new FailureText.Policy(
                "always".equalsIgnoreCase(environment.getProperty("spring.web.error.include-message")));
    }

    @Bean
    @ConditionalOnMissingBean
    DistributedTransactions assentDistributedTransactions(
            CoordinatorClient coordinators,
            ObjectProvider<LocalBranches> local,
            InitiatorProperties properties,
            Environment environment,
            ObjectProvider<Tracing> tracing) {
        return new DistributedTransactions(
                coordinators,
                local.getIfAvailable(() -> LocalBranches.NONE),
                properties.initiator().timeout(),
                environment.getProperty("spring.application.name"),
                tracing.getIfAvailable(() -> Tracing.OFF).observations());
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    CommitPause assentCommitPause(CoordinatorClient client, InitiatorProperties properties, ServiceSecurity security) {
        return restClient(client, properties, security).commitPause();
    }

    /**
     * Returns the given client if it is the SDK's, and otherwise creates one. An application may replace the
     * {@link CoordinatorClient} bean, but that interface lacks the requests for sagas and commit pauses.
     */
    static RestCoordinatorClient restClient(
            CoordinatorClient client, InitiatorProperties properties, ServiceSecurity security) {
        return client instanceof RestCoordinatorClient rest
                ? rest
                : CoordinatorConfiguration.assentCoordinatorClient(properties, security, new LocalParticipants());
    }

    @Bean
    TransactionReceiver assentTransactionReceiver(
            CoordinatorClient coordinators,
            ObjectProvider<LocalBranches> local,
            InitiatorProperties properties,
            ObjectProvider<ParticipantProperties> participant) {
        ParticipantProperties settings = participant.getIfAvailable();
        return new TransactionReceiver(
                coordinators,
                properties.initiator().timeout(),
                SingletonSupplier.of(() -> local.getIfAvailable(() -> LocalBranches.NONE)),
                settings == null ? null : settings.fallbackUrl());
    }

    /**
     * Binds the transaction in the headers of an incoming request to its thread. The filter is registered under its
     * bean name, so that it cannot collide with a {@code transactionFilter} of the application.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static final class Propagation {

        @Bean
        FilterRegistrationBean<TransactionFilter> assentTransactionFilter(TransactionReceiver receiver) {
            FilterRegistrationBean<TransactionFilter> registration =
                    new FilterRegistrationBean<>(new TransactionFilter(receiver));
            registration.setOrder(FilterOrder.TRANSACTION);
            return registration;
        }
    }
}
