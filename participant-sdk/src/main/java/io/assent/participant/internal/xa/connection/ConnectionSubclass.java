package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cglib.proxy.Callback;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.NoOp;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ClassUtils;

/**
 * Gives a connection of the SDK the type that a pool's {@code getConnection} declares. Druid declares its own class, so
 * code that uses the pool by its class would otherwise fail with a {@link ClassCastException}.
 */
final class ConnectionSubclass {

    private static final SpringObjenesis OBJENESIS = new SpringObjenesis();

    /** One generated class for each kind of pool. */
    private static final Map<Class<?>, Class<?>> SUBCLASSES = new ConcurrentHashMap<>();

    private ConnectionSubclass() {}

    /** Returns the connection as an instance of the type. Methods beyond JDBC work if it unwraps to that type. */
    static Object of(Class<?> type, Connection connection) {
        if (type.isInstance(connection) || Modifier.isFinal(type.getModifiers())) {
            return connection;
        }
        MethodInterceptor forward = (proxy, method, args, _) -> {
            if (method.getName().equals("toString")) {
                return connection.toString();
            }
            Method standard =
                    ClassUtils.getMethodIfAvailable(Connection.class, method.getName(), method.getParameterTypes());
            return standard != null
                    ? JdbcProxies.forward(connection, standard, args)
                    : JdbcProxies.forward(connection.unwrap(type), method, args);
        };
        Factory instance =
                (Factory) OBJENESIS.newInstance(SUBCLASSES.computeIfAbsent(type, ConnectionSubclass::generate));
        instance.setCallbacks(new Callback[] {forward, NoOp.INSTANCE});
        return instance;
    }

    private static Class<?> generate(Class<?> type) {
        Enhancer enhancer = new Enhancer();
        enhancer.setSuperclass(type);
        enhancer.setCallbackTypes(new Class<?>[] {MethodInterceptor.class, NoOp.class});
        enhancer.setCallbackFilter(method -> method.getDeclaringClass() == Object.class ? 1 : 0);
        return enhancer.createClass();
    }
}
