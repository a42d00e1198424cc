package io.assent.participant.autoconfigure;

import feign.Capability;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.StubbedServices;
import io.assent.participant.internal.propagation.http.BoundaryFilter;
import io.assent.participant.internal.propagation.http.FeignPropagation;
import io.assent.participant.internal.propagation.http.HttpPropagator;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.participant.internal.propagation.http.ReadFailureObserver;
import io.assent.participant.internal.propagation.http.RejectedWorkFilter;
import io.assent.participant.internal.propagation.http.RestClientBeans;
import io.assent.participant.internal.propagation.http.StreamingRequests;
import io.assent.participant.internal.propagation.http.WebClientBeans;
import io.assent.participant.internal.propagation.http.WebClientPropagation;
import io.assent.participant.internal.propagation.redirect.ClientBuilders;
import io.assent.participant.internal.propagation.redirect.RedirectPolicy;
import io.assent.participant.internal.propagation.thread.FallbackPropagation;
import io.assent.participant.internal.propagation.thread.PropagatingCircuitBreaker;
import io.assent.participant.internal.propagation.thread.ResilientMethods;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.internal.saga.StepCatalog;
import io.micrometer.observation.ObservationRegistry;
import jakarta.servlet.DispatcherType;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.boot.restclient.RestTemplateCustomizer;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.reactive.function.client.WebClient;

/**
 * Carries transactions and sagas through circuit breakers and the HTTP clients of Spring Boot and Spring Cloud. The
 * {@link Propagator} decides on the headers of each outgoing call, and one nested class connects it to each kind of
 * client.
 */
@EnableConfigurationProperties(PropagationProperties.class)
@Configuration(proxyBeanMethods = false)
final class PropagationConfiguration {

    /**
     * The SDK controls the saga header only if the application uses its sagas. Otherwise the header may belong to
     * another saga coordinator, and is passed on unchanged.
     */
    @Bean
    SagaHeaderOwnership assentSagaHeaderOwnership(
            ObjectProvider<StepCatalog> catalog, ConfigurableListableBeanFactory beans) {
        return () -> hasSagaAnnotation(catalog.getObject()) || injectsSagas(beans);
    }

    private static boolean hasSagaAnnotation(StepCatalog catalog) {
        return catalog.anyAnnotatedClass().isPresent();
    }

    /** Returns whether any bean depends on the {@code Sagas} bean of {@link SagaAutoConfiguration}. */
    private static boolean injectsSagas(ConfigurableListableBeanFactory beans) {
        return beans.getDependentBeans("assentSagas").length > 0;
    }

    @Bean
    Propagator assentPropagator(
            CoordinatorClient coordinators,
            PropagationProperties properties,
            SagaHeaderOwnership ownership,
            ObjectProvider<StubbedServices> stubs) {
        return new Propagator(
                coordinators.coordinators(),
                () -> acceptsEarlyVotes(coordinators),
                properties.toPredicate(),
                stubs.getIfAvailable() == null ? properties.toExactPredicate() : _ -> false,
                ownership);
    }

    @Bean
    HttpPropagator assentHttpPropagator(Propagator propagator, PropagationProperties properties) {
        return new HttpPropagator(propagator, properties.allowUncheckedRedirects());
    }

    /**
     * Returns whether the coordinators accept the votes that branches give in their responses. Only the SDK's own
     * client learns that setting from the cluster, so the result is true for any other client.
     */
    private static boolean acceptsEarlyVotes(CoordinatorClient coordinators) {
        return !(coordinators instanceof RestCoordinatorClient rest) || rest.acceptsVotes();
    }

    @Bean
    @ConditionalOnMissingBean
    PropagationInterceptor assentPropagationInterceptor(HttpPropagator propagator) {
        return new PropagationInterceptor(propagator);
    }

    /** Observes the methods that Resilience4j or {@code @Async} may move to another thread. */
    @InfrastructureBean
    static ResilientMethods assentResilientMethods() {
        return new ResilientMethods();
    }

    @InfrastructureBean
    @ConditionalOnClass(name = "org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory")
    static Advisor assentCircuitBreakerAdvisor() {
        return PropagatingCircuitBreaker.advisor();
    }

