package io.assent.participant.internal.propagation.http;

import io.assent.participant.internal.concurrent.PhasedLifecycle;
import io.assent.participant.internal.propagation.OutsideCallWarnings.Source;
import io.assent.participant.internal.propagation.Propagator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/**
 * Post-processes the application's {@code RestTemplate}, {@code RestClient} and {@code RestClient.Builder} beans:
 *
 * <ul>
 *   <li>A bean that was built without Spring Boot's customizers lacks the {@link PropagationInterceptor}, so its calls
 *       carry no transaction. It receives an {@link UncustomizedClient}, which marks and reports them.
 *   <li>A bean that has both the interceptor and a load balancer receives a {@link LoadBalancerBypass}.
 * </ul>
 *
 * <p>Templates are adapted when the application starts, because Spring Cloud and other beans configure them until then.
 */
public final class RestClientBeans extends PhasedLifecycle implements BeanPostProcessor, Ordered {

    /**
     * The common prefix of the class names of Spring's own client and builder. Other implementations, such as mocks,
     * are left alone.
     */
    private static final String SPRING_CLASSES = RestClient.class.getPackageName() + ".DefaultRestClient";

    private final Supplier<Propagator> propagator;
    private final List<Runnable> atStart = new ArrayList<>();

    /** Creates the post-processor, which obtains the propagator at the first call in a transaction or a saga. */
    public RestClientBeans(Supplier<Propagator> propagator) {
        super(Integer.MIN_VALUE); // The earliest lifecycle phase.
        this.propagator = propagator;
    }

    /**
     * Returns the lowest precedence. Spring still runs this post-processor before {@link StreamingRequests}, which is
     * not {@code Ordered} and must see the final client.
     */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    @SuppressWarnings("removal") // Applications still use RestTemplate.
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof RestTemplate template) {
            whenRunning(() -> adaptTemplate(template, name));
        } else if (bean instanceof RestClient.Builder builder && isSpringsImplementation(bean)) {
            Source source = Source.ofBean(
                    "RestClient.Builder", name, "pass the builder to Spring Boot's RestClientBuilderConfigurer");
            adapt(builder, source);
        } else if (bean instanceof RestClient client && isSpringsImplementation(bean)) {
            Source source = Source.ofBean("RestClient", name, "create the bean with Spring Boot's RestClient.Builder");
            RestClient.Builder copy = client.mutate();
            return adapt(copy, source) ? copy.build() : bean;
        }
        return bean;
    }

    private static boolean isSpringsImplementation(Object bean) {
        return bean.getClass().getName().startsWith(SPRING_CLASSES) || StreamingRequests.isProxy(bean);
    }

    @SuppressWarnings("removal") // Applications still use RestTemplate.
    private void adaptTemplate(RestTemplate template, String name) {
        // A mock or a scoped proxy has no state of its own.
        if (PropertyAccessorFactory.forDirectFieldAccess(template).getPropertyValue("interceptors") == null) {
            return;
        }
        Source source = Source.ofBean(
                "RestTemplate",
                name,
                "create the bean with Spring Boot's RestTemplateBuilder, and keep its interceptors");
        List<ClientHttpRequestInterceptor> interceptors = template.getInterceptors();
        boolean loadBalanced = LoadBalancerBypass.isNeededIn(interceptors);
        if (lacksPropagation(interceptors)) {
            template.getClientHttpRequestInitializers().add(new UncustomizedClient(propagator, source, loadBalanced));
        } else if (loadBalanced) {
            LoadBalancerBypass.addTo(interceptors, RestClientBeans::withBypass);
        }
    }

    /** Adds the warning or the bypass that the builder needs, and returns whether it has needed either. */
    private boolean adapt(RestClient.Builder builder, Source source) {
        List<ClientHttpRequestInterceptor> interceptors = new ArrayList<>();
        // Reads from a clone, because requestInterceptors() creates the builder's list of interceptors, and even an
        // empty list makes a client buffer its requests.
        builder.clone().requestInterceptors(interceptors::addAll);
        boolean loadBalanced = LoadBalancerBypass.isNeededIn(interceptors);
        if (lacksPropagation(interceptors)) {
            builder.requestInitializers(initializers -> {
                // A client from a builder bean already has that bean's warning, which names the right remedy.
                if (initializers.stream().noneMatch(UncustomizedClient.class::isInstance)) {
                    initializers.add(new UncustomizedClient(propagator, source, loadBalanced));
                }
            });
            return true;
        }
        if (loadBalanced) {
            builder.requestInterceptors(own -> LoadBalancerBypass.addTo(own, RestClientBeans::withBypass));
        }
        return loadBalanced;
    }

    private static boolean lacksPropagation(List<ClientHttpRequestInterceptor> interceptors) {
        return interceptors.stream().noneMatch(PropagationInterceptor.class::isInstance);
    }

    private static ClientHttpRequestInterceptor withBypass(ClientHttpRequestInterceptor balancer) {
        return (request, body, execution) -> LoadBalancerBypass.isMarked(request.getURI(), request.getAttributes())
                ? execution.execute(request, body)
                : balancer.intercept(request, body, execution);
    }

    private synchronized void whenRunning(Runnable action) {
        if (isRunning()) {
            action.run();
        } else {
            atStart.add(action);
        }
    }

    @Override
    public synchronized void start() {
        super.start();
        atStart.forEach(Runnable::run);
        atStart.clear();
    }
}
