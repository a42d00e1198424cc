package io.assent.participant.internal.propagation.thread;

import io.assent.participant.CarriedTransaction;
import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.context.LateCommitWarning;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.saga.SagaContext;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.aspectj.InstantiationModelAwarePointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Runs a method as a {@link Handoff} if its advice can change the thread or replace its result: a method with an
 * annotation of Resilience4j, or one with {@link Async} that returns a future. Any advisor of such a method may continue
 * on another thread. This class therefore puts an advisor of its own before and after each one of the finished proxy,
 * and passes the {@link FutureCall} in an attribute of the invocation. A blocking method has a {@link BlockingAttempt}.
 */
public final class ResilientMethods implements SmartInstantiationAwareBeanPostProcessor {

    private static final String CALL = FutureCall.class.getName();
    private static final String ASYNC_METHOD = WriteWatch.class.getName();
    private static final String RESILIENCE4J = "io.github.resilience4j.";

    /** The call whose advice this thread runs. */
    private static final ThreadLocal<@Nullable FutureCall> ADVISED = new ThreadLocal<>();

    private static final Pointcut FUTURES = pointcut((method, type) ->
            returnsFuture(method) && (has(method, type, RESILIENCE4J) || has(method, type, Async.class.getName())));
    private static final Pointcut BLOCKING =
            pointcut((method, type) -> !returnsFuture(method) && has(method, type, RESILIENCE4J));
    private static final Pointcut ASYNC = pointcut((method, type) -> has(method, type, Async.class.getName()));

    private static final Advisor FIRST = advisor(FUTURES, ResilientMethods::begin);
    private static final Advisor BETWEEN = advisor(FUTURES, ResilientMethods::resume);
    private static final Advisor LAST = advisor(FUTURES, ResilientMethods::attempt);
    private static final Advisor FIRST_OF_BLOCKING = advisor(BLOCKING, BlockingAttempt::observeAdvice);
    private static final Advisor LAST_OF_BLOCKING = advisor(BLOCKING, BlockingAttempt::run);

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

    private static boolean returnsFuture(Method method) {
        return method.getReturnType() != Object.class
                && method.getReturnType().isAssignableFrom(CompletableFuture.class);
    }

    private static boolean has(Method method, Class<?> type, String annotationPrefix) {
        return Stream.<AnnotatedElement>of(AopUtils.getMostSpecificMethod(method, type), type)
                .flatMap(element ->
                        MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).stream())
                .anyMatch(annotation -> annotation.getType().getName().startsWith(annotationPrefix));
    }

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Advised proxy
                && !proxy.isFrozen()
                && proxy.getTargetSource().isStatic()
                && proxy.indexOf(FIRST) < 0
                && AnnotationPointcuts.mentions(
                        AopUtils.getTargetClass(bean),
                        annotation ->
                                annotation.startsWith(RESILIENCE4J) || annotation.equals(Async.class.getName()))) {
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

    /** The advice of a saga or a step runs further inside, so that it is part of an attempt. */
    private static void surroundResilience4j(Advised proxy) {
        Advisor[] advisors = proxy.getAdvisors();
        int[] positions = IntStream.range(0, advisors.length)
                .filter(position -> isOfResilience4j(advisors[position]))
                .toArray();
        if (positions.length > 0) {
            proxy.addAdvisor(positions[positions.length - 1] + 1, LAST_OF_BLOCKING);
            proxy.addAdvisor(positions[0], FIRST_OF_BLOCKING);
        }
    }

    /** The first check keeps the classes of AspectJ from loading in an application without aspects. */
    private static boolean isOfResilience4j(Advisor advisor) {
        return advisor instanceof InstantiationModelAwarePointcutAdvisor
                && advisor.getAdvice() instanceof AbstractAspectJAdvice advice
                && advice.getAspectJAdviceMethod().getDeclaringClass().getName().startsWith(RESILIENCE4J);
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

    /** Returns the call whose advice this thread runs, if it has a saga or a transaction. */
    static @Nullable FutureCall advised() {
        return ADVISED.get();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The proxy returns it with the type of the method.
    private static @Nullable Object begin(MethodInvocation invocation) throws Throwable {
        boolean inTransaction = TransactionContext.current() != null
                || CarriedTransaction.current() != null
                || WriteWatch.asyncMethod() != null;
        if (SagaContext.current() == null && !inTransaction) {
            return invocation.proceed();
        }
        Method method = invocation.getMethod();
        // As with a local transaction, a method with only @Async is independent of its caller's.
        Handoff task = Handoff.begin(
                "the future of " + ClassUtils.getQualifiedMethodName(method),
                has(method, SpringTransactions.targetClass(invocation), RESILIENCE4J));
        if (inTransaction && task.transaction() == null) {
            ((ProxyMethodInvocation) invocation)
                    .setUserAttribute(ASYNC_METHOD, ClassUtils.getQualifiedMethodName(method));
        }
        if (task.isEmpty()) {
            return invocation.proceed();
        }
        FutureCall call = new FutureCall(task);
        ((ProxyMethodInvocation) invocation).setUserAttribute(CALL, call);
        SagaContext.Scope bound = call.bind();
        SagaContext.Scope advising = advise(call);
        try (bound;
                advising) {
            return call.start(invocation);
        }
    }

    private static @Nullable Object resume(MethodInvocation invocation) throws Throwable {
        Object state = ((ProxyMethodInvocation) invocation).getUserAttribute(CALL);
        if (state instanceof FutureCall call) {
            SagaContext.Scope bound = call.bind();
            SagaContext.Scope advising = advise(call);
            try (bound;
                    advising) {
                return invocation.proceed();
            }
        }
        return invocation.proceed();
    }

    private static @Nullable Object attempt(MethodInvocation invocation) throws Throwable {
        SagaContext.Scope inMethod = advise(null);
        TransactionContext.Scope named = WriteWatch.bindAsyncMethod(
                (String) ((ProxyMethodInvocation) invocation).getUserAttribute(ASYNC_METHOD))::run;
        try (inMethod;
                named) {
            return ((ProxyMethodInvocation) invocation).getUserAttribute(CALL) instanceof FutureCall call
                    ? call.attempt(invocation)
                    : invocation.proceed();
        }
    }

    private static SagaContext.Scope advise(@Nullable FutureCall call) {
        FutureCall before = ADVISED.get();
        ADVISED.set(call);
        return () -> ADVISED.set(before);
    }
}
