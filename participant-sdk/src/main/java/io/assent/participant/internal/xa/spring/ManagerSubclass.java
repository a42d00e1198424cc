package io.assent.participant.internal.xa.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Set;
import org.springframework.aop.support.AopUtils;
import org.springframework.cglib.core.SpringNamingPolicy;
import org.springframework.cglib.proxy.Callback;
import org.springframework.cglib.proxy.CallbackFilter;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.NoOp;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ReflectionUtils;

/**
 * Copies a transaction manager into a generated subclass whose template methods can be intercepted.
 *
 * <p>Those methods are the only place where the definition of a programmatic transaction is visible. Spring does not
 * pass it to listeners, a class proxy cannot intercept the final {@code getTransaction}, and an interface proxy could
 * not be injected as a {@code JpaTransactionManager}.
 */
final class ManagerSubclass {

    static final String BEGIN = "doBegin";
    static final String SYNCHRONIZE = "prepareSynchronization";
    static final String CLEAN_UP = "doCleanupAfterCompletion";

    private static final Set<String> INTERCEPTED = Set.of(BEGIN, SYNCHRONIZE, CLEAN_UP);

    /**
     * Returns the index of a method's callback: 1 for the interceptor, or 0 for {@code NoOp}, which intercepts nothing.
     */
    private static final CallbackFilter FILTER = method -> isIntercepted(method) ? 1 : 0;

    private ManagerSubclass() {}

    /** Returns whether the manager's class can be extended and its template methods overridden. */
    static boolean supports(AbstractPlatformTransactionManager manager) {
        return !AopUtils.isAopProxy(manager)
                && !(manager instanceof Factory)
                && !Modifier.isFinal(manager.getClass().getModifiers())
                && !manager.getClass().isSealed()
                && Arrays.stream(manager.getClass().getDeclaredConstructors())
                        .anyMatch(constructor -> !Modifier.isPrivate(constructor.getModifiers()))
                && Arrays.stream(ReflectionUtils.getAllDeclaredMethods(manager.getClass()))
                        .filter(ManagerSubclass::isIntercepted)
                        .noneMatch(method -> Modifier.isFinal(method.getModifiers()));
    }

    private static boolean isIntercepted(Method method) {
        return INTERCEPTED.contains(method.getName())
                && ReflectionUtils.findMethod(
                                AbstractPlatformTransactionManager.class, method.getName(), method.getParameterTypes())
                        != null;
    }

    /**
     * Returns a copy with the same state and its own list of listeners, whose template methods are not yet intercepted.
     */
    static AbstractPlatformTransactionManager copy(AbstractPlatformTransactionManager manager) {
        Enhancer enhancer = new Enhancer();
        enhancer.setSuperclass(manager.getClass());
        enhancer.setNamingPolicy(SpringNamingPolicy.INSTANCE);
        enhancer.setCallbackFilter(FILTER);
        enhancer.setCallbackTypes(new Class<?>[] {NoOp.class, MethodInterceptor.class});
        Class<?> subclass = enhancer.createClass();
        AbstractPlatformTransactionManager copy =
                (AbstractPlatformTransactionManager) new SpringObjenesis().newInstance(subclass);
        ReflectionUtils.doWithFields(
                manager.getClass(),
                field -> {
                    ReflectionUtils.makeAccessible(field);
                    field.set(copy, field.get(manager));
                },
                field -> !Modifier.isStatic(field.getModifiers()));
        copy.setTransactionExecutionListeners(new ArrayList<>(manager.getTransactionExecutionListeners()));
        return copy;
    }

    /** Routes the template methods of a copy through the interceptor. */
    static void intercept(AbstractPlatformTransactionManager copy, MethodInterceptor interceptor) {
        ((Factory) copy).setCallbacks(new Callback[] {NoOp.INSTANCE, interceptor});
    }
}
