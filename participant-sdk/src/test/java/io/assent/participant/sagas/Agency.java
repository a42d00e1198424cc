package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.Sagas;
import io.assent.participant.sagas.Hotel.Script;
import io.github.resilience4j.bulkhead.annotation.Bulkhead;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.common.retry.configuration.RetryConfigCustomizer;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.TimeLimiterConfig;
import io.github.resilience4j.timelimiter.TimeLimiterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RecursiveAction;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.springframework.cloud.circuitbreaker.resilience4j.Resilience4JCircuitBreakerFactory;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Additions to the {@link Hotel} that pass the work of a saga to other threads. */
@EnableAsync
@EnableFeignClients(clients = Agency.Remote.class)
@Import({Agency.Futures.class, Agency.Trips.class, Agency.ThreadedSender.class, Agency.Desk.class})
class Agency {

    /** An executor that propagates nothing. */
    static final Executor NEW_THREAD = Thread::startVirtualThread;

    @FeignClient(name = "remote", url = "http://127.0.0.1:1")
    interface Remote {

        @PostMapping("/script")
        void script(URI base);
    }

    /** Methods that a library runs on another thread. */
    static class Futures {

        @Async
        public CompletableFuture<String> async(Script work) {
            return finish(work);
        }

        @Async
        public Future<String> plain(Script work) {
            return finish(work);
        }

        @Async
        public void forget(Script work) throws Exception {
            work.run();
        }

        @Bulkhead(name = "hotel", type = Bulkhead.Type.THREADPOOL, fallbackMethod = "fallback")
        public CompletionStage<String> bulkhead(Script work) {
            return finish(work);
        }

        public CompletionStage<String> fallback(Script work, Throwable failure) {
            return CompletableFuture.completedFuture("fallback");
        }

        @Async
        @CircuitBreaker(name = "hotel", fallbackMethod = "second")
        public CompletableFuture<Void> either(Script first, Script second) {
            run(first);
            return CompletableFuture.completedFuture(null);
        }

        public CompletableFuture<Void> second(Script first, Script second, Throwable failure) {
            run(second);
            return CompletableFuture.completedFuture(null);
        }

        /** Retries when the future that the attempt supplies has failed, as after a time limit. */
        @Retry(name = "hotel")
        public CompletableFuture<Void> retrying(Supplier<CompletableFuture<Void>> attempt) {
            return attempt.get();
        }

        @Retry(name = "hotel", fallbackMethod = "nothing")
        public String blocking(Script work) {
            run(work);
            return "done";
        }

        /** Retries while the result is empty, and falls back after the last attempt. */
        @Retry(name = "polling", fallbackMethod = "giveUp")
        public String polling(Supplier<String> attempt) {
            return attempt.get();
        }

        @Saga
        @Retry(name = "polling")
        public String pollingSaga(Supplier<String> attempt) {
            return attempt.get();
        }

        public String giveUp(Supplier<String> attempt, Throwable failure) {
            return "nothing";
        }

        public String nothing(Script work, Throwable failure) {
            return "nothing";
        }

        private static CompletableFuture<String> finish(Script work) {
            run(work);
            return CompletableFuture.completedFuture("done");
        }
    }

    interface Sender {

        CompletableFuture<Void> byLambda(Script work, Executor executor);

        CompletableFuture<Integer> byReference(IntSupplier work);

        CompletableFuture<Void> inAnyContext(Script work, Executor executor);
    }

    /** A bean that starts threads for callers with and without a saga. */
    static class ThreadedSender implements Sender {

        @Override
        public CompletableFuture<Void> byLambda(Script work, Executor executor) {
            return CompletableFuture.runAsync(() -> run(work), executor);
        }

        @Override
        public CompletableFuture<Integer> byReference(IntSupplier work) {
            return CompletableFuture.supplyAsync(work::getAsInt, NEW_THREAD);
        }

        @Override
        public CompletableFuture<Void> inAnyContext(Script work, Executor executor) {
            return CompletableFuture.runAsync(() -> run(work), executor);
        }
    }

    record Errand(Script work) implements Supplier<String> {

        @Override
        public String get() {
            run(work);
            return "done";
        }
    }

    @SuppressWarnings("serial")
    static final class Fork extends RecursiveAction {

        private final Script work;

        Fork(Script work) {
            this.work = work;
        }

        @Override
        protected void compute() {
            run(work);
        }
    }

    /** Code that continues a long-running saga on other threads. */
    record Resumption(Sagas sagas, String saga) {

        void awaitLambda(Script work) {
            sagas.run(
                    saga,
                    () -> CompletableFuture.runAsync(() -> run(work), NEW_THREAD)
                            .join());
        }

