package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionInProgressException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import io.assent.participant.parity.IdempotencyTest.KeyedCoordinator;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.TransactionView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.assertj.AssertableWebApplicationContext;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** Tests the row of a transaction's idempotency key, on each database engine. */
@SuppressWarnings("NullAway.Init")
abstract class KeyRowContract {

    static final Receipt CUP = new Receipt("cup \u2615", 10);
    static final Callable<Receipt> MUST_NOT_RUN = () -> fail("The work has run");

    record Receipt(String item, int price) {}

    /** Can lose its transactions, as in a restore, or report that their retention has ended. */
    static class ForgetfulCoordinator extends KeyedCoordinator {
        volatile String lostUpTo = "";
        volatile List<String> horizons = List.of();

        ForgetfulCoordinator(ObjectProvider<ParticipantMessages> participant) {
            super(participant);
        }

        void restore() {
            keys.clear();
            lostUpTo = issue().toString();
        }

        @Override
        public TransactionView get(TransactionId transaction, Deadline until) {
            if (transaction.toString().compareTo(lostUpTo) <= 0) {
                throw new CoordinatorRefusedException(
                        "the read",
                        410,
                        new ProblemView(ProblemType.EXPIRED.urn(), "", 410, "", null, null, null, null, null, null));
            }
            return super.get(transaction, until);
        }

        @Override
        public LookupAnswer lookup(List<LookupRequest.Item> branches, Deadline until) {
            return new LookupAnswer(super.lookup(branches, until).outcomes(), horizons);
        }
    }

    static class Shop {

        @DistributedTransactional(name = "order", idempotencyKey = "#key", fingerprint = "#price", storeResult = true)
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public Receipt order(String key, int price, Callable<Receipt> work) throws Exception {
            return work.call();
        }

        @DistributedTransactional(idempotencyKey = "#key", storeResult = true)
        public ResponseEntity<List<Receipt>> create(String key, Callable<Receipt> work) throws Exception {
            return ResponseEntity.status(201).body(List.of(work.call()));
        }
    }

    JdbcService service;
    private ForgetfulCoordinator coordinator;
    Shop shop;

    abstract String newDatabase();

    void with(ContextConsumer<AssertableWebApplicationContext> test) {
        JdbcService.withoutAssentProperties()
                .withBean(ForgetfulCoordinator.class)
                .withBean(JdbcService.class)
                .withBean(Shop.class)
                .withPropertyValues(
                        "spring.datasource.url=" + newDatabase(),
                        "spring.application.name=shop",
                        "assent.coordinators=http://127.0.0.1:1",
                        "assent.participant.id=shop",
                        "assent.initiator.timeout=60s",
                        "assent.participant.database-timeout=60s",
                        "assent.participant.drain=100ms")
                .run(application -> {
                    service = JdbcService.of(application);
                    coordinator = application.getBean(ForgetfulCoordinator.class);
                    shop = application.getBean(Shop.class);
                    test.accept(application);
                });
    }

    private Callable<Receipt> selling(String item) {
        return () -> {
            service.insert(item);
            return CUP;
        };
    }

    private List<String> states() {
        return service.jdbc().queryForList("SELECT key_state FROM assent_key", String.class);
    }

    @Test
    @Tag("K1")
    void keyInTheBranchKeepsItsResultAndFingerprintAfterARestoreOfTheCoordinators() {
        with(_ -> {
            assertThatThrownBy(() -> shop.order("7", 10, () -> {
                        service.insert("aborted");
                        throw new IllegalStateException("withdrawn");
                    }))
                    .hasMessage("withdrawn");
            assertThat(states()).isEmpty();
            shop.order("7", 10, selling("cup"));
            assertThat(shop.order("7", 10, MUST_NOT_RUN)).isEqualTo(CUP);

            coordinator.restore();

            assertThat(shop.order("7", 10, MUST_NOT_RUN)).isEqualTo(CUP);
            assertThatThrownBy(() -> shop.order("7", 99, MUST_NOT_RUN))
                    .isInstanceOfSatisfying(
                            CoordinatorRefusedException.class,
                            refusal -> assertThat(refusal.type()).contains(ProblemType.IDEMPOTENCY_CONFLICT));
            assertThat(states()).containsExactly("C");
            assertThat(service.items()).containsExactly("cup");
        });
    }

    @Test
    @Tag("K2")
    void transactionDoesNotCommitIfAnotherHasTakenItsKeyMeanwhile() {
        with(_ -> {
            assertThatThrownBy(() -> shop.order("7", 10, () -> {
                        coordinator.keys.clear();
                        CompletableFuture.runAsync(() -> Scenario.catching(() -> shop.order("7", 10, selling("first"))))
                                .join();
                        return selling("second").call();
                    }))
                    .isInstanceOf(TransactionInProgressException.class);

            assertThat(service.items()).containsExactly("first");
        });
    }

