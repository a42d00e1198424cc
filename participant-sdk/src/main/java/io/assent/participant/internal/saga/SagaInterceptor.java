package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.Sagas;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * The advice of {@link Saga}. It runs the method in a {@link SagaScope}, or as a {@link KeyedSaga} if the call has an
 * idempotency key.
 */
public final class SagaInterceptor implements MethodInterceptor {

    private final Supplier<SagaLifecycle> sagas;
    private final MethodCache<SagaSettings> settings;
    private final CallerContext callerContext;

    /**
     * Creates the advice.
     *
     * @param sagas resolved when a method is first called
     * @param beans resolves the placeholders in annotations
     */
    public SagaInterceptor(Supplier<Sagas> sagas, ConfigurableListableBeanFactory beans) {
        this.sagas = SingletonSupplier.of(() -> SagaLifecycle.of(sagas.get()));
        this.callerContext = new CallerContext(beans);
        this.settings = new MethodCache<>(invocation -> SagaSettings.of(
                AnnotationPointcuts.require(invocation, Saga.class),
                SpringTransactions.targetClass(invocation),
                invocation.getMethod(),
                beans::resolveEmbeddedValue));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        SagaSettings config = settings.get(invocation);
        Predicate<@Nullable Object> isError = ErrorResponses.watchForError(invocation);
        SagaScope.Work<@Nullable Object, Throwable> work = () -> {
            Object returned = config.arguments() == null
                    ? MethodOutcomes.proceedUnchecked(invocation)
                    : RepeatedCall.outside(() -> MethodOutcomes.proceedUnchecked(invocation));
            Object result = config.returnsFuture() && returned instanceof Future<?> future ? await(future) : returned;
            // If an aspect of the application has swallowed the method's exception, the saga must not close. An error
            // response needs no such check, because it cancels the saga anyway.
            if (!isError.test(result)) {
                MethodOutcomes.rejectHiddenFailure(invocation);
            }
            return result;
        };
        KeyedCall call = keyedCallOf(invocation, config);
        Object result = call.definition().idempotencyKey() == null
                ? SagaScope.of(call.definition(), config.propagation()).run(sagas.get(), work, isError)
                : new KeyedSaga(sagas.get(), call).run(work, isError);
        return config.returnsFuture() ? CompletableFuture.completedFuture(result) : result;
    }

    private KeyedCall keyedCallOf(MethodInvocation invocation, SagaSettings config) {
        StepArguments stored = config.arguments();
        String repeatedKey = stored == null ? null : RepeatedCall.keyOf(config.name());
        SagaDefinition definition = repeatedKey == null
                ? config.definitionOf(invocation)
                : config.definitionOfRepeated(invocation, repeatedKey);
        if (stored != null && definition.idempotencyKey() == null) {
            throw new IllegalArgumentException("The saga \"" + config.name() + "\" has autoResume, but this call has a"
                    + " null or blank idempotency key, so each retry would be finished too. Require the key.");
        }
        return new KeyedCall(
                definition,
                invocation.getMethod().getReturnType() != void.class,
                config.result(),
                config.finalExceptions(),
                stored == null || repeatedKey != null
                        ? null
                        : callerContext.prependTo(stored.write(invocation.getArguments())),
                repeatedKey);
    }

    /**
     * Waits for the future inside the saga, so that a failed future cancels it. This blocks no additional thread: the
     * advice of {@code @Async} would wait on the same thread, but only after the saga has ended.
     */
    private static @Nullable Object await(Future<?> future) throws Throwable {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw Objects.requireNonNullElse(e.getCause(), e);
        }
    }
}
