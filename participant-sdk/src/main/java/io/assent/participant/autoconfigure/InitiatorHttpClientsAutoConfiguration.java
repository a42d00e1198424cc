package io.assent.participant.autoconfigure;

import io.assent.participant.internal.propagation.http.RetriesOutsideTransactions;
import org.apache.hc.client5.http.impl.DefaultHttpRequestRetryStrategy;
import org.apache.hc.client5.http.impl.classic.HttpClientBuilder;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.http.client.HttpComponentsClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.autoconfigure.ClientHttpRequestFactoryBuilderCustomizer;
import org.springframework.boot.http.client.autoconfigure.reactive.ClientHttpConnectorBuilderCustomizer;
import org.springframework.boot.http.client.reactive.HttpComponentsClientHttpConnectorBuilder;
import org.springframework.cloud.openfeign.clientconfig.HttpClient5FeignConfiguration.HttpClientBuilderCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Keeps Apache HttpClient from retrying a call that may write in a distributed transaction. A retry that repeats the
 * call's work would abort the transaction. Without the retry, the application sees the failure and can handle it.
 *
 * <p>The application's customizers run later and can override this configuration.
 */
@AutoConfiguration
@ConditionalOnClass(ClientHttpRequestFactoryBuilderCustomizer.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class InitiatorHttpClientsAutoConfiguration {

    private static final String WEB_CLIENT = "org.springframework.web.reactive.function.client.WebClient";

    /**
     * Apache HttpClient 5, which Spring Boot prefers if present. By default, it retries after 429, 503 and I/O errors.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HttpClientBuilder.class, HttpComponentsClientHttpRequestFactoryBuilder.class})
    static final class HttpComponents {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpRequestFactoryBuilderCustomizer<HttpComponentsClientHttpRequestFactoryBuilder>
                assentCallsOnceByApache() {
            return builder -> builder.withHttpClientCustomizer(HttpComponents::sendOnce);
        }

        static void sendOnce(HttpClientBuilder http) {
            http.setRetryStrategy(new RetriesOutsideTransactions(DefaultHttpRequestRetryStrategy.INSTANCE));
        }
    }

    /** Apache HttpClient 5 behind a {@code WebClient}. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(
            value = HttpClientBuilder.class,
            name = {"org.apache.hc.core5.reactive.ReactiveResponseConsumer", WEB_CLIENT})
    static final class ReactiveHttpComponents {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpConnectorBuilderCustomizer<HttpComponentsClientHttpConnectorBuilder>
                assentReactiveCallsOnceByApache() {
            return builder -> builder.withHttpClientCustomizer(http ->
                    http.setRetryStrategy(new RetriesOutsideTransactions(DefaultHttpRequestRetryStrategy.INSTANCE)));
        }
    }

    /** Apache HttpClient 5 behind Spring Cloud OpenFeign. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HttpClientBuilder.class, HttpClientBuilderCustomizer.class})
    static final class FeignHttpComponents {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        HttpClientBuilderCustomizer assentFeignCallsOnceByApache() {
            return HttpComponents::sendOnce;
        }
    }
}
