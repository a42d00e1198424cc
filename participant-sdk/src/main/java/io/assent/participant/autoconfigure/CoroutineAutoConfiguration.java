package io.assent.participant.autoconfigure;

import io.assent.participant.internal.transaction.CoroutinePropagation;
import io.assent.participant.internal.transaction.http.FinalCoroutineGuard;
import kotlinx.coroutines.ThreadContextElement;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.servlet.handler.MappedInterceptor;

/** Propagates a request's distributed transaction to the Kotlin coroutine that handles the request. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
@ConditionalOnClass(ThreadContextElement.class)
public final class CoroutineAutoConfiguration {

    @InfrastructureBean
    static Advisor assentCoroutineAdvisor() {
        CoroutinePropagation propagation = new CoroutinePropagation();
        return new DefaultPointcutAdvisor(propagation, propagation);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MappedInterceptor.class)
    static final class Controllers {

        @Bean
        MappedInterceptor assentFinalCoroutineGuard() {
            return new MappedInterceptor(null, new FinalCoroutineGuard());
        }
    }
}
