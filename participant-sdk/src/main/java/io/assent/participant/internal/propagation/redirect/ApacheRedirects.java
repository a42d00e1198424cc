package io.assent.participant.internal.propagation.redirect;

import io.assent.participant.internal.propagation.redirect.RedirectPolicy.RequestHeaders;
import java.net.URI;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.protocol.RedirectLocations;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpRequestInterceptor;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.http.client.HttpComponentsClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.reactive.HttpComponentsClientHttpConnectorBuilder;

/** Applies the {@link RedirectPolicy} to Apache HttpClient, which runs its request interceptors for each hop. */
public record ApacheRedirects(RedirectPolicy policy) implements HttpRequestInterceptor {

    private static final String FIRST = ApacheRedirects.class.getName();

    static HttpComponentsClientHttpRequestFactoryBuilder addTo(
            HttpComponentsClientHttpRequestFactoryBuilder builder, RedirectPolicy policy) {
        return builder.withHttpClientCustomizer(http -> http.addRequestInterceptorFirst(new ApacheRedirects(policy)));
    }

    static HttpComponentsClientHttpConnectorBuilder addTo(
            HttpComponentsClientHttpConnectorBuilder builder, RedirectPolicy policy) {
        return builder.withHttpClientCustomizer(http -> http.addRequestInterceptorFirst(new ApacheRedirects(policy)));
    }

    @Override
    public void process(HttpRequest request, @Nullable EntityDetails entity, HttpContext context) {
        Function<String, @Nullable String> header = name -> Optional.ofNullable(request.getFirstHeader(name))
                .map(Header::getValue)
                .orElse(null);
        if (!RedirectPolicy.hasContext(header)) {
            return;
        }
        URI origin = URI.create(request.getScheme() + "://" + request.getAuthority());
        RedirectLocations redirects = HttpClientContext.cast(context).getRedirectLocations();
        if (redirects == null || redirects.size() == 0) {
            context.setAttribute(FIRST, origin);
        } else if (context.getAttribute(FIRST) instanceof URI first) {
            RequestHeaders headers = new RequestHeaders(
                    Stream.of(request.getHeaders()).map(Header::getName).toList(),
                    header,
                    request::removeHeaders,
                    request::setHeader);
            policy.apply(first, origin, request.getMethod(), headers);
        }
    }
}