    @Test
    @Tag("K3")
    void keyOfAnInitiatorWithoutABranchCountsOnlyIfItsTransactionHasCommitted() {
        with(_ -> {
            assertThatThrownBy(() -> shop.create("7", () -> {
                        TransactionId id = TransactionContext.current().id();
                        coordinator.abort(
                                id, "timeout", TransactionContext.current().deadline());
                        return new Receipt("aborted", 0);
                    }))
                    .hasMessageContaining("abort");
            assertThat(states()).containsExactly("P");

            ResponseEntity<List<Receipt>> first = shop.create("7", () -> CUP);
            assertThat(shop.create("7", MUST_NOT_RUN)).isEqualTo(first);

            coordinator.restore();
            assertThatThrownBy(() -> shop.create("7", MUST_NOT_RUN))
                    .isInstanceOf(OutcomeUnknownException.class)
                    .message()
                    .satisfies(message -> service.jdbc()
                            .update(message.substring(message.indexOf("DELETE"), message.indexOf(". Check"))));
            assertThat(shop.create("7", () -> CUP)).isEqualTo(first);
        });
    }

    private void storeRowOfAnEarlierIncarnation() {
        new ResourceDatabasePopulator(new ClassPathResource("stored/transaction-key.sql"))
                .execute(Objects.requireNonNull(service.jdbc().getDataSource()));
    }

    @Test
    @Tag("K4")
    void keyFromBeforeARestoreOutlastsAHorizonThatHasPassedNoLaterKey() {
        with(application -> {
            storeRowOfAnEarlierIncarnation();
            coordinator.horizons = List.of(InProcessCoordinator.issue().toString());
            shop.order("later", 10, selling("later"));

            application.getBean(TransactionKeyTable.class).deleteExpired();

            assertThat(states()).hasSize(2);
        });
    }

    @Test
    @Tag("K3")
    void attemptThatHasNotNoticedItsAbortDoesNotFailItsRetry() {
        with(_ -> {
            CompletableFuture<String> retryRuns = new CompletableFuture<>();
            CompletableFuture<String> firstHasEnded = new CompletableFuture<>();
            List<CompletableFuture<Object>> retry = new ArrayList<>();
            Scenario.catching(() -> shop.create("7", () -> {
                TransactionContext first = TransactionContext.current();
                coordinator.abort(first.id(), "operator", first.deadline());
                retry.add(CompletableFuture.supplyAsync(() -> Scenario.catching(() -> shop.create("7", () -> {
                    retryRuns.complete("");
                    firstHasEnded.join();
                    return CUP;
                }))));
                retryRuns.join();
                return new Receipt("aborted", 0);
            }));
            firstHasEnded.complete("");

            assertThat(retry.getFirst().join())
                    .isEqualTo(ResponseEntity.status(201).body(List.of(CUP)));
        });
    }

    @Test
    @Tag("K4")
    void keyEndsWithTheRetentionOfItsTransaction() {
        with(application -> {
            for (String key : List.of("deleted", "reused")) {
                shop.order(key, 10, selling(key));
            }
            coordinator.restore();
            shop.order("retained", 10, selling("retained"));
            coordinator.horizons = List.of(coordinator.lostUpTo);

            storeRowOfAnEarlierIncarnation();
            shop.order("reused", 99, selling("again"));
            application.getBean(TransactionKeyTable.class).deleteExpired();

            assertThat(states()).hasSize(2);
            assertThat(service.items()).contains("again");
            assertThat(shop.order("retained", 10, MUST_NOT_RUN)).isEqualTo(CUP);
        });
    }

    @Test
    void resultIsStoredOnlyOnRequestAndOnlyIfItCanBeReadBack() {
        with(application -> {
            DistributedTransactionTemplate template = application.getBean(DistributedTransactionTemplate.class);
            DistributedTransactionTemplate keyed = template.withIdempotencyKey("7");
            assertThatThrownBy(() -> keyed.executeAndStore(Object.class, _ -> {
                        Scenario.catching(() -> service.local(selling("aborted")));
                        return new Object();
                    }))
                    .hasMessageContaining("JSON");

            keyed.execute(_ -> CUP);

            assertThatThrownBy(() -> keyed.executeAndStore(Receipt.class, _ -> CUP))
                    .isInstanceOf(TransactionAlreadyCommittedException.class);
            assertThat(service.items()).isEmpty();
        });
    }

    @Test
    void keyWithoutARowStillCountsAndAStoredRowIsRead() {
        with(_ -> {
            shop.order("of the last release", 10, selling("cup"));
            service.jdbc().update("DELETE FROM assent_key");
            assertThatThrownBy(() -> shop.order("of the last release", 10, MUST_NOT_RUN))
                    .isInstanceOf(TransactionAlreadyCommittedException.class);

            storeRowOfAnEarlierIncarnation();
            coordinator.lostUpTo = "~";

            assertThat(shop.order("order-1", 10, MUST_NOT_RUN)).isEqualTo(new Receipt("cup", 10));
        });
    }
}
