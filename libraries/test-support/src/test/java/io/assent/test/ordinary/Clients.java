package io.assent.test.ordinary;

import java.util.List;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.boot.restclient.autoconfigure.RestClientBuilderConfigurer;
import org.springframework.boot.webclient.WebClientCustomizer;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.loadbalancer.DeferringLoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerExchangeFilterFunction;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.context.annotation.Bean;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** The client beans of the {@link Shop}. Each "plain" one is as in tutorials, and its "boot" twin follows the warning. */
@LoadBalancerClients(defaultConfiguration = Clients.Instances.class)
@SuppressWarnings("removal") // Applications still use RestTemplate.
class Clients {

    /** Resolves every service name to the depot. */
    static class Instances {

        @Bean
        ServiceInstanceListSupplier instances(Shop.Started depot) {
            int port = depot.context().getEnvironment().getRequiredProperty("local.server.port", Integer.class);
            return ServiceInstanceListSuppliers.from(
                    "depot", new DefaultServiceInstance("1", "depot", "127.0.0.1", port, false));
        }
    }

    @Bean
    @LoadBalanced
    RestTemplate plainTemplate() {
        return new RestTemplate();
    }

    @Bean
    @LoadBalanced
    RestTemplate bootTemplate(RestTemplateBuilder builder) {
        return builder.build();
    }

    @Bean(defaultCandidate = false)
    @LoadBalanced
    RestClient.Builder plainRestBuilder() {
        return RestClient.builder();
    }

    @Bean(defaultCandidate = false)
    @LoadBalanced
    RestClient.Builder bootRestBuilder(RestClientBuilderConfigurer configurer) {
        return configurer.configure(RestClient.builder());
    }

    @Bean(defaultCandidate = false)
    @LoadBalanced
    WebClient.Builder plainWebBuilder() {
        return WebClient.builder();
    }

    @Bean(defaultCandidate = false)
    @LoadBalanced
    WebClient.Builder bootWebBuilder(List<WebClientCustomizer> customizers) {
        WebClient.Builder builder = WebClient.builder();
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder;
    }

    @Bean
    RestClient plainRestClient(DeferringLoadBalancerInterceptor balancer) {
        return RestClient.builder().requestInterceptor(balancer).build();
    }

    @Bean
    RestClient bootRestClient(RestClient.Builder builder, DeferringLoadBalancerInterceptor balancer) {
        return builder.requestInterceptor(balancer).build();
    }

    @Bean
    WebClient plainWebClient(ReactorLoadBalancerExchangeFilterFunction balancer) {
        return WebClient.builder().filter(balancer).build();
    }

    @Bean
    WebClient bootWebClient(WebClient.Builder builder, ReactorLoadBalancerExchangeFilterFunction balancer) {
        return builder.filter(balancer).build();
    }
}
