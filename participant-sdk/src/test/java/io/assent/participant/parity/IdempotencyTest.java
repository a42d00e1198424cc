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
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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
import org.springframework.transaction.HeuristicCompletionException;

/** Tests that work with an idempotency key commits at most once. */
@SystemTest
class IdempotencyTest {

    static class KeyedCoordinator extends InProcessCoordinator {
        final Map<String, TransactionId> keys = new ConcurrentHashMap<>();
        final List<String> fingerprints = new CopyOnWriteArrayList<>();
        final Semaphore duplicates = new Semaphore(0);

        KeyedCoordinator(ObjectProvider<ParticipantMessages> participant) {
            super(participant);
        }

        @Override
        public KeyedBegin begin(BeginRequest request, String key, Deadline until) {
            assertThat(key).matches("[!-~]{1,128}");
            Optional.ofNullable(request.labels())
                    .map(labels -> labels.get(BeginRequest.FINGERPRINT_LABEL))
                    .ifPresent(fingerprints::add);
            TransactionId fresh = begin(request, until);
            TransactionId holder = keys.computeIfAbsent(key, _ -> fresh);
            KeyedBegin begun = new KeyedBegin(get(holder, until), holder.equals(fresh));
            if (!begun.created()) {
                duplicates.release();
            }
            return begun;
        }
    }

    /** Spring's conversion service accepts a class with such a constructor, and then calls its toString. */
    public static class OrderId {
        public OrderId(String value) {}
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

        @DistributedTransactional(idempotencyKey = "'ship-' + #order + '-' + (#coupon ?: '')")
        public void ship(@Nullable Object order, @Nullable String coupon, Runnable work) {
            work.run();
        }

        @DistributedTransactional(idempotencyKey = "#order == null ? null : 'pack-' + #order + #box")
        public void pack(@Nullable String order, @Nullable String box, Runnable work) {
            work.run();
        }

        @DistributedTransactional(idempotencyKey = "#request ?: 'bill-' + #order", fingerprint = "#amount")
        public void bill(@Nullable String request, @Nullable Object order, int amount) {}

        @DistributedTransactional(fingerprint = "#amount")
        public void withoutKey(int amount) {}

        @DistributedTransactional(idempotencyKey = "#misspelled")
        public void misspelled(String key) {}
    }

    private final AtomicInteger runs = new AtomicInteger();

