package io.assent.participant.parity;

import static io.assent.participant.parity.Scenario.Mode.BRANCH;
import static io.assent.participant.parity.Scenario.Mode.INITIATOR;
import static io.assent.participant.parity.Scenario.around;
import static io.assent.participant.parity.Scenario.catching;
import static io.assent.participant.parity.Scenario.fail;
import static io.assent.participant.parity.Scenario.inside;
import static io.assent.participant.parity.Scenario.steps;

import io.assent.participant.TransactionContext;
import io.vavr.control.Try;
import java.io.IOException;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Scenarios from the Spring Framework's chapter on transaction management. */
final class SpringScenarios {

    private SpringScenarios() {}

    static List<Scenario> all() {
        return Stream.of(rollbackRules(), propagation(), attributes(), events(), retries())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Scenario> rollbackRules() {
        return List.of(
                inside("a method that returns commits", shop -> shop.add(5)),
                inside(
                        "an unchecked exception rolls back",
                        shop -> steps(() -> shop.add(5), () -> fail(new IllegalStateException()))),
                inside("a checked exception commits", shop -> steps(() -> shop.add(5), () -> fail(new IOException()))),
                inside("an error rolls back", shop -> {
                    shop.add(5);
                    throw new StackOverflowError();
                }),
                around(
                        "rollbackFor",
                        (shop, tx) -> tx.withRules(() -> steps(() -> shop.add(5), () -> fail(new IOException())))),
                around(
                        "noRollbackFor",
                        (shop, tx) ->
                                tx.withRules(() -> steps(() -> shop.add(5), () -> fail(new NumberFormatException())))),
                inside("setRollbackOnly on the current status", shop -> {
                    shop.add(5);
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                    return "rejected";
                }),
                around(
                        "a failed Try rolls back",
                        (shop, tx) ->
                                tx.run(() -> steps(() -> shop.add(5), () -> Try.failure(new IllegalStateException())))),
                inside("a successful Try commits", shop -> Try.of(() -> shop.add(5))),
                around(
                                "a failed future",
                                (shop, tx) -> tx.run(() -> steps(() -> shop.add(5), () ->
                                                (Object) CompletableFuture.failedFuture(new IllegalStateException())))
                                        instanceof Future)
                        .differs(BRANCH, Difference.LATE_RESULT, "completes asynchronously", "a=10"),
                around(
                                "an unfinished future",
                                (shop, tx) -> tx.run(() -> steps(() -> shop.add(5), () -> new FutureTask<>(() -> 0)))
                                        instanceof Future)
                        .differs(BRANCH, Difference.LATE_RESULT, "completes asynchronously", "a=10")
                        .differsInInitiators(Difference.LATE_RESULT, "before its work was done", "a=10"));
    }

    private static List<Scenario> propagation() {
        return List.of(
                inside("REQUIRED joins", shop -> shop.required(() -> steps(() -> shop.add(1), () -> shop.add(2)))),
                inside(
                        "a caught failure of a joined method",
                        shop -> steps(
                                () -> shop.add(1),
                                () -> catching(() -> shop.required(() -> fail(new IllegalStateException()))))),
                inside(
                        "a caught checked exception of a joined method",
                        shop -> catching(
                                () -> shop.required(() -> steps(() -> shop.add(1), () -> fail(new IOException()))))),
                inside("REQUIRES_NEW is independent", shop -> steps(() -> shop.add(1), () -> shop.audit("log"))),
                inside(
                        "REQUIRES_NEW in a joined method",
                        shop -> shop.required(() -> steps(() -> shop.add(1), () -> shop.audit("log")))),
                inside(
                        "a caught failure of REQUIRES_NEW",
                        shop -> steps(
                                () -> shop.add(1),
                                () -> catching(() -> shop.requiresNew(() ->
                                        steps(() -> shop.insert("lost"), () -> fail(new IllegalStateException())))))),
                inside(
                        "REQUIRES_NEW does not see the outer work",
                        shop -> steps(() -> shop.add(1), () -> shop.requiresNew(shop::quantity))),
                inside(
                        "NOT_SUPPORTED is independent",
                        shop -> steps(() -> shop.add(1), () -> shop.notSupported(() -> shop.insert("log")))),
                inside("SUPPORTS sees the work", shop -> steps(() -> shop.add(1), () -> shop.supports(shop::quantity))),
                inside("MANDATORY joins", shop -> shop.mandatory(() -> shop.add(1)))
                        .differs(INITIATOR, Difference.NO_LOCAL_TRANSACTION, "'mandatory'", "a=10"),
                inside("NEVER directly in the outermost method", shop -> shop.never(shop::quantity))
                        .differs(INITIATOR, Difference.NESTED_OR_NEVER, "[10]", "a=10"),
                inside(
                                "a caught failure of SUPPORTS",
                                shop -> steps(
                                        () -> catching(() -> shop.supports(() -> fail(new IllegalStateException()))),
                                        () -> shop.add(1)))
                        .differs(INITIATOR, Difference.CAUGHT_SUPPORTS, "[1]", "a=11"),
                inside(
                        "a caught failure before any database work",
                        shop -> catching(() -> shop.required(() -> fail(new IllegalStateException())))),
                inside("NEVER is rejected", shop -> shop.required(() -> shop.never(shop::quantity))),
                inside(
                        "a read-only method sees the work",
                        shop -> steps(() -> shop.add(1), () -> shop.readOnly(shop::quantity))),
                inside("jakarta.transaction.Transactional joins", shop -> shop.jakarta(() -> shop.add(1))));
    }

    private static List<Scenario> attributes() {
        return List.of(
                around("a read-only transaction", (shop, tx) -> tx.readOnly(shop::quantity)),
                around(
                        "a timeout applies to statements",
                        (shop, tx) -> tx.withTimeout(
                                () -> shop.jdbc().execute((Statement statement) -> statement.getQueryTimeout() > 0))),
                around(
                        "an isolation level",
                        (shop, tx) -> tx.serializable(() -> steps(
                                () -> shop.add(1),
                                () -> shop.jdbc()
                                        .execute((Connection connection) -> connection.getTransactionIsolation())))),
                around(
                                "a stricter isolation level in a second call",
                                (shop, tx) -> tx.run(() -> shop.add(1)),
                                (shop, tx) -> tx.serializable(() -> shop.add(1)))
                        .differs(BRANCH, Difference.STRICTER_ISOLATION, "needs a stricter one", "a=10"),
                around(
                                "a second call after a failed one",
                                (shop, tx) -> catching(() -> tx.run(() -> fail(new IllegalStateException()))),
                                (shop, tx) -> tx.run(() -> shop.add(1)))
                        .differs(BRANCH, Difference.FAILURE_ABORTS, "TransactionAbortedException", "a=10"));
    }

    private static List<Scenario> events() {
        return List.of(
                inside("a transactional event", shop -> steps(() -> shop.add(1), () -> shop.publish("sold"))),
                inside(
                        "a transactional event in a joined method",
                        shop -> shop.required(() -> steps(() -> shop.add(1), () -> shop.publish("sold")))),
                inside(
                        "an event of a method that fails",
                        shop -> steps(
                                () -> shop.add(1),
                                () -> shop.publish("sold"),
                                () -> fail(new IllegalStateException()))),
                inside("an event without database work", shop -> shop.publish("sold")),
                inside("a listener writes before commit", shop -> shop.publish("write before commit")),
                inside(
                        "a listener vetoes the commit",
                        shop -> steps(() -> shop.add(1), () -> shop.publish("fail before commit"))),
                inside(
                        "a listener writes after completion",
                        shop -> steps(() -> shop.add(1), () -> shop.publish("audit"))),
                inside(
                        "a listener writes after a failure",
                        shop -> shop.required(() -> steps(
                                () -> shop.add(1),
                                () -> shop.publish("audit"),
                                () -> fail(new IllegalStateException())))),
                inside(
                        "a synchronization",
                        shop -> shop.required(() -> {
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public void afterCompletion(int status) {
                                    shop.log().add("status " + status);
                                }
                            });
                            return shop.add(1);
                        })),
                inside("every phase of a synchronization", shop -> steps(() -> recordPhases(shop), () -> shop.add(1))),
                inside(
                        "every phase of a synchronization after a failure",
                        shop -> steps(() -> recordPhases(shop), () -> fail(new IllegalStateException()))));
    }

    /** An initiator has no local transaction, and registers with its context. */
    private static Object recordPhases(Shop shop) {
        TransactionSynchronization recorder = new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
                shop.log().add("before completion");
                shop.insert("last");
            }

            @Override
            public void afterCompletion(int status) {
                shop.log().add("status " + status);
            }
        };
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(recorder);
        } else {
            Objects.requireNonNull(TransactionContext.current()).registerSynchronization(recorder);
        }
        return "registered";
    }

    private static List<Scenario> retries() {
        return List.of(
                around("Spring Retry", (shop, tx) -> tx.withSpringRetry(failingOnce(shop))),
                around("the framework's @Retryable", (shop, tx) -> tx.withFrameworkRetry(failingOnce(shop))),
                around("Resilience4j's @Retry", (shop, tx) -> tx.withResilience4jRetry(failingOnce(shop))),
                around(
                        "a retry that never succeeds",
                        (shop, tx) -> tx.withSpringRetry(
                                () -> steps(() -> shop.add(1), () -> fail(new IllegalStateException())))),
                around("a retry after an SQL error", (shop, tx) -> {
                    AtomicInteger attempts = new AtomicInteger();
                    return tx.withSpringRetry(() ->
                            steps(() -> shop.add(1), () -> shop.insert(attempts.getAndIncrement() == 0 ? "a" : "b")));
                }),
                around(
                        "a retry keeps the work of an earlier call",
                        (shop, tx) -> tx.run(() -> shop.insert("earlier")),
                        (shop, tx) -> tx.withSpringRetry(failingOnce(shop))),
                around(
                                "a failed retry that the caller ignores",
                                (shop, tx) -> tx.run(() -> shop.insert("earlier")),
                                (shop, tx) ->
                                        catching(() -> tx.withSpringRetry(() -> fail(new IllegalStateException()))))
                        .differs(BRANCH, Difference.FAILURE_ABORTS, "TransactionAbortedException", "a=10"),
                around("a circuit breaker's fallback", (shop, tx) -> tx.withFallback(failingOnce(shop))));
    }

    private static Callable<?> failingOnce(Shop shop) {
        AtomicInteger attempts = new AtomicInteger();
        return () -> steps(
                () -> shop.add(-3),
                () -> attempts.getAndIncrement() == 0 ? fail(new IllegalStateException()) : shop.insert("b"));
    }
}
