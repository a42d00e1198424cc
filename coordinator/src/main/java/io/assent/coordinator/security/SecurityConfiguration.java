package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;

/** Configures authentication and the endpoint allowlist, and fails startup if the configuration is unsafe. */
@Configuration(proxyBeanMethods = false)
class SecurityConfiguration {

    /**
     * Creates the authenticator. A node that listens on a non-loopback address must require credentials, unless
     * {@code assent.security.open} is set.
     */
    @Bean
    CallerAuthenticator callers(SecurityProperties properties, ServerProperties server, SslBundles bundles) {
        CallerAuthenticator callers = CallerAuthenticator.of(properties, bundles);
        if (!isLoopback(server) && !callers.requiresAuthentication() && !properties.open()) {
            throw new StartupRefusedException(
                    "The node would listen on " + address(server)
                            + ", which is reachable from other hosts, without authentication.",
                    "Set assent.security.secret (at least 32 characters) or assent.security.clients, or listen on"
                            + " loopback (leave server.address unset). To let anyone commit and abort transactions,"
                            + " set assent.security.open=true.");
        }
        return callers;
    }

    @Bean
    Credentials credentials(SecurityProperties properties, CallerAuthenticator callers) {
        return Credentials.of(properties, callers);
    }

    /**
     * Creates the endpoint allowlist. Depends on {@code callers} so that a missing secret is reported before a missing
     * allowlist.
     */
    @Bean
    @DependsOn("callers")
    AllowedEndpoints allowedEndpoints(EndpointProperties properties, ServerProperties server) {
        if (properties.allowedHosts().isEmpty()) {
            if (isLoopback(server)) {
                return AllowedEndpoints.loopbackOnly();
            }
            throw new StartupRefusedException(
                    "The node would listen on " + address(server)
                            + ", which is reachable from other hosts, but assent.delivery.allowed-hosts is not set."
                            + " Any caller could make the node send requests to any host.",
                    "Set assent.delivery.allowed-hosts to the names, patterns (*.bank.internal) or address ranges"
                            + " (10.1.0.0/16) of the participants.");
        }
        return AllowedEndpoints.of("assent.delivery.allowed-hosts", properties.allowedHosts());
    }

    @Bean
    AllowedLinks allowedLinks(
            LraProperties properties, ServerProperties server, AllowedEndpoints endpoints, Credentials credentials) {
        return new AllowedLinks(properties, isLoopback(server), endpoints, credentials);
    }

    private static boolean isLoopback(ServerProperties server) {
        return server.getAddress() != null && server.getAddress().isLoopbackAddress();
    }

    private static String address(ServerProperties server) {
        return server.getAddress() == null
                ? "every interface"
                : server.getAddress().getHostAddress();
    }
}
