package io.assent.participant.internal.propagation.thread;

import io.assent.participant.internal.saga.SagaMethods;
import io.assent.participant.internal.saga.SagaTask;
import io.assent.participant.saga.SagaContext;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.util.ClassUtils;

/**
 * A run of a blocking Resilience4j method that has returned in a saga. Advice can still reject the result, and then
 * retry, throw or fall back. Each of these abandons the attempt's task.
 */
record BlockingAttempt(SagaTask task, @Nullable Object result) {

    private static final String LATEST = Latest.class.getName();

    /** The attempt whose result the advice of one call holds. */
    private static final class Latest {

        private final AtomicReference<@Nullable BlockingAttempt> attempt = new AtomicReference<>();

        void abandon() {
            BlockingAttempt discarded = attempt.getAndSet(null);
            if (discarded != null) {
                discarded.task.abandon();
            }
        }
    }

    /** Runs Resilience4j's advice. */
    static @Nullable Object observeAdvice(MethodInvocation invocation) throws Throwable {
        Latest latest = new Latest();
        ((ProxyMethodInvocation) invocation).setUserAttribute(LATEST, latest);
        Object result;
        try {
            result = invocation.proceed();
        } catch (Throwable failure) {
            latest.abandon();
            throw failure;
        }
        BlockingAttempt attempt = latest.attempt.get();
        // Advice returns a decorator in place of a reactive result.
        if (attempt != null
                && !Objects.equals(attempt.result, result)
                && !SagaMethods.isAsynchronous(invocation.getMethod().getReturnType())) {
            latest.abandon();
        }
        return result;
    }

    /** Runs the method and its remaining advice. */
    static @Nullable Object run(MethodInvocation invocation) throws Throwable {
        SagaContext saga = SagaContext.current();
        if (saga == null || !(((ProxyMethodInvocation) invocation).getUserAttribute(LATEST) instanceof Latest latest)) {
            return invocation.proceed();
        }
        latest.abandon();
        SagaTask task = SagaTask.beginOptional(saga, ClassUtils.getQualifiedMethodName(invocation.getMethod()));
        Object result = task.run(invocation::proceed);
        latest.attempt.set(new BlockingAttempt(task, result));
        return result;
    }
}
