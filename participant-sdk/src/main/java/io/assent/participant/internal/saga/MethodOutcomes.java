package io.assent.participant.internal.saga;

import java.util.Arrays;
import java.util.Objects;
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
 * Detects that an aspect of the application has skipped a saga, step or compensation method, or has hidden the method's
 * exception.
 *
 * <p>An aspect without an order has the lowest precedence, so it runs between the SDK's advice and the method. This
 * class therefore adds an innermost interceptor, the <i>observer</i>:
 *
 * <pre>the SDK's advice, then the aspect, then the observer, then the method</pre>
 *
 * <p>The observer stores the method's real outcome in the invocation, where the SDK's advice checks it. No order value
 * is certain to place the observer after such an aspect, so this post-processor appends it to the finished proxy.
 */
public final class MethodOutcomes implements SmartInstantiationAwareBeanPostProcessor {

    private sealed interface Outcome {}

    /** The call has not reached the method, or its proxy has no observer. */
    private record NotObserved() implements Outcome {}

    private record Returned() implements Outcome {}

    private record Threw(Throwable failure) implements Outcome {}

    /** The attribute of an invocation that holds the {@link Outcome} of the method's last execution. */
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
        try {
            Object result = invocation.proceed();
            setOutcome(invocation, new Returned());
            return result;
        } catch (Throwable failure) {
            setOutcome(invocation, new Threw(failure));
            throw failure;
        }
    }

    /** Proceeds, and accepts any outcome. The caller can then check it with {@link #rejectHiddenFailure}. */
    static @Nullable Object proceedUnchecked(MethodInvocation invocation) throws Throwable {
        setOutcome(invocation, new NotObserved()); // A retry shares the attributes of the earlier attempt.
        return invocation.proceed();
    }

    /** Proceeds, and throws unless the method itself has run and returned normally. */
    static @Nullable Object proceedAndRequireSuccess(MethodInvocation invocation) throws Throwable {
        Object result = proceedUnchecked(invocation);
        rejectHiddenFailure(invocation);
        if (outcomeOf(invocation) instanceof NotObserved && hasObserver(invocation)) {
            throw new IllegalStateException("An aspect skipped " + nameOf(invocation) + ", which would count as"
                    + " completed. Exclude the method from the aspect, or make the aspect throw.");
        }
        return result;
    }

    /**
     * Throws if an aspect has hidden the method's exception. Call this after {@link #proceedUnchecked} has returned.
     */
    static void rejectHiddenFailure(MethodInvocation invocation) {
        if (outcomeOf(invocation) instanceof Threw(Throwable failure)) {
            throw new IllegalStateException(
                    "An aspect hid the exception of " + nameOf(invocation) + ", which would count as completed. Exclude"
                            + " the method from the aspect, or make the aspect rethrow. The exception was " + failure,
                    failure);
        }
    }

    private static boolean hasObserver(MethodInvocation invocation) {
        return ((ProxyMethodInvocation) invocation).getProxy() instanceof Advised proxy && proxy.indexOf(OBSERVER) >= 0;
    }

    private static void setOutcome(MethodInvocation invocation, Outcome outcome) {
        ((ProxyMethodInvocation) invocation).setUserAttribute(OUTCOME, outcome);
    }

    private static Outcome outcomeOf(MethodInvocation invocation) {
        return (Outcome) Objects.requireNonNull(((ProxyMethodInvocation) invocation).getUserAttribute(OUTCOME));
    }

    private static String nameOf(MethodInvocation invocation) {
        return ClassUtils.getQualifiedMethodName(invocation.getMethod());
    }
}
