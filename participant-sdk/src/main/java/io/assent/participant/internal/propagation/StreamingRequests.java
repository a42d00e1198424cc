package io.assent.participant.internal.propagation;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.ConfigurablePropertyAccessor;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.StreamingHttpOutputMessage;
import org.springframework.http.client.AbstractClientHttpRequest;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.InterceptingClientHttpRequestFactory;
import org.springframework.util.FastByteArrayOutputStream;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;

/**
 * Keeps the {@link PropagationInterceptor} from buffering the body of a request that takes part in nothing.
 *
 * <p>Spring buffers every request of a client that has an interceptor, and offers no hook to decide this for one request.
 * This class therefore fills the field in which a client caches its intercepting factory. If that field is missing or
 * is reset, the client buffers its requests and still propagates.
 */
public final class StreamingRequests implements BeanPostProcessor {

    private static final String CACHED_FACTORY = "interceptingRequestFactory";

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        // Another implementation may be injected by its own type.
        if (!bean.getClass().getPackageName().equals(RestClient.class.getPackageName())) {
            return bean;
        }
        if (bean instanceof RestClient) {
            applyTo(bean, "clientRequestFactory");
        }
        return bean instanceof RestClient.Builder ? watch(bean, RestClient.Builder.class) : bean;
    }

    /** Returns whether this class has created the builder or the client as a proxy of Spring's own. */
    static boolean isProxy(Object bean) {
        return Proxy.isProxyClass(bean.getClass())
                && Proxy.getInvocationHandler(bean).getClass().getNestHost() == StreamingRequests.class;
    }

    /** Returns a proxy of a builder or a client that applies this class to each client which derives from it. */
    private static Object watch(Object target, Class<?> type) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (ReflectionUtils.isEqualsMethod(method) && arguments[0] == proxy) {
                return true;
            }
            Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
            if (result == target) {
                return proxy;
            }
            if (result instanceof RestClient.Builder) {
                return watch(result, RestClient.Builder.class);
            }
            return result instanceof RestClient && applyTo(result, "clientRequestFactory")
                    ? watch(result, RestClient.class)
                    : result;
        });
    }

    /** Returns whether it has applied this class to the client, whose own factory is in the named field. */
    static boolean applyTo(Object client, String factoryField) {
        ConfigurablePropertyAccessor fields = PropertyAccessorFactory.forDirectFieldAccess(client);
        if (!Stream.of(CACHED_FACTORY, "interceptors", factoryField).allMatch(fields::isReadableProperty)
                || (fields.isReadableProperty("bufferingPredicate")
                        && fields.getPropertyValue("bufferingPredicate") != null)
                || !(fields.getPropertyValue(factoryField) instanceof ClientHttpRequestFactory direct)
                || !(fields.getPropertyValue("interceptors") instanceof List<?> interceptors)) {
            return false;
        }
        @SuppressWarnings("unchecked") // Both clients declare the field with this type.
        Factory factory = new Factory(direct, (List<ClientHttpRequestInterceptor>) interceptors);
        fields.setPropertyValue(CACHED_FACTORY, factory);
        return true;
    }

    private static final class Factory extends InterceptingClientHttpRequestFactory {

        /** The client's own list, to which an application can still add. */
        private final List<ClientHttpRequestInterceptor> interceptors;

        Factory(ClientHttpRequestFactory direct, List<ClientHttpRequestInterceptor> interceptors) {
            super(direct, interceptors);
            this.interceptors = interceptors;
        }

        @Override
        protected ClientHttpRequest createRequest(URI uri, HttpMethod method, ClientHttpRequestFactory direct) {
            Caller caller = Caller.current();
            if (interceptors.size() == 1
                    && interceptors.getFirst() instanceof PropagationInterceptor own
                    && !own.propagator().carriesContext(caller, uri)) {
                OutgoingCall call = own.propagator().start(caller, method.name(), uri, HttpHeaders.EMPTY, null);
                return new DirectRequest(uri, method, direct, call);
            }
            return super.createRequest(uri, method, direct);
        }
    }

    /** Passes its body to the client's own request, which is created on execution, as an intercepted one is. */
    private static final class DirectRequest extends AbstractClientHttpRequest implements StreamingHttpOutputMessage {

        private final URI uri;
        private final HttpMethod method;
        private final ClientHttpRequestFactory direct;
        private final OutgoingCall call;
        private final FastByteArrayOutputStream written = new FastByteArrayOutputStream();
        private @Nullable Body streamed;

        DirectRequest(URI uri, HttpMethod method, ClientHttpRequestFactory direct, OutgoingCall call) {
            this.uri = uri;
            this.method = method;
            this.direct = direct;
            this.call = call;
        }

        @Override
        public URI getURI() {
            return uri;
        }

        @Override
        public HttpMethod getMethod() {
            return method;
        }

        @Override
        public void setBody(Body body) {
            streamed = body;
        }

        @Override
        protected OutputStream getBodyInternal(HttpHeaders headers) {
            return written;
        }

        @Override
        protected ClientHttpResponse executeInternal(HttpHeaders headers) throws IOException {
            ClientHttpRequest request = direct.createRequest(uri, method);
            headers.forEach(request.getHeaders()::addAll);
            request.getAttributes().putAll(getAttributes());
            if (streamed != null && request instanceof StreamingHttpOutputMessage streaming) {
                streaming.setBody(streamed);
            } else if (streamed != null) {
                streamed.writeTo(request.getBody());
            } else if (written.size() > 0) {
                written.writeTo(request.getBody());
            }
            return PropagationInterceptor.send(call, request, new byte[0], (same, unused) -> request.execute());
        }
    }
}
