package io.assent.participant.internal.saga.async;

import io.assent.participant.internal.saga.SagaTask;
import io.assent.participant.saga.SagaContext;
import java.lang.reflect.Modifier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.cloud.client.circuitbreaker.CircuitBreaker;
import org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory;

/** Runs the work of a Spring Cloud circuit breaker, which usually has a thread pool, as a {@link SagaTask}. */
public final class SagaCircuitBreaker implements CircuitBreaker {

    private final CircuitBreaker delegate;
    private final String id;

    private SagaCircuitBreaker(CircuitBreaker delegate, String id) {
        this.delegate = delegate;
        this.id = id;
    }

    /** Returns the advisor that decorates the circuit breakers of every factory. The factory keeps its executors. */
    public static Advisor advisor() {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
            Object created = call.proceed();
            return created instanceof CircuitBreaker breaker && call.getMethod().getReturnType() == CircuitBreaker.class
                    ? new SagaCircuitBreaker(breaker, String.valueOf(call.getArguments()[0]))
                    : created;
        });
        advisor.setMappedName("create");
        advisor.setClassFilter(
                type -> CircuitBreakerFactory.class.isAssignableFrom(type) && !Modifier.isFinal(type.getModifiers()));
        return advisor;
    }

    @Override
    public <T> T run(Supplier<T> work, Function<@Nullable Throwable, T> fallback) {
        SagaContext saga = SagaContext.current();
        if (saga == null) {
            Handoff handoff = Handoff.capture();
            return delegate.run(() -> within(handoff.bind(), work), fallback);
        }
        SagaTask task = SagaTask.begin(saga, "the circuit breaker " + id);
        try {
            T result = delegate.run(() -> within(task.bind(), work), failure -> {
                task.abandon();
                return within(saga.bind(), () -> fallback.apply(failure));
            });
            task.complete();
            return result;
        } catch (RuntimeException | Error failure) {
            task.abandon();
            throw failure;
        }
    }

    private static <T> T within(SagaContext.Scope scope, Supplier<T> work) {
        try (scope) {
            return work.get();
        }
    }
}
