package io.assent.participant.internal.propagation;

import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.mock;

import feign.hc5.ApacheHttp5Client;
import io.assent.participant.internal.propagation.http.FeignPropagation;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.Map;
import java.util.function.Function;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.AbstractClientHttpRequestFactoryWrapper;
import org.springframework.http.client.BufferingClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.client.JettyClientHttpRequestFactory;
import org.springframework.http.client.ReactorClientHttpRequestFactory;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpResponse;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Sends a request with one of the clients that follow redirects, which {@link RedirectTest} names. */
final class FollowingClients {

    private final JettyClientHttpRequestFactory ownJetty = new JettyClientHttpRequestFactory();

    interface Bank {
        @feign.RequestLine("PUT")
        String take(String body);

        @feign.RequestLine("DELETE")
        String remove();
    }

    String send(String client, ApplicationContext context, String url) {
        if (client.endsWith("feign")) {
            return feign.Feign.builder()
                    .client(
                            switch (client) {
                                case "own feign" -> new ApacheHttp5Client();
                                case "own subclass of feign" -> new feign.DefaultClient(null, null) {};
                                case "own decorator of feign" -> delegating(new feign.DefaultClient(null, null));
                                case "own decorator of apache feign" -> delegating(new ApacheHttp5Client());
                                default -> new feign.DefaultClient(null, null);
                            })
                    .addCapability(context.getBean(FeignPropagation.class))
                    .target(Bank.class, url)
                    .remove();
        }
        if (client.contains("reactive")) {
            return webClient(client, context.getBean(WebClient.Builder.class))
                    .put()
                    .uri(url)
                    .bodyValue("order")
                    .retrieve()
                    .bodyToMono(String.class)
                    .block();
        }
        RestClient rest = restClient(client, context.getBean(RestClient.Builder.class));
        if (client.matches(".*(jetty|simple)")) { // These follow no redirect of a request with a body.
            return rest.method(client.endsWith("jetty") ? HttpMethod.DELETE : HttpMethod.GET)
                    .uri(url)
                    .retrieve()
                    .body(String.class);
        }
        return rest.put().uri(url).body("order").retrieve().body(String.class);
    }

    private static WebClient webClient(String client, WebClient.Builder builder) {
        switch (client) {
            case "own reactive jdk" -> builder.clientConnector(new JdkClientHttpConnector(followingJdkClient()));
            case "own reactive lazy reactor" ->
                builder.clientConnector(new ReactorClientHttpConnector(
                        new ReactorResourceFactory(), http -> http.followRedirect(true)));
            case "own reactive router" ->
                builder.clientConnector(routing(new JdkClientHttpConnector(followingJdkClient())));
            case "own reactive reactor" ->
                builder.clientConnector(new ReactorClientHttpConnector(followingReactorClient()));
            case "own decorator of reactive jdk" ->
                builder.clientConnector(decorated(new JdkClientHttpConnector(followingJdkClient())));
            case "own decorator of reactive reactor" ->
                builder.clientConnector(decorated(new ReactorClientHttpConnector(followingReactorClient())));
            default -> {}
        }
        ExchangeFilterFunction passOn = (request, next) -> next.exchange(request);
        return builder.filters(filters -> filters.addFirst(passOn))
                .filter(passOn)
                .build();
    }

