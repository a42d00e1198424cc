package io.assent.participant.autoconfigure;

import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.internal.saga.http.SagaFilter;
import io.assent.participant.internal.saga.http.SagaRequiredAdvice;
import jakarta.servlet.DispatcherType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.servlet.HandlerExceptionResolver;

/** Binds the saga of an incoming request to its threads, and reports the request's effects in its response. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
public final class SagaPropagationAutoConfiguration {

    @Bean
    FilterRegistrationBean<SagaFilter> assentSagaFilter(SagaHeaderOwnership ownership) {
        FilterRegistrationBean<SagaFilter> registration = new FilterRegistrationBean<>(new SagaFilter(ownership));
        registration.setOrder(FilterOrder.SAGA);
        registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.ASYNC);
        return registration;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HandlerExceptionResolver.class)
    static final class Controllers {

        @Bean
        SagaRequiredAdvice assentSagaRequiredAdvice() {
            return new SagaRequiredAdvice();
        }
    }
}
