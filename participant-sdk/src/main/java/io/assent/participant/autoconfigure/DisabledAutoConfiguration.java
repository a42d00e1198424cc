package io.assent.participant.autoconfigure;

import io.assent.participant.CommitPause;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.advice.TransactionalPositionAdvisor;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.transaction.http.DisabledFilter;
import io.assent.participant.internal.xa.spring.BranchInterceptor;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.function.SingletonSupplier;

/**
 * Applies if {@code assent.enabled} is false. It runs {@code @DistributedTransactional} and {@code @Branch} methods,
 * and the work passed to {@link DistributedTransactions}, as local transactions.
 */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.DISABLED)
@Import(DistributedAdviceConfiguration.class)
public final class DisabledAutoConfiguration {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    private static final Logger LOG = LoggerFactory.getLogger(DisabledAutoConfiguration.class);

    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    DistributedTransactions assentDistributedTransactions(ApplicationContext context) {
        LOG.warn("Assent is disabled by assent.enabled=false. @DistributedTransactional and @Branch run as local"
                + " transactions, and calls to other services commit independently. Use this only in tests.");
        return DistributedTransactions.localOnly(
                SingletonSupplier.of(new SpringTransactions(context)::defaultManager), DEFAULT_TIMEOUT);
    }

    @Bean
    @ConditionalOnMissingBean
    CommitPause assentCommitPause() {
        return new CommitPause() {
            @Override
            public <T extends @Nullable Object> T during(Set<String> participants, Duration limit, Supplier<T> reads) {
                return reads.get();
            }
        };
    }

    @InfrastructureBean
    static Advisor assentBranchAdvisor(ConfigurableBeanFactory beans, ApplicationContext context) {
        return new TransactionalPositionAdvisor(
                AnnotationPointcuts.BRANCH, BranchInterceptor.local(new SpringTransactions(context)), beans);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static final class Requests {

        @Bean
        FilterRegistrationBean<DisabledFilter> assentTransactionFilter() {
            FilterRegistrationBean<DisabledFilter> registration = new FilterRegistrationBean<>(new DisabledFilter());
            registration.setOrder(FilterOrder.TRANSACTION);
            return registration;
        }
    }
}
