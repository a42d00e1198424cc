package io.assent.participant.internal.propagation.http;

import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.client.support.RestClientHttpServiceGroupConfigurer;
import org.springframework.web.service.invoker.HttpExchangeAdapter;

/** Does for the client of each HTTP service group what {@link StreamingRequests} does for beans. */
public final class StreamingHttpServices implements RestClientHttpServiceGroupConfigurer {

    /** Runs first, so that it sees Spring's adapter before the application decorates it. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void configureGroups(Groups<RestClient.Builder> groups) {
        groups.forEachProxyFactory((_, factory) -> factory.exchangeAdapterDecorator(StreamingHttpServices::streaming));
    }

    private static HttpExchangeAdapter streaming(HttpExchangeAdapter adapter) {
        if (adapter instanceof RestClientAdapter
                && PropertyAccessorFactory.forDirectFieldAccess(adapter).getPropertyValue("restClient")
                        instanceof RestClient client) {
            StreamingRequests.installFactory(client, StreamingRequests.REST_CLIENT_FACTORY);
        }
        return adapter;
    }
}
