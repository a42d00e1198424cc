package io.assent.participant.internal.propagation.redirect;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.http.client.HttpComponentsClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JdkClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JettyClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.ReactorClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.reactive.HttpComponentsClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JdkClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JettyClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.ReactorClientHttpConnectorBuilder;

/**
 * Applies the {@link RedirectPolicy} to the beans that build request factories and connectors. Spring Boot's customizers
 * would miss a builder that the application declares. Each library's code stays in a class of its own, because the
 * library is optional.
 */
public record ClientBuilders(RedirectPolicy policy) implements BeanPostProcessor {

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return switch (bean) {
            case JdkClientHttpRequestFactoryBuilder builder -> JdkRedirects.addTo(builder, policy);
            case JdkClientHttpConnectorBuilder builder -> JdkRedirects.addTo(builder, policy);
            case HttpComponentsClientHttpRequestFactoryBuilder builder -> ApacheRedirects.addTo(builder, policy);
            case HttpComponentsClientHttpConnectorBuilder builder -> ApacheRedirects.addTo(builder, policy);
            case JettyClientHttpRequestFactoryBuilder builder -> JettyRedirects.addTo(builder, policy);
            case JettyClientHttpConnectorBuilder builder -> JettyRedirects.addTo(builder, policy);
            case ReactorClientHttpRequestFactoryBuilder builder -> ReactorRedirects.addTo(builder, policy);
            case ReactorClientHttpConnectorBuilder builder -> ReactorRedirects.addTo(builder, policy);
            default -> bean;
        };
    }
}
