package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionInProgressException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.assertj.AssertableWebApplicationContext;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that work with an idempotency key commits at most once. */
@SystemTest
class IdempotencyTest {

    static class KeyedCoordinator extends InProcessCoordinator {
        final Map<String, TransactionId> keys = new ConcurrentHashMap<>();
        final Semaphore duplicates = new Semaphore(0);

        KeyedCoordinator(ObjectProvider<ParticipantMessages> participant) {
            super(participant);
        }

        @Override
        public KeyedBegin begin(BeginRequest request, String key, Deadline until) {
            assertThat(key).matches("[!-~]{1,128}");
            TransactionId fresh = begin(request, until);
            TransactionId holder = keys.computeIfAbsent(key, _ -> fresh);
            KeyedBegin begun = new KeyedBegin(get(holder, until), holder.equals(fresh));
            if (!begun.created()) {
                duplicates.release();
            }
            return begun;
        }
    }

    static class Orders {
        @DistributedTransactional(idempotencyKey = "#key")
        public Object place(@Nullable Object key, Callable<?> work) throws Exception {
            return work.call();
        }

        @DistributedTransactional(idempotencyKey = "'pay-' + #p0")
        public void pay(String order, Runnable work) {
            work.run();
        }

        @DistributedTransactional(idempotencyKey = "#misspelled")
        public void misspelled(String key) {}
    }

    private final AtomicInteger runs = new AtomicInteger();

    private static void with(ContextConsumer<AssertableWebApplicationContext> test) {
        JdbcService.withoutAssentProperties()
                .withBean(KeyedCoordinator.class)
                .withBean(Orders.class)
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .run(test);
    }

    @Test
    void retryAfterACommitReportsAlreadyCommittedAndSkipsTheWork() {
        with(application -> {
            Orders orders = application.getBean(Orders.class);
            String key = "any text, with \u00fc and spaces ".repeat(20);
            Object first = orders.place(key, () -> TransactionContext.current().id());

            assertThatThrownBy(() -> orders.place(key, runs::incrementAndGet))
                    .isInstanceOfSatisfying(
                            TransactionAlreadyCommittedException.class,
                            earlier -> assertThat(earlier.transaction()).isEqualTo(first));
            orders.pay("7", runs::incrementAndGet);
            orders.pay("7", runs::incrementAndGet);
            assertThat(runs).hasValue(1);
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void debugLogDoesNotRevealTheKey(CapturedOutput log) {
        Logger sdk = (Logger) LoggerFactory.getLogger("io.assent.participant");
        with(application -> {
            sdk.setLevel(Level.DEBUG);
            try {
                application.getBean(Orders.class).pay("private-key", runs::incrementAndGet);
            } finally {
                sdk.setLevel(null);
            }
        });

        assertThat(log.getAll()).contains("Began a distributed transaction").doesNotContain("private-key");
    }

    @Test
    void retriesRunTheWorkAgainOnlyUntilAnAttemptCommits() {
        with(application -> {
            DistributedTransactionTemplate template = application
                    .getBean(DistributedTransactionTemplate.class)
                    .withIdempotencyKey("7")
                    .withName("order");
            for (int attempt = 1; attempt <= 5; attempt++) {
                template.executeWithoutResult(context -> {
                    if (runs.incrementAndGet() < 3) {
                        context.setRollbackOnly("not yet");
                    }
                });
            }
            assertThat(runs).hasValue(3);
        });
    }

    @Test
    void concurrentCallWithTheSameKeyWaitsForTheCommitAndThrowsAlreadyCommitted() {
        with(application -> {
            Orders orders = application.getBean(Orders.class);
            CompletableFuture<?> duplicate = (CompletableFuture<?>) ((List<?>) orders.place("7", () -> {
                        CompletableFuture<Object> other = CompletableFuture.supplyAsync(
                                () -> Scenario.catching(() -> orders.place("7", runs::incrementAndGet)));
                        application.getBean(KeyedCoordinator.class).duplicates.acquire();
                        return List.of(other);
                    }))
                    .getFirst();

            assertThat(duplicate.join()).isEqualTo("TransactionAlreadyCommittedException");
            assertThat(runs).hasValue(0);
        });
    }

    @Test
    void duplicateOfAnUndecidedTransactionThrowsTransactionInProgress() {
        with(application -> {
            DistributedTransactionTemplate template = application
                    .getBean(DistributedTransactionTemplate.class)
                    .withIdempotencyKey("7")
                    .withTimeout(Duration.ofMillis(100))
                    .withPropagation(Propagation.REQUIRES_NEW);

            assertThatThrownBy(() -> template.execute(first -> template.execute(second -> runs.incrementAndGet())))
                    .isInstanceOf(TransactionInProgressException.class);
            assertThat(runs).hasValue(0);
        });
    }

    @Test
    void blankKeyRunsTheWorkEachTimeAndAnUnusableKeyIsRejected() {
        with(application -> {
            Orders orders = application.getBean(Orders.class);
            orders.place(null, runs::incrementAndGet);
            orders.place(" ", runs::incrementAndGet);

            assertThatThrownBy(() -> orders.misspelled("7")).hasMessageContaining("unknown parameter #misspelled");
            assertThatThrownBy(() -> orders.place(new Object(), runs::incrementAndGet))
                    .hasMessageContaining("differs between retries");
            assertThatThrownBy(() -> orders.place(null, () -> orders.place("7", runs::incrementAndGet)))
                    .hasMessageContaining("would join");
            assertThat(runs).hasValue(2);
        });
    }
}
