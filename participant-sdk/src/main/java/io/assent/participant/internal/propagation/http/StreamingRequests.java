package io.assent.participant.internal.propagation.http;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.ConfigurablePropertyAccessor;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;

/**
 * Lets a client with the {@link PropagationInterceptor} stream the body of a request that carries neither a transaction
 * nor a saga.
 *
 * <p>Spring buffers every request of a client that has an interceptor, and offers no hook to decide this for one
 * request. This class therefore puts a {@link StreamingRequestFactory} into the private field in which a client caches
 * its intercepting factory. If that field is missing or is reset, the client buffers its requests and still propagates.
 *
 * <p>A {@code RestClient} bean receives the factory at once. A builder bean is replaced by a proxy, which installs it
 * in each client that the builder creates.
 */
public final class StreamingRequests implements BeanPostProcessor {

    private static final String CACHED_FACTORY = "interceptingRequestFactory";
    static final String REST_CLIENT_FACTORY = "clientRequestFactory";

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        // Only Spring's own classes are adapted. The application may inject another implementation by its class, which
        // a proxy of the interface would not match.
        if (!bean.getClass().getPackageName().equals(RestClient.class.getPackageName())) {
            return bean;
        }
        if (bean instanceof RestClient) {
            installFactory(bean, REST_CLIENT_FACTORY);
        }
        return bean instanceof RestClient.Builder ? proxyFor(bean, RestClient.Builder.class) : bean;
    }

    /** Returns whether the bean is a proxy that this class has created around one of Spring's builders or clients. */
    static boolean isProxy(Object bean) {
        return Proxy.isProxyClass(bean.getClass())
                && Proxy.getInvocationHandler(bean).getClass().getNestHost() == StreamingRequests.class;
    }

    /**
     * Proxies a builder or a client, so that each client from {@code build()}, also after {@code mutate()}, gets the
     * factory.
     */
    @SuppressWarnings("ReferenceEquality")
    private static Object proxyFor(Object target, Class<?> type) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (ReflectionUtils.isEqualsMethod(method) && arguments[0] == proxy) {
                return true;
            }
            Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
            if (result == target) {
                return proxy; // The builder's methods return the builder.
            }
            if (result instanceof RestClient.Builder) {
                return proxyFor(result, RestClient.Builder.class);
            }
            return result instanceof RestClient && installFactory(result, REST_CLIENT_FACTORY)
                    ? proxyFor(result, RestClient.class)
                    : result;
        });
    }

    /**
     * Gives a {@code RestClient} or {@code RestTemplate} the streaming factory, and returns whether that was possible.
     *
     * @param factoryField the name of the field that has the client's underlying request factory
     */
    static boolean installFactory(Object client, String factoryField) {
        ConfigurablePropertyAccessor fields = PropertyAccessorFactory.forDirectFieldAccess(client);
        boolean hasExpectedFields =
                Stream.of(CACHED_FACTORY, "interceptors", factoryField).allMatch(fields::isReadableProperty);
        if (!hasExpectedFields || hasOwnBufferingRule(fields)) {
            return false;
        }
        if (fields.getPropertyValue(factoryField) instanceof ClientHttpRequestFactory direct
                && fields.getPropertyValue("interceptors") instanceof List<?> list) {
            @SuppressWarnings("unchecked") // Both clients declare the field with this type.
            List<ClientHttpRequestInterceptor> interceptors = (List<ClientHttpRequestInterceptor>) list;
            fields.setPropertyValue(CACHED_FACTORY, new StreamingRequestFactory(direct, interceptors));
            return true;
        }
        return false;
    }

    private static boolean hasOwnBufferingRule(ConfigurablePropertyAccessor fields) {
        return fields.isReadableProperty("bufferingPredicate") && fields.getPropertyValue("bufferingPredicate") != null;
    }
}
