package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.coordinator.LocalParticipants;
import io.assent.participant.internal.http.endpoint.CoordinatorKeys;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.transaction.BranchRejectionAdvice;
import io.assent.participant.internal.transaction.ReleasedCallers;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.http.BranchEndpoint;
import io.assent.participant.internal.xa.spring.XaParticipant;
import io.assent.protocol.wire.ParticipantPaths;
import io.micrometer.observation.ObservationPredicate;
import jakarta.servlet.http.HttpServletRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.server.observation.ServerRequestObservationContext;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.servlet.DispatcherServlet;

/**
 * Configures the endpoint of each participant.
 *
 * <p>This runs after Spring Boot's security auto-configuration. Otherwise, the SDK's filter chain would make Spring
 * Boot's default chain, which protects all other paths, back off.
 */
@AutoConfiguration(
        after = ParticipantAutoConfiguration.class,
        afterName = "org.springframework.boot.security.autoconfigure.web.servlet.ServletWebSecurityAutoConfiguration")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(XaParticipant.class)
@Import(ParticipantWebAutoConfiguration.Endpoints.class)
public final class ParticipantWebAutoConfiguration {

    @Bean
    ReleasedCallers assentReleasedCallers(ParticipantProperties properties, EndpointUrl url) {
        return new ReleasedCallers(properties.id(), url::ifKnown);
    }

    /** Registers one participant's endpoint with the servlet container. */
    static final class EndpointServlet extends ServletRegistrationBean<BranchEndpoint> {

        EndpointServlet(BranchEndpoint endpoint, String path) {
            super(endpoint, path);
        }
    }

    static final class Endpoints extends ParticipantBeans.Registrar {

        @Override
        void define(ParticipantBeans own) {
            own.define(EndpointServlet.class, () -> {
                EndpointServlet registration =
                        new EndpointServlet(endpoint(own), ParticipantPaths.BRANCHES + own.endpointSuffix());
                registration.setName(own.beanName(BranchEndpoint.class));
                return registration;
            });
            own.define(EndpointFilterRegistration.class, () -> {
                EndpointServlet endpoint = own.get(EndpointServlet.class);
                return new EndpointFilterRegistration(
                        Objects.requireNonNull(endpoint.getServlet()).filter(), endpoint);
            });
        }
    }

    private static BranchEndpoint endpoint(ParticipantBeans own) {
        ParticipantMessages messages = own.get(ParticipantMessages.class);
        EndpointUrl url = own.shared(EndpointUrl.class);
        String suffix = own.endpointSuffix();
        own.beanFactory()
                .getBeanProvider(LocalParticipants.class)
                .ifAvailable(local -> local.add(
                        own.id(), endpoint -> endpoint.equals(url.ifKnown().orElse("") + suffix), messages::answer));

        return new BranchEndpoint(batch -> ReleasedCallers.answer(batch, messages::answer), access(own, suffix));
    }

    /** Returns the authentication of requests that are signed for the participant, at the endpoint with this suffix. */
    static EndpointAccess access(ParticipantBeans own, String suffix) {
        ParticipantProperties properties = own.properties();
        List<String> aliases = Stream.concat(Stream.ofNullable(properties.fallbackUrl()), properties.aliases().stream())
                .map(base -> EndpointUrl.forBaseUrl(base) + suffix)
                .toList();
        EndpointUrl url = own.shared(EndpointUrl.class);
        CoordinatorKeys keys = new CoordinatorKeys(
                own.id(),
                () -> Stream.concat(Stream.of(url.get() + suffix), aliases.stream())
                        .toList(),
                own.shared(CoordinatorClient.class),
                InstantSource.system(),
                CoordinatorKeys.FETCH_INTERVAL);
        return own.shared(ServiceSecurity.class).endpointAccess(keys, properties.peers());
    }

    private static Predicate<HttpServletRequest> endpointMatcher(ConfigurableListableBeanFactory beans) {
        Set<String> paths = ParticipantBeans.all(beans).stream()
                .map(own -> ParticipantPaths.BRANCHES + own.endpointSuffix())
                .collect(Collectors.toSet());
        return request -> paths.contains(request.getServletPath()) && request.getPathInfo() == null;
    }

    /** Keeps protocol messages out of the application's HTTP metrics and traces, even if its filters receive them. */
    @Bean
    static ObservationPredicate assentEndpointObservationPredicate(ConfigurableListableBeanFactory beans) {
        Predicate<HttpServletRequest> toEndpoint = endpointMatcher(beans);
        return (name, context) -> !(context instanceof ServerRequestObservationContext exchange
                && exchange.getCarrier() != null
                && toEndpoint.test(exchange.getCarrier()));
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

    /** Exempts only the SDK's endpoints from Spring Security. They authenticate coordinators themselves. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({EnableWebSecurity.class, SecurityFilterChain.class})
    @ConditionalOnBean(SecurityFilterChain.class)
    static final class Security {

        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        SecurityFilterChain assentEndpointSecurity(ConfigurableListableBeanFactory beans) {
            Predicate<HttpServletRequest> toEndpoint = endpointMatcher(beans);
            return new DefaultSecurityFilterChain(
                    request -> ParticipantPaths.SAGAS.equals(request.getServletPath()) || toEndpoint.test(request));
        }
    }
}