        private Object inSaga(Supplier<Object> work) {
            return sagas.call(saga, work);
        }

        Object continueAfterTimeout(Supplier<CompletableFuture<String>> start) {
            return inSaga(() ->
                    start.get().completeOnTimeout("late", 1, TimeUnit.MINUTES).join());
        }
    }

    /** Saga methods whose code shows that they use other threads. */
    static class Trips {

        private final Sender sender;

        Trips(Sender sender) {
            this.sender = sender;
        }

        @Saga
        public void awaitLambda(Script work) {
            CompletableFuture.runAsync(() -> run(work), NEW_THREAD).join();
        }

        @Saga
        @SuppressWarnings("Convert2Lambda")
        public void awaitAnonymousClass(Script work) {
            Runnable task = new Runnable() {
                @Override
                public void run() {
                    Agency.run(work);
                }
            };
            CompletableFuture.runAsync(task, NEW_THREAD).join();
        }

        @Saga
        public void awaitNamedClass(Script work) {
            CompletableFuture.supplyAsync(new Errand(work), NEW_THREAD).join();
        }

        @Saga
        public void awaitForkedTask(Script work) {
            Fork task = new Fork(work);
            NEW_THREAD.execute(task::quietlyInvoke);
            task.join();
        }

        @Saga
        public void forgetThread(Script work, Future<?> other) throws Exception {
            new Thread() {
                @Override
                public void run() {
                    Agency.run(work);
                }
            }.start();
            other.get();
        }

        @Saga
        public void awaitBoundLambda(Script work) {
            SagaContext saga = SagaContext.current();
            CompletableFuture.runAsync(
                            () -> {
                                SagaContext.Scope bound = saga.bind();
                                try (bound) {
                                    run(work);
                                }
                            },
                            NEW_THREAD)
                    .join();
        }

        @Saga
        @SuppressWarnings("FutureReturnValueIgnored")
        public void forgetLambdas(Script first, Script second, Future<?> other) throws Exception {
            CompletableFuture.runAsync(() -> run(first), NEW_THREAD);
            NEW_THREAD.execute(() -> run(second));
            other.get();
        }

        @Saga
        public void awaitLatch(Script work) throws InterruptedException {
            CountDownLatch done = new CountDownLatch(1);
            NEW_THREAD.execute(() -> {
                var unused = catchThrowable(work::run);
                done.countDown();
            });
            done.await();
        }

        @Saga
        public boolean continueAfterTimeout(Supplier<Future<?>> start) throws Exception {
            try {
                start.get().get(1, TimeUnit.MINUTES);
                return true;
            } catch (TimeoutException e) {
                return false;
            }
        }

        @Saga
        public void continueAfterTimeoutOfAll(Supplier<CompletableFuture<?>> start) {
            CompletableFuture.allOf(start.get())
                    .completeOnTimeout(null, 1, TimeUnit.MINUTES)
                    .join();
        }

        @Saga
        public void awaitSender(Script work) {
            sender.byLambda(work, NEW_THREAD).join();
        }

        @Saga
        public void awaitReference(IntSupplier work) {
            sender.byReference(work).join();
        }

        @Saga
        public void awaitSharedSender(Script work, Executor executor) {
            sender.inAnyContext(work, executor).join();
        }
    }

    /** A controller that answers on a thread of its own. */
    @RestController
    static class Desk {

        private final Hotel.Routes routes;

        Desk(Hotel.Routes routes) {
            this.routes = routes;
        }

        @PostMapping("/script/thread")
        CompletableFuture<Void> scriptOnOwnThread() {
            return CompletableFuture.runAsync(() -> run(routes::script), NEW_THREAD);
        }
    }

    static void run(Script work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }

    @Bean
    ObservationRegistry observations() {
        return ObservationRegistry.create();
    }

    @Bean
    @SuppressWarnings("unchecked") // The customizer receives a raw builder.
    RetryConfigCustomizer polling() {
        return RetryConfigCustomizer.of(
                "polling", retry -> retry.retryOnResult(""::equals).failAfterMaxAttempts(true));
    }

    /** Only the circuit breaker "impatient" reaches its time limit. */
    @Bean
    Resilience4JCircuitBreakerFactory circuitBreakers() {
        TimeLimiterRegistry limits = TimeLimiterRegistry.of(limit(Duration.ofMinutes(2)));
        limits.addConfiguration("impatient", limit(Duration.ofMillis(1)));
        return new Resilience4JCircuitBreakerFactory(CircuitBreakerRegistry.ofDefaults(), limits, null);
    }

    private static TimeLimiterConfig limit(Duration timeout) {
        return TimeLimiterConfig.custom()
                .timeoutDuration(timeout)
                .cancelRunningFuture(false)
                .build();
    }
}
