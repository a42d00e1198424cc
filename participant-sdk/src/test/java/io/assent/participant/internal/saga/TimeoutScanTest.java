package io.assent.participant.internal.saga;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.saga.Saga;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

/** Tests which ways of handling a timeout let a method continue without the result of a future. */
class TimeoutScanTest {

    /** The code to scan. */
    static class Waits {

        String propagates(CompletableFuture<String> future) throws Exception {
            return future.get(1, SECONDS);
        }

        String wraps(CompletableFuture<String> future) {
            try {
                return future.get(1, SECONDS);
            } catch (InterruptedException | ExecutionException | TimeoutException e) {
                if (e instanceof InterruptedException) {
                    Thread.currentThread().interrupt();
                }
                throw new IllegalStateException(future.isDone() ? "failed" : "late", e);
            }
        }

        String closesAResource(CompletableFuture<String> future) throws Exception {
            try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
                return executor.submit(future::join).get(1, SECONDS) + wraps(future);
            }
        }

        String catchesWithoutATimeout(CompletableFuture<String> future) {
            try {
                return future.join();
            } catch (RuntimeException e) {
                return "failed";
            }
        }

        String returns(CompletableFuture<String> future) {
            try {
                return future.get(1, SECONDS);
            } catch (Exception e) {
                return "late";
            }
        }

        void fallsThroughToAThrow(CompletableFuture<String> future) throws Exception {
            String result = "late";
            try {
                result = propagates(future);
            } catch (TimeoutException e) {
                future.cancel(true);
            }
            if (result.isEmpty()) {
                throw new IllegalStateException();
            }
        }

        String catchesAroundAHelper(CompletableFuture<String> future) {
            try {
                return delegates(future);
            } catch (IllegalStateException e) {
                return "late";
            }
        }

        private String delegates(CompletableFuture<String> future) {
            return wraps(future);
        }

        String catchesBesideAHelper(CompletableFuture<String> future) {
            try {
                catchesWithoutATimeout(future);
            } catch (RuntimeException e) {
                future.cancel(true);
            }
            return wraps(future);
        }

        String rethrowsAroundAHelper(CompletableFuture<String> future) {
            try {
                return wraps(future);
            } catch (IllegalStateException e) {
                throw new IllegalArgumentException(e);
            }
        }

        String catchesAroundANestedSaga(CompletableFuture<String> future) {
            try {
                return nested(future);
            } catch (RuntimeException e) {
                return "late";
            }
        }

        @Saga
        String nested(CompletableFuture<String> future) {
            return wraps(future);
        }

        String recoversFromAHelper(CompletableFuture<String> future) {
            return limits(future).exceptionally(failure -> "late").join();
        }

        private CompletableFuture<String> limits(CompletableFuture<String> future) {
            return future.orTimeout(1, SECONDS);
        }

        String recovers(CompletableFuture<String> future) {
            return future.orTimeout(1, SECONDS).exceptionally(failure -> "late").join();
        }

        Object races(CompletableFuture<String> future) {
            return CompletableFuture.anyOf(future, new CompletableFuture<>()).join();
        }

        String composes(CompletableFuture<String> future) {
            return returns(CompletableFuture.completedFuture("first").thenCompose(first -> future));
        }

        Object combines(CompletableFuture<String> future) {
            return CompletableFuture.allOf(future)
                    .completeOnTimeout(null, 1, SECONDS)
                    .join();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "propagates, NONE",
        "wraps, NONE",
        "closesAResource, NONE",
        "catchesWithoutATimeout, NONE",
        "returns, OWN_FUTURES",
        "fallsThroughToAThrow, OWN_FUTURES",
        "catchesAroundAHelper, OWN_FUTURES",
        "catchesBesideAHelper, NONE",
        "rethrowsAroundAHelper, NONE",
        "catchesAroundANestedSaga, NONE",
        "recoversFromAHelper, OWN_FUTURES",
        "recovers, OWN_FUTURES",
        "races, ALL_FUTURES",
        "composes, ALL_FUTURES",
        "combines, ALL_FUTURES"
    })
    void findsARiskOnlyIfTheMethodContinuesAfterATimeout(String method, TimeoutScan.Risk risk) throws Exception {
        LambdaScan.Findings findings = LambdaScan.of(
                Waits.class.getDeclaredMethod(method, CompletableFuture.class), new DefaultListableBeanFactory());

        assertThat(findings.risk()).isEqualTo(risk);
    }
}
