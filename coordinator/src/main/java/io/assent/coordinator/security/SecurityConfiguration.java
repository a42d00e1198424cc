package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import java.net.URI;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.core.env.Environment;

/** Configures authentication and the endpoint allowlist, and fails startup if the configuration is unsafe. */
@Configuration(proxyBeanMethods = false)
class SecurityConfiguration {

    private final Environment environment;
    private final Listener main;
    private final Network network;

    SecurityConfiguration(Environment environment) {
        this.environment = environment;
        this.main = Listener.allOf(environment).getFirst();
        this.network =
                environment.getProperty(Network.PROPERTY, Boolean.class, false) ? Network.PRIVATE : Network.UNTRUSTED;
    }

    @Bean
    CallerAuthenticator callers(SecurityProperties properties, SslBundles bundles) {
        CallerAuthenticator callers = CallerAuthenticator.of(properties, bundles);
        Listener.allOf(environment).stream()
                .filter(listener -> !listener.isLoopback())
                .forEach(listener -> checkExposed(listener, callers, properties));
        if (properties.jwt() != null) {
            checkIssuer(properties.jwt());
        }
        return callers;
    }

    /** A port that other hosts can reach must require credentials, and must not show them to the network. */
    private void checkExposed(Listener listener, CallerAuthenticator callers, SecurityProperties properties) {
        if (!callers.requiresAuthentication() && !properties.open()) {
            throw new StartupRefusedException(
                    listener.exposure() + " without authentication.",
                    "Set assent.security.secret (at least 32 characters) or assent.security.clients, or listen on"
                            + " loopback (leave " + listener.prefix() + ".address unset). To let anyone commit and"
                            + " abort transactions, set assent.security.open=true.");
        }
        if (callers.requiresAuthentication() && !listener.usesTls() && network == Network.UNTRUSTED) {
            throw new StartupRefusedException(
                    listener.exposure() + " without TLS. Each request would show its credential to the network.",
                    "Serve HTTPS with " + listener.prefix() + ".ssl.bundle. " + Network.REMEDY);
        }
    }

    /** Whoever can change the issuer's keys in transit can issue tokens. */
    private void checkIssuer(SecurityProperties.Jwt jwt) {
        Stream.of(jwt.jwkSetUri(), jwt.issuerUri())
                .filter(Objects::nonNull)
                .findFirst()
                .filter(source -> !network.protects(URI.create(source)))
                .ifPresent(source -> {
                    throw new StartupRefusedException(
                            "The keys of assent.security.jwt would be fetched from " + source + " without TLS.",
                            "Use an https URL. " + Network.REMEDY);
                });
    }

    @Bean
    Credentials credentials(SecurityProperties properties, CallerAuthenticator callers) {
        return Credentials.of(properties, callers, network);
    }

    /**
     * Creates the endpoint allowlist. Depends on {@code callers} so that a missing secret is reported before a missing
     * allowlist.
     */
    @Bean
    @DependsOn("callers")
    AllowedEndpoints allowedEndpoints(EndpointProperties properties) {
        if (properties.allowedHosts().isEmpty()) {
            if (main.isLoopback()) {
                return AllowedEndpoints.loopbackOnly();
            }
            throw new StartupRefusedException(
                    main.exposure() + " but assent.delivery.allowed-hosts is not set. Any caller could make the node"
                            + " send requests to any host.",
                    "Set assent.delivery.allowed-hosts to the names, patterns (*.bank.internal) or address ranges"
                            + " (10.1.0.0/16) of the participants.");
        }
        return AllowedEndpoints.of("assent.delivery.allowed-hosts", properties.allowedHosts());
    }

    @Bean
    AllowedLinks allowedLinks(LraProperties properties, AllowedEndpoints endpoints, Credentials credentials) {
        return new AllowedLinks(properties, main.isLoopback(), endpoints, credentials);
    }
}
