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
 * One call of a method that has an annotation of Resilience4j and returns no future.
 *
 * <p>Resilience4j can discard a result that the method has returned, and then retry, throw or fall back. In a saga,
 * that attempt may have run steps of which the application never learns. Each attempt is therefore a {@link SagaTask}.
 * If its result is discarded, the task is <i>abandoned</i>, so that the saga treats the results of its calls as lost.
 *
 * <p>{@link ResilientMethods} installs {@link #aroundResilience4j} outside Resilience4j's advice, and
 * {@link #aroundAttempt} inside it.
 */
final class BlockingCall {

    /** The attribute of the invocation in which the outer advice passes the call to the inner one. */
    private static final String CALL = BlockingCall.class.getName();

    /** A run of the method that has returned normally. */
    private record Attempt(SagaTask task, @Nullable Object result) {}

    /** The last attempt that has returned normally, or null if there is none or it has been abandoned. */
    private final AtomicReference<@Nullable Attempt> latest = new AtomicReference<>();

    private BlockingCall() {}

    /** Runs Resilience4j's advice, and abandons the last attempt unless the caller receives its result. */
    static @Nullable Object aroundResilience4j(MethodInvocation invocation) throws Throwable {
        BlockingCall call = new BlockingCall();
        ((ProxyMethodInvocation) invocation).setUserAttribute(CALL, call);
        Object result;
        try {
            result = invocation.proceed();
        } catch (Throwable failure) {
            call.abandonLatest();
            throw failure;
        }
        Attempt attempt = call.latest.get();
        boolean otherResult = attempt != null && !Objects.equals(attempt.result(), result);
        // Resilience4j wraps a reactive result in a decorator, so such a result differs even if it is not discarded.
        if (otherResult && !SagaMethods.isAsynchronous(invocation.getMethod().getReturnType())) {
            call.abandonLatest();
        }
        return result;
    }

    /** Runs the method and its remaining advice as one attempt. A retry abandons the previous attempt. */
    static @Nullable Object aroundAttempt(MethodInvocation invocation) throws Throwable {
        SagaContext saga = SagaContext.current();
        if (saga == null
                || !(((ProxyMethodInvocation) invocation).getUserAttribute(CALL) instanceof BlockingCall call)) {
            return invocation.proceed();
        }
        call.abandonLatest();
        SagaTask task = SagaTask.beginOptional(saga, ClassUtils.getQualifiedMethodName(invocation.getMethod()));
        Object result = task.run(invocation::proceed);
        call.latest.set(new Attempt(task, result));
        return result;
    }

    private void abandonLatest() {
        Attempt discarded = latest.getAndSet(null);
        if (discarded != null) {
            discarded.task().abandon();
        }
    }
}
