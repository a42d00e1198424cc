package io.assent.participant.sagas;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.assent.participant.saga.SagaContext;
import io.assent.participant.sagas.Hotel.Script;
import io.assent.protocol.SystemTest;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.circuitbreaker.resilience4j.Resilience4JCircuitBreakerFactory;
import org.springframework.core.task.support.ExecutorServiceAdapter;
import org.springframework.web.client.RestClient;

/** Tests that a saga follows its work to the threads of libraries, and notices when they discard a result. */
@SystemTest
class SagaOnOtherThreadsTest extends AgencyFixture {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "breaker",
                "fallback",
                "feign",
                "async",
                "plain",
                "stage",
                "bulkhead",
                "fallbackMethod",
                "callable"
            })
    void sagaThatStartsBehindALibraryThreadIsNested(String way) throws Exception {
        Script call = this::callSagaEndpoint;
        CompletableFuture<Void> chained = new CompletableFuture<>();

        work.saga(() -> {
            switch (way) {
                case "breaker" -> breaker("hotel").run(supplier(call));
                case "fallback" ->
                    breaker("hotel")
                            .run(
                                    () -> List.<String>of().getFirst(),
                                    failure -> supplier(call).get());
                case "async" -> futures.async(call).join();
                case "plain" -> futures.plain(call).get();
                case "bulkhead" -> futures.bulkhead(call).toCompletableFuture().join();
                case "fallbackMethod" ->
                    futures.either(() -> postWithRestClient("/missing"), call).join();
                case "stage" -> {
                    CompletableFuture<Void> stage = futures.async(chained::join).thenRun(this::callSagaEndpoint);
                    chained.complete(null);
                    stage.join();
                }
                case "feign" -> {
                    onNextRequest(this::bookInOwnSaga);
                    service.getBean(Agency.Remote.class).script(URI.create(url("")));
                }
                default -> {
                    onNextRequest(this::bookInOwnSaga);
                    postWithRestClient("/script/callable");
                }
            }
        });

        assertLastSagaIsNested();
    }

    @Test
    void asyncSagaEndsAsItsFutureDoes() {
        CompletableFuture<String> failed = CompletableFuture.failedFuture(new IllegalStateException("no flight"));

        assertFails(
                "no flight",
                () -> futures.asyncSaga(() -> steps.room(BOB), failed).join());
        assertThat(futures.asyncSaga(() -> steps.room(ADA), CompletableFuture.completedFuture("done"))
                        .join())
                .isEqualTo("done");

        assertThat(guests(hotel)).containsExactly("ada");
        assertThat(coordinator.last().status).isEqualTo("Closed");
    }

    @Test
    void asyncSagaWithAFutureIsNestedInItsCallers() throws Exception {
        work.saga(() -> futures.asyncSaga(() -> steps.room(ADA), CompletableFuture.completedFuture("done"))
                .join());

        assertLastSagaIsNested();
    }

    @Test
    void asyncSagaThatFailsAfterItsCallHasReturnedIsCompensated() throws Exception {
        CompletableFuture<Boolean> flight = new CompletableFuture<>();
        futures.backgroundSaga(() -> {
            steps.room(ADA);
            flight.join();
        });

        flight.completeExceptionally(new IllegalStateException("no flight"));

        await().atMost(Duration.ofMinutes(1))
                .until(() -> !steps.compensated().isEmpty() && guests(hotel).isEmpty());
        assertThat(coordinator.last().status).isEqualTo("Cancelled");
    }

    @Test
    void stepOnTheThreadOfACircuitBreakerIsCompensated() {
        failSagaAfter(() -> breaker("hotel").run(supplier(() -> postWithRestClient("/rooms/ada"))));

        assertThat(steps.compensated()).containsExactly("booking-ada");
    }

    @Test
    void sagaMayFallBackAfterACircuitBreakerHasSeenAStepFail() throws Exception {
        assertClosesWith(
                "bob",
                () -> breaker("hotel")
                        .run(
                                supplier(() -> postWithRestClient("/missing")),
                                failure -> supplier(() -> steps.meal(BOB)).get()));
    }

    /** Books a room in a circuit breaker whose time limit expires after the step, and before its result is returned. */
    private void bookTooSlowly(Script booking) {
        CompletableFuture<Void> booked = new CompletableFuture<>();
        CompletableFuture<Void> timedOut = new CompletableFuture<>();
        Resilience4JCircuitBreakerFactory factory = service.getBean(Resilience4JCircuitBreakerFactory.class);
        factory.configureGroupExecutorService(group -> new ExecutorServiceAdapter(task -> {
            Agency.NEW_THREAD.execute(task);
            booked.join();
        }));
        Supplier<String> slow = supplier(() -> {
            booking.run();
            booked.complete(null);
            timedOut.join();
        });

        String result = factory.create("impatient", UUID.randomUUID().toString())
                .run(slow, failure -> failure.getClass().getSimpleName());
        timedOut.complete(null);

        assertThat(result).isEqualTo("TimeoutException");
    }

    @Test
    void successfulCallOfACircuitBreakerThatTimesOutCancelsTheSaga() {
        for (Script booking : List.<Script>of(() -> postWithRestClient("/rooms/ada"), () -> steps.room(ADA))) {
            assertCancelled("succeeded, but the circuit breaker impatient failed or timed out", () -> {
                bookTooSlowly(booking);
                steps.meal(BOB);
            });
        }
        assertFails("its nested saga", () -> work.saga(() -> bookTooSlowly(this::bookInOwnSaga)));
    }

    @Test
    void callOfACircuitBreakerThatTimesOutCanBeRetried() throws Exception {
        for (Script booking : List.<Script>of(() -> postWithRestClient("/rooms/ada"), () -> steps.room(ADA))) {
            assertClosesWith("ada", () -> {
                bookTooSlowly(booking);
                breaker("hotel").run(supplier(booking));
            });
            clear();
        }
    }

    @Test
    void futureThatIsAbandonedAfterItsStepCancelsTheSaga() {
        List<Function<CompletableFuture<String>, Script>> ways = List.of(
                future -> () ->
                        assertThatThrownBy(() -> future.get(1, MILLISECONDS)).isInstanceOf(TimeoutException.class),
                future -> () -> assertThat(future.completeOnTimeout("late", 1, MILLISECONDS)
                                .join())
                        .isEqualTo("late"),
                future -> () -> assertThatThrownBy(
                                future.thenApply(String::length).orTimeout(1, MILLISECONDS)::join)
                        .hasCauseInstanceOf(TimeoutException.class),
                future -> () -> futures.async(() -> {})
                        .thenCombine(future, String::concat)
                        .completeOnTimeout("late", 1, MILLISECONDS)
                        .join(),
                future -> () -> future.cancel(true));

        for (Function<CompletableFuture<String>, Script> abandon : ways) {
            CompletableFuture<Void> booked = new CompletableFuture<>();
            CompletableFuture<Void> abandoned = new CompletableFuture<>();
            assertCancelled("succeeded, but the future of", () -> {
                CompletableFuture<String> future = futures.async(() -> {
                    postWithRestClient("/rooms/ada");
                    booked.complete(null);
                    abandoned.join();
                });
                booked.join();
                abandon.apply(future).run();
                abandoned.complete(null);
            });
        }
    }

    @Test
    void abandonedTaskCannotMakeFurtherCalls() throws Exception {
        CompletableFuture<Void> abandoned = new CompletableFuture<>();
        CompletableFuture<List<Throwable>> failures = new CompletableFuture<>();

        assertClosesWith("bob", () -> {
            CompletableFuture<String> future = futures.async(() -> {
                abandoned.join();
                failures.complete(Stream.<Script>of(
                                () -> postWithRestClient("/rooms/ada"), () -> steps.room(ADA), this::bookInOwnSaga)
                        .map(call -> catchThrowable(call::run))
                        .toList());
            });
            assertThatThrownBy(() -> future.get(1, MILLISECONDS)).isInstanceOf(TimeoutException.class);
            abandoned.complete(null);
            assertThat(failures.join()).hasSize(3).hasOnlyElementsOfType(CancellationException.class);
            steps.meal(BOB);
        });
    }

    @Test
    void fallbackThatReplacesTheResultOfAFutureCancelsTheSaga() {
        assertCancelled(
                "succeeded, but the future of",
                () -> assertThat(futures.bulkhead(() -> {
                                    postWithRestClient("/rooms/ada");
                                    throw new IllegalStateException("no flight");
                                })
                                .toCompletableFuture()
                                .join())
                        .isEqualTo("fallback"));
    }

    private void bookRoomWithoutFlight() {
        postWithRestClient("/rooms/ada");
        throw new IllegalStateException("no flight");
    }

    @Test
    void fallbackMethodAfterASuccessfulCallCancelsTheSaga() {
        assertCancelled(
                "/rooms/ada succeeded, but",
                () -> futures.either(this::bookRoomWithoutFlight, () -> steps.meal(BOB))
                        .join());
        assertCancelled(
                "/rooms/ada succeeded, but",
                () -> assertThat(futures.blocking(this::bookRoomWithoutFlight)).isEqualTo("nothing"));
    }

    @Test
    void retriedMethodRepeatsItsSuccessfulCallsAsRetries() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);

        assertClosesWith(
                "ada",
                () -> assertThat(futures.blocking(() -> {
                            if (first.getAndSet(false)) {
                                bookRoomWithoutFlight();
                            }
                            postWithRestClient("/rooms/ada");
                        }))
                        .isEqualTo("done"));
    }

    /** Returns an attempt that posts to the next path, and returns a result to retry unless that is the last one. */
    private Supplier<String> attempts(String... paths) {
        Iterator<String> remaining = List.of(paths).iterator();
        return () -> {
            postWithRestClient(remaining.next());
            return remaining.hasNext() ? "" : "done";
        };
    }

    @Test
    void attemptThatIsRetriedBecauseOfItsResultIsInDoubt() {
        assertCancelled(
                "/rooms/ada succeeded, but",
                () -> futures.polling(() -> {
                    if (guests(hotel).isEmpty()) {
                        postWithRestClient("/rooms/ada");
                        return "";
                    }
                    Agency.run(() -> steps.meal(BOB));
                    return "done";
                }));
    }

    @Test
    void nestedSagaThatIsRetriedBecauseOfItsResultIsInDoubt() {
        assertFails(
                "its nested saga", () -> work.saga(() -> futures.pollingSaga(attempts("/rooms/ada", "/rooms/bob"))));
    }

    @Test
    void retryBecauseOfAResultRepeatsItsCallsAsRetries() throws Exception {
        assertClosesWith("ada", () -> futures.polling(attempts("/rooms/ada", "/rooms/ada")));
    }

    @Test
    void fallbackThatReplacesTheResultOfTheLastAttemptCancelsTheSaga() {
        Supplier<String> neverDone = attempts("/rooms/ada", "/rooms/ada", "/rooms/ada", "/unreached");

        assertCancelled(
                "/rooms/ada succeeded, but",
                () -> assertThat(futures.polling(neverDone)).isEqualTo("nothing"));
    }

    @Test
    void attemptThatARetryReplacesIsInDoubt() {
        Iterator<String> guests = List.of("ada", "bob").iterator();

        assertCancelled(
                "/relay/ada succeeded, but",
                () -> futures.retrying(() -> {
                            String guest = guests.next();
                            if (guest.equals("ada")) {
                                postWithRestClient("/relay/ada");
                                return CompletableFuture.failedFuture(new TimeoutException());
                            }
                            Agency.run(() -> steps.meal(BOB));
                            return CompletableFuture.completedFuture(null);
                        })
                        .join());
    }

    @Test
    void requestOfAnAbandonedTaskCanBeRetriedWhileItIsInProgress() throws Exception {
        CompletableFuture<Void> booked = new CompletableFuture<>();
        CompletableFuture<Void> retried = new CompletableFuture<>();
        onNextRequest(() -> {
            steps.room(ADA);
            booked.complete(null);
            retried.join();
        });

        assertClosesWith("ada", () -> {
            CompletableFuture<String> first = futures.async(() -> postWithRestClient("/script"));
            booked.join();
            assertThatThrownBy(() -> first.get(1, MILLISECONDS)).isInstanceOf(TimeoutException.class);
            remotely(() -> steps.room(ADA));
            retried.complete(null);
            first.handle((result, failure) -> result).join();
        });
    }

    @Test
    void stageOfASharedFutureRunsInTheSagaThatHasAddedIt() {
        CompletableFuture<Void> added = new CompletableFuture<>();
        FakeLraCoordinator.Lra other = startSaga();

        failSagaAfter(() -> {
            CompletableFuture<String> shared = futures.async(added::join);
            List<CompletableFuture<Void>> stages = new ArrayList<>();
            in(other, () -> stages.add(shared.thenRun(() -> postWithRestClient("/rooms/bob"))));
            stages.add(CompletableFuture.allOf(shared)
                    .thenRun(() -> assertThat(SagaContext.current()).isNull()));
            stages.add(shared.thenRun(() -> assertThat(SagaContext.current()).isNotNull()));
            added.complete(null);
            await().atMost(Duration.ofMinutes(1)).until(() -> stages.stream().allMatch(CompletableFuture::isDone));
            stages.forEach(CompletableFuture::join);
        });

        assertThat(guests(hotel)).containsExactly("bob");
        assertThat(other.links).hasSize(1);
    }

    @Test
    void unfinishedFutureCancelsTheSagaOnlyIfItHasRunAStep() throws Exception {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Function<Script, Script> unfinishedAfter = call -> () -> {
            CompletableFuture<Void> called = new CompletableFuture<>();
            var _ = futures.async(() -> {
                call.run();
                called.complete(null);
                ended.join();
            });
            called.join();
        };

        assertCancelled("has not waited for the future of", unfinishedAfter.apply(() -> steps.room(ADA)));
        work.saga(unfinishedAfter.apply(() -> postToThirdParty("/echo")));

        assertThat(coordinator.last().status).isEqualTo("Closed");
        ended.complete(null);
    }

    @Test
    void abandonedTaskMaySendRequestsOnceItsSagaHasEnded() throws Exception {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<Void> sent = new CompletableFuture<>();
        work.saga(() -> {
            CompletableFuture<String> future = futures.async(() -> {
                ended.join();
                sent.completeAsync(
                        () -> {
                            postToThirdParty("/echo");
                            return null;
                        },
                        Runnable::run);
            });
            assertThatThrownBy(() -> future.get(1, MILLISECONDS)).isInstanceOf(TimeoutException.class);
        });
        ended.complete(null);

        assertThat(sent).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void asynchronousMethodWithoutAFutureIsIndependent() throws Exception {
        CompletableFuture<Void> booked = new CompletableFuture<>();

        work.saga(() -> {
            futures.forget(() -> {
                callSagaEndpoint();
                booked.complete(null);
            });
            booked.join();
        });

        assertLastSagaIsIndependent();
    }

    @Test
    void applicationsObservationRegistryReportsAResponseThatCannotBeConverted() {
        RestClient rest = service.getBean(RestClient.Builder.class).build();

        assertCancelled(
                "failed to read its response",
                () -> assertThatThrownBy(() ->
                                rest.post().uri(url("/rooms/ada")).retrieve().body(Integer.class))
                        .isInstanceOf(RuntimeException.class));
    }
}