    private static void with(ContextConsumer<AssertableWebApplicationContext> test) {
        JdbcService.withoutAssentProperties()
                .withBean(KeyedCoordinator.class)
                .withBean(Orders.class)
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1", "spring.application.name=shop")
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

    @Test
    void concatenatedKeyWithAMissingOrUnusablePartIsRejected() {
        with(application -> {
            Orders orders = application.getBean(Orders.class);
            Runnable work = runs::incrementAndGet;

            assertThatThrownBy(() -> orders.ship(null, "x", work)).hasMessageContaining("has a null part");
            assertThatThrownBy(() -> orders.ship(Optional.empty(), "x", work)).hasMessageContaining("has a null part");
            assertThatThrownBy(() -> orders.ship(" ", null, work)).hasMessageContaining("only blank variables");
            assertThatThrownBy(() -> orders.ship(new Object(), "x", work))
                    .hasMessageContaining("differs between retries");
            assertThatThrownBy(() -> orders.pack("7", null, work)).hasMessageContaining("has a null part");
            assertThatThrownBy(() -> orders.bill(null, null, 1)).hasMessageContaining("has a null part");
            assertThatThrownBy(() -> orders.bill(null, new OrderId("7"), 1))
                    .hasMessageContaining("differs between retries");
            orders.bill("request", null, 1);
            orders.pack(null, null, () -> {});
            orders.ship(7, null, work);
            orders.ship("7", "", work);
            orders.ship(List.of(7), null, work);

            assertThat(runs).hasValue(1);
        });
    }

    @Test
    void annotationSendsAHashOfItsFingerprint() {
        with(application -> {
            Orders orders = application.getBean(Orders.class);
            List.of(10, 10, 99).forEach(amount -> orders.bill("request", null, amount));

            List<String> sent = application.getBean(KeyedCoordinator.class).fingerprints;
            assertThat(sent.get(1))
                    .isEqualTo(sent.get(0))
                    .isNotEqualTo(sent.get(2))
                    .hasSize(64);
            assertThatThrownBy(() -> orders.withoutKey(10)).hasMessageContaining("Add idempotencyKey");
        });
    }

    @Test
    void serviceWithNeitherANameNorADatabaseCannotUseAKey() {
        JdbcService.withoutAssentProperties()
                .withBean(KeyedCoordinator.class)
                .withBean(Orders.class)
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .run(application -> assertThatThrownBy(
                                () -> application.getBean(Orders.class).pay("7", runs::incrementAndGet))
                        .hasMessageContaining("Set spring.application.name"));
        assertThat(runs).hasValue(0);
    }

    @Test
    void serviceWithoutADatabaseCannotStoreAResult() {
        with(application -> assertThatThrownBy(() -> application
                        .getBean(DistributedTransactionTemplate.class)
                        .withIdempotencyKey("7")
                        .executeAndStore(Integer.class, _ -> runs.incrementAndGet()))
                .hasMessageContaining("Set assent.participant.id"));
        assertThat(runs).hasValue(0);
    }

    /** Reports the branch of the service as a member, which has not acknowledged the commit for the first few reads. */
    static class ReportingCoordinator extends KeyedCoordinator {
        final AtomicInteger unacknowledgedReads = new AtomicInteger();
        volatile List<String> members = List.of();

        ReportingCoordinator(ObjectProvider<ParticipantMessages> participant) {
            super(participant);
        }

        @Override
        public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
            members = branches.stream().map(Member::participant).toList();
            return super.commit(transaction, branches, until);
        }

        @Override
        public TransactionView get(TransactionId transaction, Deadline until) {
            TransactionView view = super.get(transaction, until);
            String state = unacknowledgedReads.getAndDecrement() > 0 ? "COMMITTING" : view.state();
            List<BranchView> branches = members.stream()
                    .map(member -> new BranchView(member, null, null, "COMMITTED", "YES", null, null))
                    .toList();
            return new TransactionView(
                    view.id(),
                    view.protocol(),
                    state,
                    view.outcome(),
                    null,
                    List.of(),
                    null,
                    null,
                    null,
                    null,
                    branches,
                    0,
                    view.term(),
                    null,
                    null,
                    null);
        }
    }

    private static void withUnnamedParticipant(ContextConsumer<AssertableWebApplicationContext> test) {
        JdbcService.withoutAssentProperties()
                .withBean(ReportingCoordinator.class)
                .withBean(JdbcService.class)
                .withBean(Orders.class)
                .withPropertyValues(
                        "assent.coordinators=http://127.0.0.1:1",
                        "assent.participant.id=shop",
                        "assent.participant.database-timeout=60s",
                        "assent.participant.drain=100ms")
                .run(test);
    }

    @Test
    void duplicateWaitsForTheAcknowledgementsAndFailsIfTheDatabaseLacksTheCommit() {
        withUnnamedParticipant(application -> {
            Orders orders = application.getBean(Orders.class);
            JdbcService service = JdbcService.of(application);
            AtomicInteger reads = application.getBean(ReportingCoordinator.class).unacknowledgedReads;
            orders.pay("7", () -> Scenario.catching(() -> service.local(() -> service.insert("paid"))));

            reads.set(3);
            orders.pay("7", runs::incrementAndGet);
            assertThat(reads).hasNegativeValue();

            List.of("assent_branch", "assent_key")
                    .forEach(table -> service.jdbc().update("DELETE FROM " + table));
            assertThatThrownBy(() -> orders.pay("7", runs::incrementAndGet))
                    .isInstanceOf(HeuristicCompletionException.class)
                    .hasStackTraceContaining("the database of \"shop\" does not have it");
            assertThat(runs).hasValue(0);
        });
    }

    @Test
    void serviceWithoutANameAcceptsOnlyACommitOfWhichItsDatabaseHasATrace() {
        withUnnamedParticipant(application -> {
            Orders orders = application.getBean(Orders.class);
            orders.pay("7", runs::incrementAndGet);
            orders.pay("7", runs::incrementAndGet);

            JdbcService.of(application).jdbc().update("DELETE FROM assent_key");
            assertThatThrownBy(() -> orders.pay("7", runs::incrementAndGet))
                    .hasMessageContaining("spring.application.name");
            assertThat(runs).hasValue(1);
        });
    }
}
