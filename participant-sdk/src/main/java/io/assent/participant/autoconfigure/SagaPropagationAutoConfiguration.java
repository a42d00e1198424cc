package io.assent.participant.autoconfigure;

import feign.RequestInterceptor;
import io.assent.participant.internal.saga.StepCatalog;
import io.assent.participant.internal.saga.async.FallbackPropagation;
import io.assent.participant.internal.saga.async.ResilientMethods;
import io.assent.participant.internal.saga.async.SagaCircuitBreaker;
import io.assent.participant.internal.saga.http.HandlerFailureObserver;
import io.assent.participant.internal.saga.http.HandlerWatch;
import io.assent.participant.internal.saga.http.ReadFailureObserver;
import io.assent.participant.internal.saga.http.SagaCallCapability;
import io.assent.participant.internal.saga.http.SagaExchangeFilter;
import io.assent.participant.internal.saga.http.SagaFilter;
import io.assent.participant.internal.saga.http.SagaHeaderInterceptor;
import io.assent.participant.internal.saga.http.SagaHeaderOwnership;
import io.assent.participant.saga.SagaContext;
import io.github.resilience4j.spring6.fallback.FallbackDecorators;
import io.micrometer.observation.ObservationRegistry;
import jakarta.servlet.DispatcherType;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.boot.restclient.RestTemplateCustomizer;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.handler.MappedInterceptor;

/** Propagates sagas from incoming requests to other threads, and to the HTTP clients of Spring Boot and Spring Cloud. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class SagaPropagationAutoConfiguration {

    @Bean
    SagaHeaderOwnership assentSagaHeaderOwnership(
            ObjectProvider<StepCatalog> catalog, ConfigurableListableBeanFactory beans) {
        return () -> catalog.getObject().anyUser().isPresent() || beans.getDependentBeans("assentSagas").length > 0;
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ResilientMethods assentSagaResilientMethods() {
        return new ResilientMethods();
    }

    @Configuration(proxyBeanMethods = false)
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @ConditionalOnClass(CircuitBreakerFactory.class)
    static final class CircuitBreakers {

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor assentSagaCircuitBreakerAdvisor() {
            return SagaCircuitBreaker.advisor();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @ConditionalOnClass(FallbackDecorators.class)
    static final class Fallbacks {

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor assentSagaFallbackAdvisor() {
            return FallbackPropagation.advisor();
        }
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

        /** Not injectable, for the same reason. */
        @Bean(autowireCandidate = false)
        MappedInterceptor assentSagaHandlerWatch(ConfigurableListableBeanFactory beans) {
            return new MappedInterceptor(null, new HandlerWatch(beans));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RestClientCustomizer.class)
    static final class RestClients {

        /** Spring Boot adds this to the application's registry, if there is one. */
        @Bean
        ReadFailureObserver assentSagaReadFailures() {
            return new ReadFailureObserver();
        }

        /** The first customizer, so that the application's registry replaces this one. */
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        RestClientCustomizer assentSagaRestClientObservations(ReadFailureObserver observer) {
            return builder -> builder.observationRegistry(observer.asRegistry());
        }

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        RestTemplateCustomizer assentSagaRestTemplateObservations(ReadFailureObserver observer) {
            return template -> {
                if (template.getObservationRegistry() == ObservationRegistry.NOOP) {
                    template.setObservationRegistry(observer.asRegistry());
                }
            };
        }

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
