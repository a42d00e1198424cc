package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.branch.BranchWork;
import io.assent.participant.internal.branch.ParticipantMessages;
import io.assent.participant.internal.http.BranchEndpoint;
import io.assent.participant.internal.http.CoordinatorKeys;
import io.assent.participant.internal.http.RefusalAdvice;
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
 * The participant's endpoint. After Boot's security: a chain of ours that came before it would make Boot's default one,
 * which protects everything else, back off.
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
                .map(EndpointUrl::below)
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

    /** Problem details of refused calls, where there is Spring MVC. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DispatcherServlet.class)
    static final class Refusals {

        @Bean
        RefusalAdvice assentRefusalAdvice() {
            return new RefusalAdvice();
        }
    }

    /** Lets coordinators through to exactly the endpoint, which checks their secret; touches no other path. */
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
