package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.propagation.OutsideCallWarnings.Source;
import io.assent.participant.internal.propagation.Propagator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/**
 * Post-processes the application's {@code WebClient} and {@code WebClient.Builder} beans, as {@link RestClientBeans}
 * does for blocking clients. A bean without the {@link WebClientPropagation} filter receives a filter that marks
 * and reports its calls. A bean with both {@code WebClientPropagation} and a load balancer receives a {@link LoadBalancerBypass}.
 */
public record WebClientBeans(Supplier<Propagator> propagator) implements BeanPostProcessor {

    /** The prefix of the names of Spring's client and builder classes. Other classes, such as mocks, are left alone. */
    private static final String SPRING_CLASSES = WebClient.class.getPackageName() + ".DefaultWebClient";

    private record WarningFilter(UncustomizedClient client) implements ExchangeFilterFunction {

        @Override
        public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
            return Mono.deferContextual(reactor -> {
                Map<String, String> marks =
                        client.onCall(WebClientPropagation.callerOf(reactor), request.method(), request.url());
                return next.exchange(
                        marks.isEmpty()
                                ? request
                                : ClientRequest.from(request)
                                        .headers(headers -> marks.forEach(headers::set))
                                        .build());
            });
        }
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!bean.getClass().getName().startsWith(SPRING_CLASSES)) {
            return bean;
        }
        if (bean instanceof WebClient.Builder builder) {
            Source source = Source.ofBean(
                    "WebClient.Builder", name, "apply Spring Boot's WebClientCustomizer beans to the builder");
            builder.filters(filters -> adapt(filters, source));
        } else if (bean instanceof WebClient client) {
            Source source = Source.ofBean("WebClient", name, "create the bean with Spring Boot's WebClient.Builder");
            AtomicBoolean changed = new AtomicBoolean();
            WebClient.Builder copy = client.mutate().filters(filters -> changed.set(adapt(filters, source)));
            return changed.get() ? copy.build() : bean;
        }
        return bean;
    }

    /** Adds the bypass or the warning filter if one is needed, and returns whether the list has changed. */
    private boolean adapt(List<ExchangeFilterFunction> filters, Source source) {
        boolean loadBalanced = LoadBalancerBypass.isNeededIn(filters);
        if (filters.stream().anyMatch(WebClientPropagation.class::isInstance)) {
            LoadBalancerBypass.addTo(filters, WebClientBeans::withBypass);
            return loadBalanced; // Without a load balancer, addTo has changed nothing.
        }
        if (filters.stream().anyMatch(WarningFilter.class::isInstance)) {
            return false; // The client has inherited the warning of a builder bean.
        }
        filters.addFirst(new WarningFilter(new UncustomizedClient(propagator, source, loadBalanced)));
        return true;
    }

    private static ExchangeFilterFunction withBypass(ExchangeFilterFunction balancer) {
        return (request, next) -> LoadBalancerBypass.isMarked(request.url(), request.attributes())
                ? next.exchange(request)
                : balancer.filter(request, next);
    }
}