    private RestClient restClient(String client, RestClient.Builder builder) {
        switch (client) {
            case "own jdk" -> builder.requestFactory(new JdkClientHttpRequestFactory(followingJdkClient()));
            case "own http-components" ->
                builder.requestFactory(
                        new BufferingClientHttpRequestFactory(new HttpComponentsClientHttpRequestFactory()));
            case "own jetty" -> builder.requestFactory(ownJetty);
            case "own reactor" -> builder.requestFactory(new ReactorClientHttpRequestFactory(followingReactorClient()));
            case "own lazy reactor" ->
                builder.requestFactory(new ReactorClientHttpRequestFactory(
                        new ReactorResourceFactory(), http -> http.followRedirect(true)));
            case "own simple" ->
                builder.requestFactory(new SimpleClientHttpRequestFactory() {
                    @Override
                    protected void prepareConnection(HttpURLConnection connection, String method) throws IOException {
                        super.prepareConnection(connection, method);
                        connection.setRequestProperty("Authorization", "Bearer user");
                    }
                });
            case "own subclass of jdk" -> {
                HttpClient decorator = mock(HttpClient.class, delegatesTo(followingJdkClient()));
                builder.requestFactory(new JdkClientHttpRequestFactory(decorator));
            }
            case "own decorator of jdk" ->
                builder.requestFactory(decorated(new JdkClientHttpRequestFactory(followingJdkClient())));
            case "own decorator of http-components" ->
                builder.requestFactory(
                        decorated(new BufferingClientHttpRequestFactory(new HttpComponentsClientHttpRequestFactory())));
            case "own scoped http-components" -> {
                ProxyFactory proxy = new ProxyFactory(new HttpComponentsClientHttpRequestFactory());
                proxy.setProxyTargetClass(true);
                builder.requestFactory((ClientHttpRequestFactory) proxy.getProxy());
            }
            case "own choice of http-components" ->
                builder.requestFactory(new AbstractClientHttpRequestFactoryWrapper(new JdkClientHttpRequestFactory()) {
                    @Override
                    protected org.springframework.http.client.ClientHttpRequest createRequest(
                            URI uri, HttpMethod method, ClientHttpRequestFactory usual) throws IOException {
                        return new HttpComponentsClientHttpRequestFactory().createRequest(uri, method);
                    }
                });
            case "own wrapper of jdk" ->
                builder.requestFactory(WrappedRequest.of(new JdkClientHttpRequestFactory(followingJdkClient())));
            case "own wrapper of jetty" -> builder.requestFactory(WrappedRequest.of(ownJetty));
            case "own wrapper of simple" ->
                builder.requestFactory(WrappedRequest.of(new SimpleClientHttpRequestFactory()));
            case "own adapter" ->
                builder.requestFactory(WrappedRequest.hiding(new JdkClientHttpRequestFactory(followingJdkClient())));
            case "own decorator of jetty" -> builder.requestFactory(decorated(ownJetty));
            case "own decorator of reactor" ->
                builder.requestFactory(decorated(new ReactorClientHttpRequestFactory(followingReactorClient())));
            case "own decorator of simple" -> builder.requestFactory(decorated(new SimpleClientHttpRequestFactory()));
            default -> {}
        }
        return builder.build();
    }

    private static ClientHttpRequestFactory decorated(ClientHttpRequestFactory factory) {
        return (uri, method) -> factory.createRequest(uri, method);
    }

    private static ClientHttpConnector decorated(ClientHttpConnector connector) {
        return (method, uri, callback) -> connector.connect(method, uri, callback);
    }

    private static ClientHttpConnector routing(ClientHttpConnector connector) {
        record Routing(Map<String, ClientHttpConnector> byScheme) implements ClientHttpConnector {
            @Override
            public Mono<ClientHttpResponse> connect(
                    HttpMethod method, URI uri, Function<? super ClientHttpRequest, Mono<Void>> callback) {
                return byScheme.get(uri.getScheme()).connect(method, uri, callback);
            }
        }
        return new Routing(Map.of("http", connector));
    }

    private static feign.Client delegating(feign.Client client) {
        return (request, options) -> client.execute(request, options);
    }

    private static HttpClient followingJdkClient() {
        return HttpClient.newBuilder()
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
    }

    static reactor.netty.http.client.HttpClient followingReactorClient() {
        return reactor.netty.http.client.HttpClient.create().followRedirect(true);
    }

    void close() throws Exception {
        ownJetty.destroy();
    }
}
