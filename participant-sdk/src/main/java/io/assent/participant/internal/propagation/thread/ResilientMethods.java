package io.assent.participant.internal.propagation.thread;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.context.LateCommitWarning;
import java.lang.reflect.Method;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.aspectj.InstantiationModelAwarePointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Adds the SDK's advisors to the proxies of beans that use Resilience4j's annotations or {@link Async}. Their advice
 * can move a method to another thread, where its calls would lose the caller's saga and transaction. It can also
 * replace the method's result, so that the caller never learns of its work.
 *
 * <ul>
 *   <li>A method that returns a future receives {@link FutureAdvice} before, between and after all other advisors.
 *   <li>Any other method with an annotation of Resilience4j is observed as a {@link BlockingCall}.
 *   <li>An {@code @Async} method also causes a warning if it starts before the request's changes have committed.
 * </ul>
 *
 * <p>These positions depend on the other advisors, so this class edits the finished proxy.
 */
public final class ResilientMethods implements SmartInstantiationAwareBeanPostProcessor {

    private static final Pointcut FUTURES = pointcut((method, type) -> MethodTraits.returnsFuture(method)
            && (MethodTraits.usesResilience4j(method, type) || MethodTraits.isAsync(method, type)));
    private static final Pointcut BLOCKING = pointcut(
            (method, type) -> !MethodTraits.returnsFuture(method) && MethodTraits.usesResilience4j(method, type));
    private static final Pointcut ASYNC = pointcut(MethodTraits::isAsync);

    private static final Advisor FIRST = advisor(FUTURES, FutureAdvice::begin);
    private static final Advisor BETWEEN = advisor(FUTURES, FutureAdvice::resume);
    private static final Advisor LAST = advisor(FUTURES, FutureAdvice::attempt);
    private static final Advisor BEFORE_RESILIENCE4J = advisor(BLOCKING, BlockingCall::aroundResilience4j);
    private static final Advisor AFTER_RESILIENCE4J = advisor(BLOCKING, BlockingCall::aroundAttempt);

    private final LateCommitWarning lateCommit = new LateCommitWarning(
            "was started asynchronously",
            "Start it from a @TransactionalEventListener for an event of the @Branch method.");
    private final Advisor asyncAfterBranch = advisor(ASYNC, this::warnIfAfterBranch);

    private static Pointcut pointcut(BiPredicate<Method, Class<?>> methods) {
        return new StaticMethodMatcherPointcut() {
            @Override
            public boolean matches(Method method, Class<?> type) {
                return methods.test(method, type);
            }
        };
    }

    private static Advisor advisor(Pointcut methods, MethodInterceptor advice) {
        return new DefaultPointcutAdvisor(methods, advice);
    }

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Advised proxy && canAddAdvisors(proxy) && hasRelevantAnnotation(bean)) {
            for (int position = proxy.getAdvisorCount() - 1; position > 0; position--) {
                proxy.addAdvisor(position, BETWEEN);
            }
            proxy.addAdvisor(0, FIRST);
            proxy.addAdvisor(0, asyncAfterBranch);
            proxy.addAdvisor(LAST);
            surroundResilience4j(proxy);
        }
        return bean;
    }

    /** A proxy that already has the advisors has been processed as an early reference. */
    private static boolean canAddAdvisors(Advised proxy) {
        return !proxy.isFrozen() && proxy.getTargetSource().isStatic() && proxy.indexOf(FIRST) < 0;
    }

    private static boolean hasRelevantAnnotation(Object bean) {
        return AnnotationPointcuts.mentions(
                AopUtils.getTargetClass(bean),
                annotation ->
                        annotation.startsWith(MethodTraits.RESILIENCE4J) || annotation.equals(Async.class.getName()));
    }

    /**
     * Surrounds only Resilience4j's advisors, so that the advice of a saga or a step, further inside, is part of an
     * attempt.
     */
    private static void surroundResilience4j(Advised proxy) {
        Advisor[] advisors = proxy.getAdvisors();
        int[] positions = IntStream.range(0, advisors.length)
                .filter(position -> isOfResilience4j(advisors[position]))
                .toArray();
        if (positions.length > 0) {
            proxy.addAdvisor(positions[positions.length - 1] + 1, AFTER_RESILIENCE4J);
            proxy.addAdvisor(positions[0], BEFORE_RESILIENCE4J);
        }
    }

    /** The first check keeps the classes of AspectJ from loading in an application without aspects. */
    private static boolean isOfResilience4j(Advisor advisor) {
        return advisor instanceof InstantiationModelAwarePointcutAdvisor
                && advisor.getAdvice() instanceof AbstractAspectJAdvice advice
                && advice.getAspectJAdviceMethod().getDeclaringClass().getName().startsWith(MethodTraits.RESILIENCE4J);
    }

    /** Notices an {@code @Async} method which a request starts between or after its branch methods. */
    private @Nullable Object warnIfAfterBranch(MethodInvocation invocation) throws Throwable {
        TransactionContext context = TransactionContext.current();
        if (context != null
                && !context.isInitiated()
                && !TransactionSynchronizationManager.isActualTransactionActive()
                && ContextState.of(context).incoming().hasUsedChanges()) {
            lateCommit.report(ClassUtils.getQualifiedMethodName(invocation.getMethod()));
        }
        return invocation.proceed();
    }
}
