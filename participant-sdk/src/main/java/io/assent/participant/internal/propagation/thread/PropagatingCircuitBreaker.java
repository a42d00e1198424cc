package io.assent.participant.internal.propagation.thread;

import io.assent.participant.internal.advice.Advisors;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.cloud.client.circuitbreaker.CircuitBreaker;
import org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory;

/**
 * Runs the work of a Spring Cloud circuit breaker, which usually has a thread pool, in its caller's saga and
 * transaction.
 */
public record PropagatingCircuitBreaker(CircuitBreaker delegate, String id) implements CircuitBreaker {

    /** Returns the advisor that decorates the circuit breakers of every factory. The factory keeps its executors. */
    public static Advisor advisor() {
        MethodInterceptor advice = call -> {
            Object created = call.proceed();
            return created instanceof CircuitBreaker breaker && call.getMethod().getReturnType() == CircuitBreaker.class
                    ? new PropagatingCircuitBreaker(breaker, String.valueOf(call.getArguments()[0]))
                    : created;
        };
        return Advisors.of(Advisors.extensible(CircuitBreakerFactory.class), advice, "create");
    }

    @Override
    public <T> T run(Supplier<T> work, Function<@Nullable Throwable, T> fallback) {
        Handoff task = Handoff.begin("the circuit breaker " + id);
        if (task.isEmpty()) {
            return delegate.run(work, fallback);
        }
        Handoff replacement = Handoff.beginOptional("the fallback of " + id);
        try {
            T result = delegate.run(() -> task.call(work), failure -> {
                task.abandon();
                return replacement.call(() -> fallback.apply(failure));
            });
            task.complete();
            return result;
        } catch (RuntimeException | Error failure) {
            task.abandon();
            throw failure;
        }
    }
}
