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
 * Detects that a Reactor chain in a saga discards the result of a {@code WebClient} request. A fallback, as in {@code
 * onErrorResume}, {@code timeout} or a circuit breaker, could otherwise hide a step that has succeeded.
 *
 * <p>A global hook places one of these subscribers behind each operator that is assembled in a saga. It passes all
 * signals on, and has a {@link SagaTask} that collects the requests upstream. An error loses the results of all those
 * requests, and a cancellation loses the results since the last signal.
 */
public final class SubscriptionTask implements CoreSubscriber<Object>, Fuseable.QueueSubscription<Object> {

    /**
     * Set while this thread runs a chain of a saga. Operators such as {@code flatMap} and {@code defer} assemble further
     * chains at that time, which the hook must observe although the thread may have no saga.
     */
    private static final ThreadLocal<@Nullable Boolean> IN_SAGA_CHAIN = new ThreadLocal<>();

    private static final Function<? super Publisher<Object>, ? extends Publisher<Object>> ADD_SUBSCRIBER =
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
        this.task = SagaTask.beginShared(saga, "a reactive chain");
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

    /**
     * Adds a saga to the Reactor context of a subscription. A context that already has this saga stays as it is, because
     * its entry leads to the task of the operator that has started the subscription.
     */
    public static Context withSaga(Context outer, @Nullable SagaContext saga) {
        SagaContext known = outer.getOrDefault(SagaContext.class, null);
        return saga == null || (known != null && known.url().equals(saga.url()))
                ? outer
                : outer.put(SagaContext.class, saga);
    }

    /** Observes an operator that is assembled in a saga. A {@link Callable} has no operators upstream. */
    private static Publisher<Object> observe(Publisher<Object> operator) {
        return isInSaga() && !(operator instanceof Callable) ? ADD_SUBSCRIBER.apply(operator) : operator;
    }

    /** Decorates the work that a chain passes to a scheduler, so that the operators which it assembles are observed. */
    private static Runnable onSchedule(Runnable work) {
        return isInSaga() ? () -> runInSagaChain(work) : work;
    }

    private static boolean isInSaga() {
        return SagaContext.current() != null || IN_SAGA_CHAIN.get() != null;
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
        runInSagaChain(delivery);
    }

    private static void runInSagaChain(Runnable work) {
        Boolean before = IN_SAGA_CHAIN.get();
        IN_SAGA_CHAIN.set(true);
        try {
            work.run();
        } finally {
            IN_SAGA_CHAIN.set(before);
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

    /**
     * Refuses operator fusion, which would bypass the signals. This class is nevertheless an (empty) queue, because
     * fuseable operators cast their subscription to one.
     */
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
