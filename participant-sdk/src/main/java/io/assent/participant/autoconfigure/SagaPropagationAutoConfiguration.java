package io.assent.participant.autoconfigure;

import feign.RequestInterceptor;
import io.assent.participant.internal.saga.StepCatalog;
import io.assent.participant.internal.saga.http.HandlerFailureObserver;
import io.assent.participant.internal.saga.http.SagaCallCapability;
import io.assent.participant.internal.saga.http.SagaExchangeFilter;
import io.assent.participant.internal.saga.http.SagaFilter;
import io.assent.participant.internal.saga.http.SagaHeaderInterceptor;
import io.assent.participant.internal.saga.http.SagaHeaderOwnership;
import io.assent.participant.saga.SagaContext;
import jakarta.servlet.DispatcherType;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.boot.restclient.RestTemplateCustomizer;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.annotation.Order;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.servlet.HandlerExceptionResolver;

/** Propagates sagas from incoming requests to the HTTP clients that Spring Boot and Spring Cloud configure. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class SagaPropagationAutoConfiguration {

    @Bean
    SagaHeaderOwnership assentSagaHeaderOwnership(
            ObjectProvider<StepCatalog> catalog, ConfigurableListableBeanFactory beans) {
        return () -> catalog.getObject().anyUser().isPresent() || beans.getDependentBeans("assentSagas").length > 0;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static final class Requests {

        @Bean
        FilterRegistrationBean<SagaFilter> assentSagaFilter(SagaHeaderOwnership ownership) {
            FilterRegistrationBean<SagaFilter> registration = new FilterRegistrationBean<>(new SagaFilter(ownership));
            registration.setName("assentSagaFilter");
            registration.setOrder(InitiatorAutoConfiguration.FILTER_ORDER - 1);
            registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.ASYNC);
            return registration;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(HandlerExceptionResolver.class)
    static final class Controllers {

        /** Not injectable, because applications inject Spring MVC's own resolver by its type. */
        @Bean(autowireCandidate = false)
        HandlerFailureObserver assentSagaHandlerFailures() {
            return new HandlerFailureObserver();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RestClientCustomizer.class)
    static final class RestClients {

        @Bean
        @Order(SagaHeaderInterceptor.ORDER)
        RestClientCustomizer assentSagaRestClients(SagaHeaderOwnership ownership) {
            return builder -> builder.requestInterceptor(new SagaHeaderInterceptor(ownership));
        }

        @Bean
        @Order(SagaHeaderInterceptor.ORDER)
        RestTemplateCustomizer assentSagaRestTemplates(SagaHeaderOwnership ownership) {
            return template -> template.getInterceptors().add(new SagaHeaderInterceptor(ownership));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({WebClient.class, WebClientCustomizer.class})
    static final class WebClients {

        @Bean
        @Lazy(false)
        SagaExchangeFilter assentSagaWebClientFilter(SagaHeaderOwnership ownership) {
            return new SagaExchangeFilter(ownership);
        }

        @Bean
        @Order(SagaHeaderInterceptor.ORDER)
        WebClientCustomizer assentSagaWebClients(SagaExchangeFilter filter) {
            return builder -> builder.filter(filter);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RequestInterceptor.class)
    static final class FeignClients {

        @Bean
        SagaCallCapability assentSagaFeignCapability() {
            return new SagaCallCapability();
        }

        @Bean
        RequestInterceptor assentSagaFeignInterceptor(SagaHeaderOwnership ownership) {
            return request -> {
                SagaContext saga = SagaContext.current();
                if (saga != null && ownership.setsHeader(request.headers().containsKey(SagaContext.HEADER))) {
                    request.removeHeader(SagaContext.HEADER).header(SagaContext.HEADER, saga.url());
                }
            };
        }
    }
}
