package io.assent.participant.internal.propagation.thread;

import io.assent.participant.internal.advice.Advisors;
import io.assent.participant.saga.SagaContext;
import io.github.resilience4j.core.functions.CheckedSupplier;
import io.github.resilience4j.spring6.fallback.FallbackDecorators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;

/**
 * Runs the {@code fallbackMethod} of a {@link FutureCall} in its saga. Resilience4j calls that method past the proxy,
 * on the thread that fails the future, so this class binds the saga while the future fails.
 */
public final class FallbackPropagation {

    private FallbackPropagation() {}

    /** Returns the advisor for Resilience4j's bean that attaches fallbacks. */
    public static Advisor advisor() {
        return Advisors.of(FallbackDecorators.class::isAssignableFrom, FallbackPropagation::decorate, "decorate");
    }

    private static @Nullable Object decorate(MethodInvocation invocation) throws Throwable {
        FutureCall call = FutureAdvice.advised();
        @Nullable Object[] arguments = invocation.getArguments();
        if (call != null && arguments[1] instanceof CheckedSupplier<?> primary) {
            arguments[1] = (CheckedSupplier<@Nullable Object>) () -> {
                call.beforePrimary();
                Object result = primary.get();
                return result instanceof CompletionStage<?> stage ? failingInSaga(stage, call) : result;
            };
        }
        return invocation.proceed();
    }

    private static CompletableFuture<@Nullable Object> failingInSaga(CompletionStage<?> stage, FutureCall call) {
        CompletableFuture<@Nullable Object> future = new CompletableFuture<>();
        var _ = stage.whenComplete((result, failure) -> {
            if (failure == null) {
                future.complete(result);
                return;
            }
            call.beforeFallback();
            SagaContext.Scope bound = call.bind();
            try (bound) {
                future.completeExceptionally(failure);
            }
        });
        return future;
    }
}
