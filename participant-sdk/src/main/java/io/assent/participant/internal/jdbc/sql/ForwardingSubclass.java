package io.assent.participant.internal.jdbc.sql;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.util.function.Function;
import org.springframework.cglib.proxy.Callback;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.InvocationHandler;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.NoOp;
import org.springframework.cglib.proxy.ProxyRefDispatcher;
import org.springframework.util.ReflectionUtils;

/**
 * Completes an abstract {@link InterceptedConnection} with a generated subclass, which forwards every JDBC method that
 * the class does not override. HikariCP builds its connections in the same way.
 *
 * <p>The subclass is generated at run time, so it also forwards the default methods that a later JDK adds to {@link
 * Connection}. A handwritten one would inherit those, and skip the driver's implementation.
 *
 * @param <T> the abstract class, which must have exactly one constructor
 */
public final class ForwardingSubclass<T extends InterceptedConnection> {

    // The positions in the array of callbacks.
    private static final int FORWARD = 0;
    private static final int CALL_SUPER = 1;
    private static final int INHERIT = 2;

    private final Class<T> type;
    private final Constructor<?> constructor;

    private ForwardingSubclass(Class<T> type, Callback forward) {
        Enhancer enhancer = new Enhancer();
        enhancer.setSuperclass(type);
        // Applications wrap a connection in a JDK proxy of getClass().getInterfaces(), which omits inherited ones.
        enhancer.setInterfaces(new Class<?>[] {Connection.class});
        enhancer.setUseFactory(false);
        enhancer.setCallbackTypes(new Class<?>[] {forward.getClass(), MethodInterceptor.class, NoOp.class});
        enhancer.setCallbackFilter(ForwardingSubclass::callbackOf);
        Class<?> subclass = enhancer.createClass();
        MethodInterceptor callSuper = (self, method, args, original) -> original.invokeSuper(self, args);
        Enhancer.registerStaticCallbacks(subclass, new Callback[] {forward, callSuper, NoOp.INSTANCE});
        this.type = type;
        this.constructor = subclass.getConstructors()[0];
    }

    /** Generates a subclass whose remaining methods call the target directly, without reflection. */
    public static <T extends InterceptedConnection> ForwardingSubclass<T> toTarget(
            Class<T> type, Function<T, Connection> target) {
        ProxyRefDispatcher forward = self -> target.apply(type.cast(self));
        return new ForwardingSubclass<>(type, forward);
    }

    /**
     * Generates a subclass whose remaining methods call the handler. As in a JDK proxy, a checked exception that the
     * method does not declare becomes an {@link UndeclaredThrowableException}.
     */
    public static <T extends InterceptedConnection> ForwardingSubclass<T> toHandler(
            Class<T> type, InvocationHandler handler) {
        InvocationHandler forward = (self, method, args) -> {
            try {
                return handler.invoke(self, method, args);
            } catch (RuntimeException | Error e) {
                throw e;
            } catch (Throwable e) {
                throw ReflectionUtils.declaresException(method, e.getClass()) ? e : new UndeclaredThrowableException(e);
            }
        };
        return new ForwardingSubclass<>(type, forward);
    }

    private static int callbackOf(Method method) {
        Class<?> owner = method.getDeclaringClass();
        if (owner.isInterface()) {
            return FORWARD;
        }
        // A library that finds a method through getClass() can invoke it only if a public class declares it. The
        // generated subclass therefore redeclares the public methods of non-public classes, and calls super.
        boolean hiddenByItsClass = Modifier.isPublic(method.getModifiers()) && !Modifier.isPublic(owner.getModifiers());
        return hiddenByItsClass ? CALL_SUPER : INHERIT;
    }

    /** Creates a connection with the arguments of the abstract class's constructor. */
    public T newInstance(Object... arguments) {
        try {
            return type.cast(constructor.newInstance(arguments));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Failed to create a " + type.getSimpleName(), e);
        }
    }
}