    @InfrastructureBean
    @ConditionalOnClass(name = "io.github.resilience4j.spring6.fallback.FallbackDecorators")
    static Advisor assentFallbackAdvisor() {
        return FallbackPropagation.advisor();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static final class Requests {

        /** Removes the SDK's response headers if the request carries no transaction or saga. */
        @Bean
        FilterRegistrationBean<BoundaryFilter> assentBoundaryFilter() {
            FilterRegistrationBean<BoundaryFilter> registration = new FilterRegistrationBean<>(new BoundaryFilter());
            registration.setOrder(FilterOrder.BOUNDARY);
            return registration;
        }

        /** Runs outermost, so that no filter or error page can report success after the SDK has rejected work. */
        @Bean
        FilterRegistrationBean<RejectedWorkFilter> assentRejectedWorkFilter() {
            FilterRegistrationBean<RejectedWorkFilter> registration =
                    new FilterRegistrationBean<>(new RejectedWorkFilter());
            registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
            registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR);
            return registration;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ClientHttpRequestFactoryBuilder.class)
    static final class Redirects {

        @InfrastructureBean
        static ClientBuilders assentClientBuilders(ObjectProvider<Propagator> propagator) {
            return new ClientBuilders(new RedirectPolicy(
                    uri -> propagator.getObject().mayReceiveContext(uri), /* allowsUnchecked= */ false));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RestClientCustomizer.class)
    static final class RestClients {

        @Bean
        @Order(Ordered.LOWEST_PRECEDENCE)
        RestClientCustomizer assentPropagatingRestClients(PropagationInterceptor interceptor) {
            return builder -> builder.requestInterceptor(interceptor);
        }

        @Bean
        @Order(Ordered.LOWEST_PRECEDENCE)
        @SuppressWarnings("removal") // Applications still use RestTemplate.
        RestTemplateCustomizer assentPropagatingRestTemplates(PropagationInterceptor interceptor) {
            return interceptor::addTo;
        }

        /** Keeps the interceptor from buffering the bodies of requests outside transactions and sagas. */
        @InfrastructureBean
        static StreamingRequests assentStreamingRequests() {
            return new StreamingRequests();
        }

        /**
         * Warns about the calls of client beans that were built without Spring Boot's customizers, and adapts those
         * that have a load balancer.
         */
        @InfrastructureBean
        static RestClientBeans assentRestClientBeans(ObjectProvider<Propagator> propagator) {
            return new RestClientBeans(SingletonSupplier.of(propagator::getObject));
        }

        /**
         * Detects a failure to read a successful response. That exception occurs outside the client's interceptors, so
         * only its Micrometer observation sees it. Spring Boot adds this bean to the application's observation
         * registry. The next two beans attach it to clients that get no registry.
         */
        @Bean
        ReadFailureObserver assentReadFailures() {
            return new ReadFailureObserver();
        }

        /** Runs first, so that the application's registry, if there is one, replaces the observer's. */
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        RestClientCustomizer assentRestClientObservations(ReadFailureObserver observer) {
            return builder -> builder.observationRegistry(observer.asRegistry());
        }

        /** Gives a template the observer's registry, unless it already has one. */
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        @SuppressWarnings({"ReferenceEquality", "removal"}) // Applications still use RestTemplate.
        RestTemplateCustomizer assentRestTemplateObservations(ReadFailureObserver observer) {
            return template -> {
                if (template.getObservationRegistry() == ObservationRegistry.NOOP) {
                    template.setObservationRegistry(observer.asRegistry());
                }
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(WebClient.class)
    static final class WebClients {

        @InfrastructureBean
        static WebClientBeans assentWebClientBeans(ObjectProvider<Propagator> propagator) {
            return new WebClientBeans(SingletonSupplier.of(propagator::getObject));
        }

        /** Never lazy, because creating the filter installs the Reactor hook that captures a subscriber's context. */
        @Bean
        @Lazy(false)
        WebClientPropagation assentWebClientFilter(HttpPropagator propagator) {
            return new WebClientPropagation(propagator);
        }

        @Configuration(proxyBeanMethods = false)
        @ConditionalOnClass({WebClient.class, WebClientCustomizer.class})
        static final class Builders {

            @Bean
            @Order(Ordered.LOWEST_PRECEDENCE)
            WebClientCustomizer assentPropagatingWebClients(WebClientPropagation filter) {
                return builder -> builder.filter(filter);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Capability.class)
    static final class FeignClients {

        @Bean
        FeignPropagation assentFeignCapability(HttpPropagator propagator) {
            return new FeignPropagation(propagator);
        }
    }
}
