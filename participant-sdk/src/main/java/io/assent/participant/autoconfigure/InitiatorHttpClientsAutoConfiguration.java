package io.assent.participant.autoconfigure;

import io.assent.participant.internal.http.propagation.RetriesOutsideTransactions;
import io.assent.protocol.api.Headers;
import java.util.function.BiPredicate;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.DefaultHttpRequestRetryStrategy;
import org.apache.hc.client5.http.impl.classic.HttpClientBuilder;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.HttpRequest;
import org.eclipse.jetty.client.HttpClient;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.http.client.HttpComponentsClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JettyClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.ReactorClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.autoconfigure.ClientHttpRequestFactoryBuilderCustomizer;
import org.springframework.boot.http.client.autoconfigure.reactive.ClientHttpConnectorBuilderCustomizer;
import org.springframework.boot.http.client.reactive.HttpComponentsClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JettyClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.ReactorClientHttpConnectorBuilder;
import org.springframework.cloud.openfeign.clientconfig.HttpClient5FeignConfiguration.HttpClientBuilderCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import reactor.netty.http.client.HttpClientConfig;
import reactor.netty.http.client.HttpClientRequest;
import reactor.netty.http.client.HttpClientResponse;

/**
 * Disables automatic retries and redirects for transactional calls in the HTTP clients that Spring Boot builds.
 *
 * <p>A retry or a redirect would cause work whose response the initiator never sees. Calls outside a transaction are
 * not affected. Neither is the JDK's client, which cannot distinguish between the two kinds. The application's
 * customizers run later and can override this configuration.
 */
@AutoConfiguration
@ConditionalOnClass(ClientHttpRequestFactoryBuilderCustomizer.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class InitiatorHttpClientsAutoConfiguration {

    private static final String WEB_CLIENT = "org.springframework.web.reactive.function.client.WebClient";

    /** Apache HttpClient 5, which Spring Boot prefers if present. It retries after 429, 503 and failures. */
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
            http.setRetryStrategy(new RetriesOutsideTransactions(DefaultHttpRequestRetryStrategy.INSTANCE))
                    .addExecInterceptorFirst("assent-redirects", (request, scope, chain) -> {
                        disableRedirects(request, scope.clientContext);
                        return chain.proceed(request, scope);
                    });
        }

        static void disableRedirects(HttpRequest request, HttpClientContext context) {
            if (request.containsHeader(Headers.TRANSACTION)) {
                context.setRequestConfig(RequestConfig.copy(context.getRequestConfigOrDefault())
                        .setRedirectsEnabled(false)
                        .build());
            }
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
            return builder -> builder.withHttpClientCustomizer(http -> http.setRetryStrategy(
                            new RetriesOutsideTransactions(DefaultHttpRequestRetryStrategy.INSTANCE))
                    .addExecInterceptorFirst("assent-redirects", (request, entity, scope, chain, callback) -> {
                        HttpComponents.disableRedirects(request, scope.clientContext);
                        chain.proceed(request, entity, scope, callback);
                    }));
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

    /** Jetty's client, which follows redirects. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HttpClient.class, JettyClientHttpRequestFactoryBuilder.class})
    static final class Jetty {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpRequestFactoryBuilderCustomizer<JettyClientHttpRequestFactoryBuilder> assentCallsOnceByJetty() {
            return builder -> builder.withHttpClientCustomizer(Jetty::withoutRedirects);
        }

        static void withoutRedirects(HttpClient http) {
            http.getRequestListeners().addQueuedListener(request -> {
                if (request.getHeaders().contains(Headers.TRANSACTION)) {
                    request.followRedirects(false);
                }
            });
        }
    }

    /** Jetty's client behind a {@code WebClient}. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(value = HttpClient.class, name = WEB_CLIENT)
    static final class ReactiveJetty {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpConnectorBuilderCustomizer<JettyClientHttpConnectorBuilder> assentReactiveCallsOnceByJetty() {
            return builder -> builder.withHttpClientCustomizer(Jetty::withoutRedirects);
        }
    }

    /** Reactor Netty's client behind a {@code WebClient}. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(value = reactor.netty.http.client.HttpClient.class, name = WEB_CLIENT)
    static final class ReactiveReactor {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpConnectorBuilderCustomizer<ReactorClientHttpConnectorBuilder> assentReactiveCallsOnceByReactor() {
            return builder -> builder.withHttpClientCustomizer(Reactor::withoutRedirects);
        }
    }

    /** Reactor Netty's client, which follows redirects. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({reactor.netty.http.client.HttpClient.class, ReactorClientHttpRequestFactoryBuilder.class})
    static final class Reactor {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        ClientHttpRequestFactoryBuilderCustomizer<ReactorClientHttpRequestFactoryBuilder> assentCallsOnceByReactor() {
            return builder -> builder.withHttpClientCustomizer(Reactor::withoutRedirects);
        }

        private static reactor.netty.http.client.HttpClient withoutRedirects(
                reactor.netty.http.client.HttpClient http) {
            HttpClientConfig config = http.configuration();
            BiPredicate<HttpClientRequest, HttpClientResponse> redirectPredicate = config.followRedirectPredicate();
            if (redirectPredicate == null) {
                return http;
            }
            BiPredicate<HttpClientRequest, HttpClientResponse> outsideTransactions =
                    (request, response) -> !request.requestHeaders().contains(Headers.TRANSACTION)
                            && redirectPredicate.test(request, response);
            return config.redirectRequestBiConsumer() != null
                    ? http.followRedirect(outsideTransactions, config.redirectRequestBiConsumer())
                    : http.followRedirect(outsideTransactions, config.redirectRequestConsumer());
        }
    }
}
