package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.ClassUtils;

/**
 * Applies when {@code assent.coordinators} is not set. Rejects any use of the SDK's annotations or template, and
 * otherwise leaves the application unchanged.
 */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.INACTIVE)
public final class InactiveAutoConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(InactiveAutoConfiguration.class);

    @InfrastructureBean
    static AnnotationCheck assentAnnotationCheck(ListableBeanFactory beans) {
        LOG.info("Assent is inactive, because assent.coordinators is not set");
        return new AnnotationCheck(beans);
    }

    /** Explains the failure to an application that injects the template. */
    @Bean
    @Lazy
    @SuppressWarnings("DoNotCallSuggester") // Only Spring calls it.
    @ConditionalOnMissingBean
    DistributedTransactionTemplate assentDistributedTransactionTemplate() {
        throw notConfigured("DistributedTransactionTemplate is injected");
    }

    static StartupRefusedException notConfigured(String use) {
        return new StartupRefusedException(
                "assent.coordinators is not set, but " + use + ".",
                "Set assent.coordinators to the base URLs of the coordinators, for example http://127.0.0.1:8080. In"
                        + " a test, set assent.enabled=false to use local transactions instead.");
    }

    /** Rejects beans whose annotations would otherwise be ignored. */
    record AnnotationCheck(ListableBeanFactory beans) implements BeanPostProcessor, SmartInitializingSingleton {

        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            check(bean.getClass());
            return bean;
        }

        /** Covers beans that are initialized lazily. */
        @Override
        public void afterSingletonsInstantiated() {
            for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
                Class<?> type = beans.getType(name, false);
                if (type != null) {
                    check(type);
                }
            }
        }

        private void check(Class<?> beanClass) {
            Class<?> type = ClassUtils.getUserClass(beanClass);
            if (AopUtils.canApply(AnnotationPointcuts.DISTRIBUTED, type)) {
                throw notConfigured(type.getName() + " uses @DistributedTransactional");
            }
            if (AopUtils.canApply(AnnotationPointcuts.BRANCH, type)) {
                throw notConfigured(type.getName() + " uses @Branch");
            }
        }
    }
}
