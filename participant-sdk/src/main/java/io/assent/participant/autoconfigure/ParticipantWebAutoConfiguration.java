package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.coordinator.LocalParticipants;
import io.assent.participant.internal.http.endpoint.CoordinatorKeys;
import io.assent.participant.internal.http.endpoint.EndpointAccess;
import io.assent.participant.internal.transaction.http.BranchRejectionAdvice;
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
import java.util.function.Supplier;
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
 * Configures the endpoint of each participant, the servlet that receives messages such as PREPARE and COMMIT from the
 * coordinators.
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

    /** Registers one participant's endpoint with the servlet container. */
    static final class EndpointServlet extends ServletRegistrationBean<BranchEndpoint> {

        EndpointServlet(BranchEndpoint endpoint, String path) {
            super(endpoint, path);
        }
    }

    /** Gives each participant its servlet, and a filter that runs ahead of the application's filters. */
    static final class Endpoints extends ParticipantBeanRegistrar {

        @Override
        List<Recipe> recipes(ParticipantBeans participant) {
            return List.of(
                    recipe(EndpointServlet.class, () -> servlet(participant)),
                    recipe(EndpointFilterRegistration.class, () -> filter(participant)));
        }

        private static EndpointServlet servlet(ParticipantBeans participant) {
            ParticipantMessages messages = participant.get(ParticipantMessages.class);
            registerForInlineCommits(participant, messages);
            EndpointServlet registration = new EndpointServlet(endpoint(participant, messages), pathOf(participant));
            registration.setName(participant.beanName(BranchEndpoint.class));
            return registration;
        }

        private static EndpointFilterRegistration filter(ParticipantBeans participant) {
            EndpointServlet registration = participant.get(EndpointServlet.class);
            BranchEndpoint endpoint = Objects.requireNonNull(registration.getServlet());
            return new EndpointFilterRegistration(endpoint.filter(), registration);
        }
    }

    private static BranchEndpoint endpoint(ParticipantBeans participant, ParticipantMessages messages) {
        return new BranchEndpoint(messages, authentication(participant, participant.endpointSuffix()));
    }

    /**
     * Lets the participant receive an <i>inline commit</i>: if this service is the initiator, the COMMIT for its own
     * branch can arrive in the response to the commit request instead of at the endpoint.
     */
    private static void registerForInlineCommits(ParticipantBeans participant, ParticipantMessages messages) {
        EndpointUrl url = participant.shared(EndpointUrl.class);
        String suffix = participant.endpointSuffix();
        // Until this instance's URL is known, no endpoint URL matches.
        Predicate<String> isOwnEndpoint =
                endpoint -> endpoint.equals(url.ifKnown().orElse("") + suffix);
        participant
                .beanFactory()
                .getBeanProvider(LocalParticipants.class)
                .ifAvailable(local -> local.add(participant.id(), isOwnEndpoint, messages::answer));
    }

    /**
     * Returns the authentication of the requests to a participant. A coordinator signs a request for the participant's
     * ID and an endpoint URL, which may be based on this instance's URL, the fallback URL or an alias.
     *
     * @param suffix the end of the signed URL: {@code /<id>} for the endpoint of an additional database, and empty for
     *     the main participant's endpoint and for the callbacks of sagas
     */
    static EndpointAccess authentication(ParticipantBeans participant, String suffix) {
        ParticipantProperties properties = participant.properties();
        List<String> otherUrls = Stream.concat(
                        Stream.ofNullable(properties.fallbackUrl()), properties.aliases().stream())
                .map(base -> EndpointUrl.forBaseUrl(base) + suffix)
                .toList();
        EndpointUrl url = participant.shared(EndpointUrl.class);
        // A supplier, because this instance's URL may be unknown until the web server has started.
        Supplier<List<String>> acceptedUrls = () ->
                Stream.concat(Stream.of(url.get() + suffix), otherUrls.stream()).toList();
        CoordinatorKeys keys = new CoordinatorKeys(
                participant.id(),
                acceptedUrls,
                participant.shared(CoordinatorClient.class),
                InstantSource.system(),
                CoordinatorKeys.FETCH_INTERVAL);
        return participant.shared(ServiceSecurity.class).endpointAccess(keys, properties.peers());
    }

    private static String pathOf(ParticipantBeans participant) {
        return ParticipantPaths.BRANCHES + participant.endpointSuffix();
    }

    private static Predicate<HttpServletRequest> endpointMatcher(ConfigurableListableBeanFactory beans) {
        Set<String> paths = ParticipantBeans.all(beans).stream()
                .map(ParticipantWebAutoConfiguration::pathOf)
                .collect(Collectors.toSet());
        return request -> paths.contains(request.getServletPath()) && request.getPathInfo() == null;
    }

    /** Keeps protocol messages out of the application's HTTP metrics and traces, even if its filters receive them. */
    @Bean
    static ObservationPredicate assentEndpointObservationPredicate(ConfigurableListableBeanFactory beans) {
        Predicate<HttpServletRequest> toEndpoint = endpointMatcher(beans);
        return (name, context) -> {
            boolean isProtocolMessage = context instanceof ServerRequestObservationContext exchange
                    && exchange.getCarrier() != null
                    && toEndpoint.test(exchange.getCarrier());
            return !isProtocolMessage;
        };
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
            // The chain has no filters, so the requests that it matches pass unchecked.
            return new DefaultSecurityFilterChain(
                    request -> ParticipantPaths.SAGAS.equals(request.getServletPath()) || toEndpoint.test(request));
        }
    }
}
