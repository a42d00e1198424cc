package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Fuseable;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * The subscription to one operator of a reactive chain in a saga. It is a {@link SagaTask} for the requests upstream. A
 * failure loses all of them, and a cancellation those since the last signal. A fallback further down, as in {@code
 * onErrorResume}, {@code timeout} or a circuit breaker, therefore cannot hide a step that has succeeded.
 */
public final class SubscriptionTask implements CoreSubscriber<Object>, Fuseable.QueueSubscription<Object> {

    /** Set while this thread runs a chain of a saga. Operators such as {@code flatMap} and {@code defer} assemble others. */
    private static final ThreadLocal<@Nullable Boolean> FOR_SAGA = new ThreadLocal<>();

    private static final Function<? super Publisher<Object>, ? extends Publisher<Object>> LIFT =
            Operators.<Object, Object>liftPublisher((operator, downstream) -> {
                SagaContext saga = downstream.currentContext().getOrDefault(SagaContext.class, null);
                return saga == null ? downstream : new SubscriptionTask(downstream, saga);
            });

    private static final String HOOK = "assent-saga";
    private static volatile boolean installed;

    private final CoreSubscriber<Object> downstream;
    private final SagaTask task;
    private final Context context;
    private volatile Subscription upstream = Operators.emptySubscription();

    private SubscriptionTask(CoreSubscriber<Object> downstream, SagaContext saga) {
        this.downstream = downstream;
        this.task = SagaTask.beginUnattended(saga, "a reactive chain");
        this.context = downstream.currentContext().put(SagaContext.class, task.context());
    }

    /** Installs the hooks, at the first saga in this JVM. They have no effect on threads and chains without a saga. */
    static void install() {
        if (!installed) {
            Hooks.onEachOperator(HOOK, SubscriptionTask::observe);
            Schedulers.onScheduleHook(HOOK, SubscriptionTask::onSchedule);
            installed = true;
        }
    }

    /** Adds a saga to the context of a subscription. An inner one keeps the task of the operator that has started it. */
    public static Context withSaga(Context outer, @Nullable SagaContext saga) {
        SagaContext known = outer.getOrDefault(SagaContext.class, null);
        return saga == null || (known != null && known.url().equals(saga.url()))
                ? outer
                : outer.put(SagaContext.class, saga);
    }

    /** Observes an operator that is assembled in a saga. A {@link Callable} has no operators upstream. */
    private static Publisher<Object> observe(Publisher<Object> operator) {
        return isInSaga() && !(operator instanceof Callable) ? LIFT.apply(operator) : operator;
    }

    /** Decorates the work that a chain passes to a scheduler, so that the operators which it assembles are observed. */
    private static Runnable onSchedule(Runnable work) {
        return isInSaga() ? () -> runForSaga(work) : work;
    }

    private static boolean isInSaga() {
        return SagaContext.current() != null || FOR_SAGA.get() != null;
    }

    @Override
    public Context currentContext() {
        return context;
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        upstream = subscription;
        downstream.onSubscribe(this);
    }

    @Override
    public void onNext(Object value) {
        signal(() -> downstream.onNext(value));
    }

    @Override
    public void onError(Throwable failure) {
        task.abandon();
        signal(() -> downstream.onError(failure));
    }

    @Override
    public void onComplete() {
        signal(downstream::onComplete);
    }

    private void signal(Runnable delivery) {
        task.onDelivery();
        runForSaga(delivery);
    }

    private static void runForSaga(Runnable work) {
        Boolean before = FOR_SAGA.get();
        FOR_SAGA.set(true);
        try {
            work.run();
        } finally {
            FOR_SAGA.set(before);
        }
    }

    @Override
    public void request(long count) {
        upstream.request(count);
    }

    @Override
    public void cancel() {
        task.loseUndelivered();
        upstream.cancel();
    }

    /** Fusion would bypass the signals. Operators nevertheless cast their subscription, so this one is an empty queue. */
    @Override
    public int requestFusion(int mode) {
        return Fuseable.NONE;
    }

    @Override
    public @Nullable Object poll() {
        return null;
    }

    @Override
    public int size() {
        return 0;
    }

    @Override
    public boolean isEmpty() {
        return true;
    }

    @Override
    public void clear() {}
}
