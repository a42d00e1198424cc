package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.branch.BranchWork;
import io.assent.participant.internal.branch.ParticipantMessages;
import io.assent.participant.internal.http.BranchEndpoint;
import io.assent.participant.internal.http.BranchRejectionAdvice;
import io.assent.participant.internal.http.CoordinatorKeys;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.servlet.DispatcherServlet;

/**
 * Configures the participant's endpoint.
 *
 * <p>This runs after Spring Boot's security auto-configuration. Otherwise, the SDK's filter chain would make Spring
 * Boot's default chain, which protects all other paths, back off.
 */
@AutoConfiguration(
        after = ParticipantAutoConfiguration.class,
        afterName = "org.springframework.boot.security.autoconfigure.web.servlet.ServletWebSecurityAutoConfiguration")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(BranchWork.class)
public final class ParticipantWebAutoConfiguration {

    @Bean
    ServletRegistrationBean<BranchEndpoint> assentBranchEndpoint(
            ParticipantMessages messages,
            ServiceSecurity security,
            EndpointUrl url,
            ParticipantProperties participant,
            CoordinatorClient coordinators) {
        List<String> aliases = Stream.concat(
                        Stream.ofNullable(participant.fallbackUrl()), participant.aliases().stream())
                .map(EndpointUrl::forBaseUrl)
                .toList();
        Supplier<List<String>> endpoints =
                () -> Stream.concat(Stream.of(url.get()), aliases.stream()).toList();
        CoordinatorKeys keys = new CoordinatorKeys(participant.id(), endpoints, coordinators, InstantSource.system());
        BranchEndpoint endpoint = new BranchEndpoint(messages, security.endpointAccess(keys, participant.peers()));
        ServletRegistrationBean<BranchEndpoint> registration =
                new ServletRegistrationBean<>(endpoint, BranchEndpoint.PATH);
        registration.setName("assentBranchEndpoint");
        return registration;
    }

    /** Renders rejected calls as problem details if Spring MVC is present. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DispatcherServlet.class)
    static final class Refusals {

        @Bean
        BranchRejectionAdvice assentRefusalAdvice() {
            return new BranchRejectionAdvice();
        }
    }

    /** Exempts only the participant's endpoint from Spring Security. The endpoint authenticates coordinators itself. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({EnableWebSecurity.class, SecurityFilterChain.class})
    @ConditionalOnBean(SecurityFilterChain.class)
    static final class Security {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        SecurityFilterChain assentEndpointSecurity() {
            return new DefaultSecurityFilterChain(
                    request -> BranchEndpoint.PATH.equals(request.getServletPath()) && request.getPathInfo() == null);
        }
    }
}
