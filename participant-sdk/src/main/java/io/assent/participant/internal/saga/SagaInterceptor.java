package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.Sagas;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.StringValueResolver;
import org.springframework.util.function.SingletonSupplier;

/** The advice of {@link Saga}. */
public final class SagaInterceptor implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(SagaInterceptor.class);

    private final Supplier<Sagas> sagas;
    private final MethodCache<Settings> settings;
    private final MethodWatcher watcher;

    /** The settings of one method, with placeholders resolved. */
    record Settings(String name, Duration timeout) {

        static Settings of(Saga annotation, Class<?> type, Method method, StringValueResolver placeholders) {
            String name =
                    annotation.name().isEmpty() ? type.getSimpleName() + "." + method.getName() : annotation.name();
            Duration timeout =
                    DurationStyle.detectAndParse(String.valueOf(placeholders.resolveStringValue(annotation.timeout())));
            LraClient.checkSettings(name, timeout);
            return new Settings(name, timeout);
        }
    }

    /**
     * Creates the advice.
     *
     * @param sagas resolved when a method is first called
     */
    public SagaInterceptor(Supplier<Sagas> sagas, ConfigurableListableBeanFactory beans) {
        this.sagas = SingletonSupplier.of(sagas);
        this.settings = new MethodCache<>(invocation -> Settings.of(
                AnnotationPointcuts.require(invocation, Saga.class),
                SpringTransactions.targetClass(invocation),
                invocation.getMethod(),
                beans::resolveEmbeddedValue));
        this.watcher = new MethodWatcher(beans);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Settings method = settings.get(invocation);
        if (TransactionContext.current() != null
                || (TransactionSynchronizationManager.isActualTransactionActive()
                        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly())) {
            throw new IllegalTransactionStateException("The saga \"" + method.name() + "\" cannot run inside a"
                    + " transaction, which could roll back after the saga has closed. Remove @Transactional and"
                    + " @DistributedTransactional from its callers, and make their changes a step.");
        }
        Predicate<@Nullable Object> isError = ErrorResponses.watch();
        UnpropagatedWork.WatchedMethod watched = watcher.watch(
                AopUtils.getMostSpecificMethod(invocation.getMethod(), SpringTransactions.targetClass(invocation)));
        long startedAt = System.nanoTime();
        String saga = sagas.get().start(method.name(), method.timeout());
        Object result;
        boolean failed;
        Map<String, String> receipts;
        SagaContext context = SagaContext.of(saga);
        SagaWork work = SagaWork.beginInitiator(context, SagaContext.current());
        SagaContext.Scope bound = context.bind();
        try (bound) {
            SagaContext.Scope running = watched.enter(context);
            try (running) {
                result = MethodOutcomes.proceed(invocation);
            }
            SagaMethods.requireFinished(result, "The saga \"" + method.name() + "\"");
            // A controller that reports a failure must not keep the steps. MicroProfile LRA has the same rule.
            failed = isError.test(result);
            receipts = work.receipts().asHeader();
            if (!failed) {
                MethodOutcomes.rejectHiddenFailure(invocation);
                requireKnownSteps(work, method.name());
            }
        } catch (Throwable failure) {
            if (Duration.ofNanos(System.nanoTime() - startedAt).compareTo(method.timeout()) > 0) {
                // A step that arrives too late responds with 409, which looks like a rejection by the application.
                LOG.warn(
                        "A saga has failed after its timeout expired: saga={} name={} timeout={}",
                        context,
                        method.name(),
                        method.timeout());
            }
            cancel(saga, method.name(), failure);
            throw failure;
        }
        if (failed) {
            sagas.get().cancel(saga);
        } else if (sagas.get() instanceof LraClient coordinators) {
            coordinators.closeWithReceipts(context, receipts);
        } else {
            sagas.get().close(saga);
        }
        return result;
    }

    private static void requireKnownSteps(SagaWork work, String name) {
        work.firstDoubt().ifPresent(doubt -> {
            throw SagaWork.cancelled("\"" + name + "\"", doubt);
        });
    }

    private void cancel(String saga, String name, Throwable failure) {
        boolean interrupted = Thread.interrupted();
        try {
            sagas.get().cancel(saga);
        } catch (RuntimeException e) {
            LOG.warn("Failed to cancel a saga. If it is still active, its timeout will cancel it: name={}", name, e);
            failure.addSuppressed(e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
