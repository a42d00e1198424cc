package io.assent.participant.internal.jdbc;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Objects that stand for a JDBC object of the driver and see what is called on it. */
final class JdbcProxies {

    private JdbcProxies() {}

    /**
     * A proxy of this type; it is equal to itself only.
     *
     * @param target what it stands for
     * @param calls does what is called on it
     */
    static <T> T of(Class<T> type, Object target, InvocationHandler calls) {
        InvocationHandler withIdentity = (proxy, method, args) -> switch (method.getName()) {
            case "equals" -> proxy == args[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> target.toString();
            default -> calls.invoke(proxy, method, args);
        };
        return type.cast(
                Proxy.newProxyInstance(JdbcProxies.class.getClassLoader(), new Class<?>[] {type}, withIdentity));
    }

    /** Passes a call on, and throws what it throws. */
    static @Nullable Object pass(Object target, Method method, Object @Nullable [] args) throws Throwable {
        try {
            return method.invoke(target, args);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
