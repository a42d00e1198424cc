package io.assent.participant.internal.saga;

import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;

/**
 * Observes how a method with a saga annotation ends. An aspect without an order runs inside the SDK's advice, where it
 * can hide the method's exception or skip the method. No order is later than that of such an aspect, so this class
 * appends its advisor to the finished proxy.
 */
public final class MethodOutcomes implements SmartInstantiationAwareBeanPostProcessor {

    /** The attribute of an invocation that holds the method's last exception, or true after a normal return. */
    private static final String OUTCOME = MethodOutcomes.class.getName();

    private static final Advisor OBSERVER = new DefaultPointcutAdvisor(
            new ComposablePointcut(SagaMethods.SAGAS).union(SagaMethods.STEPS).union(SagaMethods.COMPENSATIONS),
            (MethodInterceptor) MethodOutcomes::observe);

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Advised proxy
                && !proxy.isFrozen()
                && Arrays.stream(proxy.getAdvisors()).anyMatch(MethodOutcomes::isSagaAdvisor)
                && proxy.indexOf(OBSERVER) < 0) {
            proxy.addAdvisor(OBSERVER);
        }
        return bean;
    }

    private static boolean isSagaAdvisor(Advisor advisor) {
        Pointcut pointcut = advisor instanceof PointcutAdvisor candidate ? candidate.getPointcut() : null;
        return SagaMethods.SAGAS.equals(pointcut)
                || SagaMethods.STEPS.equals(pointcut)
                || SagaMethods.COMPENSATIONS.equals(pointcut);
    }

    private static @Nullable Object observe(MethodInvocation invocation) throws Throwable {
        ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
        try {
            Object result = call.proceed();
            call.setUserAttribute(OUTCOME, true);
            return result;
        } catch (Throwable failure) {
            call.setUserAttribute(OUTCOME, failure);
            throw failure;
        }
    }

    /** Proceeds without the outcome of an earlier attempt. */
    static @Nullable Object proceed(MethodInvocation invocation) throws Throwable {
        ((ProxyMethodInvocation) invocation).setUserAttribute(OUTCOME, null);
        return invocation.proceed();
    }

    /** Proceeds, and throws unless the method itself has run and returned normally. */
    static @Nullable Object proceedToMethod(MethodInvocation invocation) throws Throwable {
        Object result = proceed(invocation);
        rejectHiddenFailure(invocation);
        ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
        if (call.getUserAttribute(OUTCOME) == null
                && call.getProxy() instanceof Advised proxy
                && proxy.indexOf(OBSERVER) >= 0) {
            throw new IllegalStateException("An aspect skipped " + nameOf(invocation) + ", which would count as"
                    + " completed. Exclude the method from the aspect, or make the aspect throw.");
        }
        return result;
    }

    /** Throws if the method has thrown, although {@link #proceed} has returned. */
    static void rejectHiddenFailure(MethodInvocation invocation) {
        if (((ProxyMethodInvocation) invocation).getUserAttribute(OUTCOME) instanceof Throwable failure) {
            throw new IllegalStateException(
                    "An aspect hid the exception of " + nameOf(invocation) + ", which would count as completed. Exclude"
                            + " the method from the aspect, or make the aspect rethrow. The exception was " + failure,
                    failure);
        }
    }

    private static String nameOf(MethodInvocation invocation) {
        return ClassUtils.getQualifiedMethodName(invocation.getMethod());
    }
}
