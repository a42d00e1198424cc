package io.assent.participant.internal.jdbc.sql;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.springframework.cglib.proxy.Callback;
import org.springframework.cglib.proxy.Dispatcher;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.NoOp;

/**
 * Creates proxies of JDBC objects that intercept a few methods, and call the target directly for all others. That is
 * cheaper than the reflection of {@link JdbcProxies}.
 */
public final class PartialProxies {

    // The positions in the array of callbacks.
    private static final int FORWARD = 0;
    private static final int INTERCEPT = 1;
    private static final int INHERIT = 2;

    private final Predicate<Method> intercepted;

    /** A generated class for each JDBC interface. */
    private final Map<Class<?>, Factory> factories = new ConcurrentHashMap<>();

    /** The superclass of the proxies, which places them in the SDK's class loader. */
    static class Base {}

    public PartialProxies(Predicate<Method> intercepted) {
        this.intercepted = intercepted;
    }

    /** Creates a proxy with identity-based equality. The handler receives null if a method has no arguments. */
    public <T> T of(Class<T> type, Object target, InvocationHandler handler) {
        // get() never locks, whereas computeIfAbsent can lock even for a present key if two keys share a hash bucket.
        Factory known = factories.get(type);
        Factory factory = known != null ? known : factories.computeIfAbsent(type, this::generate);
        return type.cast(factory.newInstance(callbacks(target, handler)));
    }

    private static Callback[] callbacks(Object target, InvocationHandler handler) {
        Dispatcher forward = () -> target;
        MethodInterceptor intercept =
                (proxy, method, args, _) -> handler.invoke(proxy, method, args.length == 0 ? null : args);
        return new Callback[] {forward, intercept, NoOp.INSTANCE};
    }

    private Factory generate(Class<?> type) {
        Enhancer enhancer = new Enhancer();
        enhancer.setSuperclass(Base.class);
        enhancer.setInterfaces(new Class<?>[] {type});
        enhancer.setCallbackFilter(this::callbackOf);
        // The proxy created here serves only as a factory for others, so its target and its handler are placeholders.
        enhancer.setCallbacks(callbacks(type, (proxy, method, args) -> proxy));
        return (Factory) enhancer.create();
    }

    private int callbackOf(Method method) {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("toString") ? FORWARD : INHERIT;
        }
        return intercepted.test(method) ? INTERCEPT : FORWARD;
    }
}
