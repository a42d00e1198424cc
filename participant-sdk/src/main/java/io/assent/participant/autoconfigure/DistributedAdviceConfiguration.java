package io.assent.participant.autoconfigure;

import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.advice.TransactionalPositionAdvisor;
import io.assent.participant.internal.initiator.DistributedTransactionInterceptor;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.xa.spring.BranchInterceptor;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;

/** Registers the advisor for {@code @DistributedTransactional} and orders all of the SDK's advisors. */
@Configuration(proxyBeanMethods = false)
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
final class DistributedAdviceConfiguration {

    @InfrastructureBean
    static BeanFactoryPostProcessor assentAdvisorPositions() {
        return TransactionalPositionAdvisor::placeDefinitions;
    }

    /** The provider keeps this early bean from initializing the client and the data sources. */
    @InfrastructureBean
    static Advisor assentDistributedTransactionAdvisor(
            ObjectProvider<DistributedTransactions> transactions,
            ConfigurableBeanFactory beans,
            ApplicationContext context) {
        return new TransactionalPositionAdvisor(
                AnnotationPointcuts.DISTRIBUTED,
                new DistributedTransactionInterceptor(
                        transactions::getObject, beans::resolveEmbeddedValue, new SpringTransactions(context)),
                beans);
    }

    @Bean
    @ConditionalOnMissingBean
    DistributedTransactionTemplate assentDistributedTransactionTemplate(DistributedTransactions transactions) {
        return transactions.template();
    }

    @InfrastructureBean
    static Advisor assentBranchRollbackAdvisor() {
        return new DefaultPointcutAdvisor(
                AnnotationPointcuts.BRANCH, (MethodInterceptor) BranchInterceptor::passOnRollbackOnly);
    }
}
