package io.assent.participant.autoconfigure;

import feign.Capability;
import io.assent.participant.internal.http.propagation.FeignPropagation;
import io.assent.participant.internal.http.propagation.PropagationInterceptor;
import io.assent.participant.internal.http.propagation.Propagator;
import io.assent.participant.internal.http.propagation.WebClientPropagation;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.boot.restclient.RestTemplateCustomizer;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.reactive.function.client.WebClient;

/** Makes the HTTP clients that Spring Boot and Spring Cloud configure propagate the current transaction. */
@Configuration(proxyBeanMethods = false)
final class PropagationConfiguration {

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
        RestTemplateCustomizer assentPropagatingRestTemplates(PropagationInterceptor interceptor) {
            return template -> template.getInterceptors().add(interceptor);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(WebClient.class)
    static final class WebClients {

        @Bean
        @Lazy(false)
        WebClientPropagation assentWebClientFilter(Propagator propagator) {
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
        FeignPropagation assentFeignCapability(Propagator propagator) {
            return new FeignPropagation(propagator);
        }
    }
}
