package io.assent.participant.autoconfigure;

import io.assent.participant.Branch;
import io.assent.participant.internal.branch.ApartInterceptor;
import io.assent.participant.internal.branch.BranchInterceptor;
import io.assent.participant.internal.branch.BranchListener;
import io.assent.participant.internal.branch.BranchWork;
import io.assent.participant.internal.branch.DataSourceWatch;
import io.assent.participant.internal.branch.UnitsOfWork;
import java.util.Optional;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.function.SingletonSupplier;

/**
 * Watches Spring's transactions in every service that knows Assent, with a participant id or without: work that would
 * stay outside of the distributed transaction is refused.
 */
@AutoConfiguration
public final class UnitAutoConfiguration {

    /** Outside {@code @Transactional}, inside {@code @DistributedTransactional}. */
    private static final int ADVICE_ORDER = Ordered.LOWEST_PRECEDENCE - 10;

    /** What only a participant has is looked for when it is first needed: these beans are made before all others. */
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static UnitsOfWork assentUnits(ObjectProvider<BranchWork> branchWork) {
        return new UnitsOfWork(SingletonSupplier.of(() -> Optional.ofNullable(branchWork.getIfAvailable())));
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static BeanPostProcessor assentBranchListeners(UnitsOfWork units) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof PlatformTransactionManager manager
                        && bean instanceof ConfigurableTransactionManager listened) {
                    listened.addListener(new BranchListener(name, manager, units));
                }
                return bean;
            }
        };
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor assentBranchAdvisor(UnitsOfWork units, BeanFactory beans) {
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                new ComposablePointcut(new AnnotationMatchingPointcut(Branch.class, true))
                        .union(new AnnotationMatchingPointcut(null, Branch.class, true)),
                new BranchInterceptor(units, beans));
        advisor.setOrder(ADVICE_ORDER);
        return advisor;
    }

    /** Before {@code @Transactional}, which would only be asked when it is too late. */
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor assentApartAdvisor(UnitsOfWork units, ObjectProvider<TransactionAttributeSource> attributes) {
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                new ApartInterceptor.Where(SingletonSupplier.of(() -> Optional.ofNullable(attributes.getIfUnique()))),
                new ApartInterceptor(units));
        advisor.setOrder(ADVICE_ORDER + 1);
        return advisor;
    }

    /** Data sources are watched too: what needs no Spring transaction would stay outside of the distributed one. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DelegatingDataSource.class)
    static final class DataSources {

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static BeanPostProcessor assentDataSources(UnitsOfWork units) {
            return new DataSourceWatch(units);
        }
    }
}
