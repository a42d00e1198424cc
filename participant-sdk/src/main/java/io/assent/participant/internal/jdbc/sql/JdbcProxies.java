package io.assent.participant.internal.jdbc.sql;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Creates proxies that intercept calls to a driver's JDBC objects. */
public final class JdbcProxies {

    private JdbcProxies() {}

    /**
     * Creates a proxy of the given type with identity-based equality.
     *
     * @param target the proxied object, which only provides {@code toString}
     * @param handler handles all calls except {@code equals}, {@code hashCode} and {@code toString}
     */
    @SuppressWarnings("ReferenceEquality")
    public static <T> T of(Class<T> type, Object target, InvocationHandler handler) {
        InvocationHandler withIdentity = (proxy, method, args) -> switch (method.getName()) {
            case "equals" -> proxy == args[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> target.toString();
            default -> handler.invoke(proxy, method, args);
        };
        return type.cast(
                Proxy.newProxyInstance(JdbcProxies.class.getClassLoader(), new Class<?>[] {type}, withIdentity));
    }

    /** Invokes the method on the target, and rethrows the target's own exception. */
    public static @Nullable Object forward(Object target, Method method, Object @Nullable [] args) throws Throwable {
        try {
            return method.invoke(target, args);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
