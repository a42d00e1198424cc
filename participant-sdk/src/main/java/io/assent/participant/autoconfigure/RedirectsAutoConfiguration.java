package io.assent.participant.autoconfigure;

import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.redirect.ApacheRedirects;
import io.assent.participant.internal.propagation.redirect.JdkRedirects;
import io.assent.participant.internal.propagation.redirect.JettyRedirects;
import io.assent.participant.internal.propagation.redirect.ReactorRedirects;
import io.assent.participant.internal.propagation.redirect.RedirectPolicy;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.http.client.HttpComponentsClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JdkClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JettyClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.ReactorClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.autoconfigure.ClientHttpRequestFactoryBuilderCustomizer;
import org.springframework.boot.http.client.autoconfigure.reactive.ClientHttpConnectorBuilderCustomizer;
import org.springframework.boot.http.client.reactive.HttpComponentsClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JdkClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JettyClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.ReactorClientHttpConnectorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Applies the {@link RedirectPolicy} to the request factories and connectors that Spring Boot builds. */
@AutoConfiguration
@ConditionalOnClass(ClientHttpRequestFactoryBuilderCustomizer.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class RedirectsAutoConfiguration {

    private static final String WEB_CLIENT = "org.springframework.web.reactive.function.client.WebClient";
    private static final String APACHE = "org.apache.hc.client5.http.impl.classic.HttpClients";
    private static final String JETTY = "org.eclipse.jetty.client.HttpClient";
    private static final String REACTOR = "reactor.netty.http.client.HttpClient";

    /** Obtains the propagator late, because a bean on which it depends may need an HTTP client. */
    @Bean
    RedirectPolicy assentRedirectPolicy(ObjectProvider<Propagator> propagator) {
        return new RedirectPolicy(uri -> propagator.getObject().mayReceiveContext(uri));
    }

    @Bean
    ClientHttpRequestFactoryBuilderCustomizer<JdkClientHttpRequestFactoryBuilder> assentJdkRedirects(
            RedirectPolicy policy) {
        return builder -> builder.withHttpClientCustomizer(JdkRedirects::onBuilder)
                .withCustomizer(factory -> JdkRedirects.addTo(factory, policy));
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = WEB_CLIENT)
    static final class ReactiveJdk {

        @Bean
        ClientHttpConnectorBuilderCustomizer<JdkClientHttpConnectorBuilder> assentReactiveJdkRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(JdkRedirects::onBuilder)
                    .withCustomizer(connector -> JdkRedirects.addTo(connector, policy));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = APACHE)
    static final class Apache {

        @Bean
        ClientHttpRequestFactoryBuilderCustomizer<HttpComponentsClientHttpRequestFactoryBuilder> assentApacheRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(
                    http -> http.addRequestInterceptorFirst(new ApacheRedirects(policy)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {APACHE, "org.apache.hc.core5.reactive.ReactiveResponseConsumer", WEB_CLIENT})
    static final class ReactiveApache {

        @Bean
        ClientHttpConnectorBuilderCustomizer<HttpComponentsClientHttpConnectorBuilder> assentReactiveApacheRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(
                    http -> http.addRequestInterceptorFirst(new ApacheRedirects(policy)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = JETTY)
    static final class Jetty {

        @Bean
        ClientHttpRequestFactoryBuilderCustomizer<JettyClientHttpRequestFactoryBuilder> assentJettyRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(new JettyRedirects(policy)::addTo);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {JETTY, "org.eclipse.jetty.reactive.client.ReactiveRequest", WEB_CLIENT})
    static final class ReactiveJetty {

        @Bean
        ClientHttpConnectorBuilderCustomizer<JettyClientHttpConnectorBuilder> assentReactiveJettyRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(new JettyRedirects(policy)::addTo);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = REACTOR)
    static final class Reactor {

        @Bean
        ClientHttpRequestFactoryBuilderCustomizer<ReactorClientHttpRequestFactoryBuilder> assentReactorRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(http -> ReactorRedirects.addTo(http, policy));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = {REACTOR, WEB_CLIENT})
    static final class ReactiveReactor {

        @Bean
        ClientHttpConnectorBuilderCustomizer<ReactorClientHttpConnectorBuilder> assentReactiveReactorRedirects(
                RedirectPolicy policy) {
            return builder -> builder.withHttpClientCustomizer(http -> ReactorRedirects.addTo(http, policy));
        }
    }
}
