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
 * A subscriber that detects when a Reactor chain in a saga discards the result of a {@code WebClient} request. In
 * {@code bookRoom.timeout(limit).onErrorResume(fallback)}, for example, the application continues with the fallback
 * although the step that books the room may have succeeded. The saga must not close while that step is in effect.
 *
 * <p>{@link ChainHooks} places one instance directly downstream of each operator. The instance passes all signals on,
 * and has a {@link SagaTask} that collects the HTTP requests of the operators upstream. The signals tell the task what
 * becomes of the results of those requests:
 *
 * <ul>
 *   <li>A value or a completion delivers the results of the requests so far.
 *   <li>A cancellation, as by {@code timeout}, loses the results that have not been delivered.
 *   <li>An error loses all results, including the delivered ones.
 * </ul>
 *
 * <p>The task turns each successful request whose result is lost into a {@link Doubt}, which can cancel the saga
 * unless a retry resolves it.
 */
public final class SubscriptionTask implements CoreSubscriber<Object>, Fuseable.QueueSubscription<Object> {

    private final CoreSubscriber<Object> downstream;
    private final SagaTask task;

    /**
     * The Reactor context for the operators upstream. It holds the {@link SagaContext} that belongs to {@link #task},
     * through which their HTTP requests find that task.
     */
    private final Context context;

    private volatile Subscription upstream = Operators.emptySubscription();

    /**
     * Creates the subscriber of one operator.
     *
     * @param saga the saga context in the Reactor context of {@code downstream}. If another instance is downstream,
     *     this saga context belongs to the task of that instance, which then collects the requests too
     */
    private SubscriptionTask(CoreSubscriber<Object> downstream, SagaContext saga) {
        this.downstream = downstream;
        this.task = SagaTask.beginShared(saga, "a reactive chain");
        this.context = downstream.currentContext().put(SagaContext.class, task.context());
    }

    /**
     * Adds a saga to the Reactor context of a subscription, unless the context already has that saga. An operator such
     * as {@code flatMap} subscribes to its inner chain with a context that leads to the operator's task. Replacing that
     * entry would hide the requests of the inner chain from the task.
     */
    public static Context withSaga(Context outer, @Nullable SagaContext saga) {
        SagaContext known = outer.getOrDefault(SagaContext.class, null);
        return saga == null || (known != null && known.url().equals(saga.url()))
                ? outer
                : outer.put(SagaContext.class, saga);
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
        passDownstream(() -> downstream.onNext(value));
    }

    @Override
    public void onError(Throwable failure) {
        task.abandon();
        passDownstream(() -> downstream.onError(failure));
    }

    @Override
    public void onComplete() {
        passDownstream(downstream::onComplete);
    }

    private void passDownstream(Runnable signal) {
        task.onDelivery();
        ChainHooks.runInSagaChain(signal);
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
     * Refuses operator fusion, which would bypass the signals. The remaining methods implement an empty queue, only
     * because fuseable operators cast their subscription to one.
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

    /**
     * The global Reactor hooks that place a {@link SubscriptionTask} downstream of each operator that is assembled in a
     * saga. They have no effect on threads and chains without a saga.
     *
     * <p>Operators such as {@code flatMap} and {@code defer} assemble further operators while the chain runs, possibly
     * on a thread that has no saga. A thread is therefore marked while it runs a part of a saga's chain, and the
     * operators that a marked thread assembles are observed too.
     */
    static final class ChainHooks {

        private static final String HOOK = "assent-saga";

        /** Set while this thread runs a part of a saga's chain. */
        private static final ThreadLocal<@Nullable Boolean> IN_SAGA_CHAIN = new ThreadLocal<>();

        /** Decorates an operator, so that each subscription with a saga in its Reactor context gets a task. */
        private static final Function<? super Publisher<Object>, ? extends Publisher<Object>> ADD_SUBSCRIBER =
                Operators.<Object, Object>liftPublisher((operator, downstream) -> {
                    SagaContext saga = downstream.currentContext().getOrDefault(SagaContext.class, null);
                    return saga == null ? downstream : new SubscriptionTask(downstream, saga);
                });

        private static volatile boolean installed;

        private ChainHooks() {}

        /** Installs the hooks, at the first saga in this JVM. */
        static void install() {
            if (!installed) {
                Hooks.onEachOperator(HOOK, ChainHooks::observe);
                Schedulers.onScheduleHook(HOOK, ChainHooks::onSchedule);
                installed = true;
            }
        }

        /**
         * Observes an operator that is assembled in a saga. It skips a {@link Callable}, such as {@code Mono.just},
         * which has no operators upstream.
         */
        private static Publisher<Object> observe(Publisher<Object> operator) {
            return isInSaga() && !(operator instanceof Callable) ? ADD_SUBSCRIBER.apply(operator) : operator;
        }

        /** Wraps work that a saga's chain passes to a scheduler, so that the scheduler's thread is marked too. */
        private static Runnable onSchedule(Runnable work) {
            return isInSaga() ? () -> runInSagaChain(work) : work;
        }

        private static boolean isInSaga() {
            return SagaContext.current() != null || IN_SAGA_CHAIN.get() != null;
        }

        /** Marks this thread while it runs the work, so that any operators which the work assembles are observed. */
        private static void runInSagaChain(Runnable work) {
            Boolean before = IN_SAGA_CHAIN.get();
            IN_SAGA_CHAIN.set(true);
            try {
                work.run();
            } finally {
                IN_SAGA_CHAIN.set(before);
            }
        }
    }
}
