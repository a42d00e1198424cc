package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commitOnePhase;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.xa.branch.CachedShop.View;
import io.assent.participant.internal.xa.jpa.CachedProduct;
import io.assent.participant.internal.xa.jpa.CachedProduct.Fixed;
import io.assent.participant.internal.xa.jpa.CachedProduct.Nonstrict;
import io.assent.participant.internal.xa.jpa.CachedProduct.Strict;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tests that Hibernate's caches agree with the rows that each reader may see, at every stage of a branch. Other requests
 * run on another thread while the branch waits for them.
 */
@SystemTest
class SecondLevelCacheTest {

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(
            121,
            CachedShop.Application.class,
            CachedShop.settings(CachedShop.EVICT, "spring.jpa.properties.hibernate.generate_statistics=true"));

    /** Runs once on its thread, right after Hibernate has completed a transaction. */
    private static final ThreadLocal<Runnable> AFTER_LOCAL_COMMIT = new ThreadLocal<>();

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();
    private final BankApplication.Work work = bank.work();
    private final TransactionId transaction = coordinator.transaction();

    enum Change {
        INSERT,
        UPDATE,
        DELETE,
        COLLECTION,
        NATURAL_ID,
        BULK_UPDATE,
        BULK_DELETE,
        NATIVE_UPDATE;

        Object apply(CachedShop shop) {
            String row = " WHERE id = '" + shop.id() + "'";
            String update = "UPDATE " + shop.table() + " SET price = 2, code = 'new-" + shop.id() + "'" + row;
            switch (this) {
                case INSERT -> shop.insert();
                case UPDATE -> shop.setPrice(2);
                case DELETE -> shop.entities().remove(shop.find());
                case COLLECTION -> shop.find().tags().add("new");
                case NATURAL_ID -> shop.find().code = "new-" + shop.id();
                case BULK_UPDATE -> shop.entities().createQuery(update).executeUpdate();
                case BULK_DELETE ->
                    shop.entities()
                            .createQuery("DELETE FROM " + shop.table() + row)
                            .executeUpdate();
                case NATIVE_UPDATE -> shop.entities().createNativeQuery(update).executeUpdate();
            }
            return this;
        }
    }

    enum Ending {
        CALLED_COMMITS,
        CALLED_ABORTS,
        INITIATOR_COMMITS,
        INITIATOR_ABORTS
    }

    @BeforeAll
    static void watchLocalCommits() {
        RUNNING.bank().bean(JpaTransactionManager.class).addListener(new TransactionExecutionListener() {
            @Override
            public void afterCommit(TransactionExecution execution, Throwable failure) {
                Runnable action = AFTER_LOCAL_COMMIT.get();
                AFTER_LOCAL_COMMIT.remove();
                if (action != null) {
                    action.run();
                }
            }
        });
    }

    @AfterEach
    void releaseLocks() {
        if (bank.branches().isBusyWith(transaction)) {
            bank.branches().abort(transaction);
        }
    }

    static List<Arguments> changes() {
        Set<Change> updates = Set.of(Change.UPDATE, Change.COLLECTION, Change.NATURAL_ID);
        List<Arguments> all = new ArrayList<>();
        for (Class<?> type : List.of(Strict.class, Nonstrict.class, Fixed.class)) {
            for (Change change : Change.values()) {
                for (Ending ending : Ending.values()) {
                    if (type != Fixed.class || !updates.contains(change)) {
                        all.add(Arguments.of(type, change, ending));
                    }
                }
            }
        }
        return all;
    }

    @ParameterizedTest
    @MethodSource("changes")
    void onlyTheBranchSeesItsChangeUntilItCommits(Class<? extends CachedProduct> type, Change change, Ending ending)
            throws Exception {
        CachedShop shop = change == Change.INSERT ? CachedShop.of(bank, type) : CachedShop.stocked(bank, type);
        View before = shop.rows();
        List<View> others = new CopyOnWriteArrayList<>(List.of(shop.viewOfOthers()));
        List<View> own = new CopyOnWriteArrayList<>();
        Runnable otherRequest = () -> others.add(shop.viewOfOthers());
        Consumer<Callable<?>> unit = body -> {
            AFTER_LOCAL_COMMIT.set(otherRequest);
            inUnit(body);
        };

        complete(ending, otherRequest, () -> {
            unit.accept(() -> change.apply(shop));
            unit.accept(() -> own.addAll(List.of(shop.rows(), shop.view())));
            CachingRegions.expireLocks();
            otherRequest.run();
            unit.accept(() -> own.add(shop.view()));
        });

        View changed = own.getFirst();
        assertThat(changed).isNotEqualTo(before);
        assertThat(others).as("other requests").hasSize(6).containsOnly(before);
        assertThat(own).as("later units").hasSize(3).containsOnly(changed);
        View expected = ending == Ending.CALLED_COMMITS || ending == Ending.INITIATOR_COMMITS ? changed : before;
        assertThat(List.of(shop.rows(), shop.viewOfOthers(), shop.viewOfOthers()))
                .as("after the outcome")
                .containsOnly(expected);
    }

    private void inUnit(Callable<?> body) {
        try {
            work.branch(body);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private void complete(Ending ending, Runnable beforeOutcome, Runnable units) throws Exception {
        Callable<Object> script = () -> {
            units.run();
            return 0;
        };
        coordinator.stubBegin(transaction);
        coordinator.stubCommit(transaction);
        switch (ending) {
            case CALLED_COMMITS, CALLED_ABORTS -> {
                Member member = call(script);
                coordinator.send(bank.endpoint(), prepare(transaction, member));
                beforeOutcome.run();
                coordinator.send(
                        bank.endpoint(),
                        ending == Ending.CALLED_COMMITS ? commit(transaction, member) : abort(transaction, Bank.ID));
            }
            case INITIATOR_COMMITS -> {
                work.distributed(script);
                beforeOutcome.run();
                coordinator.send(bank.endpoint(), commit(transaction, Member.of(Bank.ID, bank.endpoint())));
            }
            case INITIATOR_ABORTS ->
                assertThatThrownBy(() -> work.distributed(() -> {
                            units.run();
                            beforeOutcome.run();
                            throw new IllegalStateException("withdrawn");
                        }))
                        .hasMessage("withdrawn");
        }
    }

    private Member call(Callable<?> script) {
        Bank.Response response = bank.call(transaction, script);
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return response.member();
    }

    /** Returns how many statements Hibernate needs for the action. */
    private long statementsOf(Runnable action) {
        Statistics statistics = bank.bean(EntityManagerFactory.class)
                .unwrap(SessionFactory.class)
                .getStatistics();
        long before = statistics.getPrepareStatementCount();
        action.run();
        return statistics.getPrepareStatementCount() - before;
    }

    private static int priceForOthers(CachedShop shop) {
        return CachedShop.onAnotherThread(() -> shop.bank().work().readOnly(() -> shop.find().price));
    }

    @ParameterizedTest
    @ValueSource(classes = {Strict.class, Nonstrict.class})
    void unrelatedKeysAndRegionsStayCachedDuringAndAfterABranch(Class<? extends CachedProduct> type) throws Exception {
        CachedShop changed = CachedShop.stocked(bank, type);
        CachedShop otherKey = CachedShop.stocked(bank, type);
        CachedShop otherRegion = CachedShop.stocked(bank, Fixed.class);
        Runnable read = () -> {
            priceForOthers(otherKey);
            otherRegion.viewOfOthers();
        };
        long whenCached = statementsOf(read);

        Member member = call(() -> work.branch(() -> changed.setPrice(2)));
        assertThat(statementsOf(read)).isEqualTo(whenCached);
        coordinator.send(bank.endpoint(), prepare(transaction, member));
        coordinator.send(bank.endpoint(), commit(transaction, member));
        coordinator.send(bank.endpoint(), commit(transaction, member));

        assertThat(statementsOf(read)).isEqualTo(whenCached);
        assertThat(whenCached).as("only the unknown natural ID is looked up").isEqualTo(1);
    }

    @Test
    void laterUnitReadsUnchangedEntriesFromTheCache() throws Exception {
        CachedShop changed = CachedShop.stocked(bank, Strict.class);
        CachedShop unchanged = CachedShop.stocked(bank, Strict.class);

        Bank.Response response = bank.call(transaction, () -> {
            work.branch(() -> changed.setPrice(2));
            return statementsOf(() -> inUnit(unchanged::find));
        });

        assertThat(response.body()).isEqualTo("0");
    }

    @ParameterizedTest
    @ValueSource(classes = {Strict.class, Nonstrict.class})
    void queryOutsideAUnitSeesTheChangeAndDoesNotCacheIt(Class<? extends CachedProduct> type) throws Exception {
        CachedShop shop = CachedShop.stocked(bank, type);

        Bank.Response response = bank.call(transaction, () -> {
            work.branch(() -> shop.setPrice(2));
            CachingRegions.expireLocks();
            priceForOthers(shop);
            View view = shop.view();
            return List.of(view.found(), view.queried());
        });

        assertThat(response.body()).isEqualTo("[[2],[2]]");
        assertThat(shop.viewOfOthers()).isEqualTo(shop.rows());
    }

    @Test
    void rowThatABranchHasWrittenWithJdbcIsNotCachedWhenItIsLoaded() throws Exception {
        CachedShop shop = CachedShop.stocked(bank, Strict.class);

        Bank.Response response = bank.call(
                transaction,
                () -> work.branch(() -> {
                    shop.setPriceWithJdbc(2);
                    bank.bean(EntityManagerFactory.class).getCache().evict(Strict.class, shop.id());
                    return List.of(shop.find().price, priceForOthers(shop));
                }));
        assertThat(response.body()).isEqualTo("[2,1]");
        assertThat(priceForOthers(shop)).isEqualTo(1);
        coordinator.send(bank.endpoint(), commitOnePhase(transaction, response.member()));

        assertThat(priceForOthers(shop)).as("the eviction is repeated").isEqualTo(2);
    }

    @Test
    void entryOfAFailedUnitIsUnlockedAndCachedAgain() throws Exception {
        CachedShop shop = CachedShop.stocked(bank, Strict.class);

        bank.call(
                transaction,
                () -> work.branch(() -> {
                    shop.setPrice(2);
                    shop.entities().flush();
                    throw new IllegalStateException("failed");
                }));

        assertThat(priceForOthers(shop)).isEqualTo(1);
        assertThat(statementsOf(() -> priceForOthers(shop))).isZero();
    }

    @Test
    void independentTransactionInABranchUpdatesTheCacheAtItsOwnCommit() throws Exception {
        CachedShop shop = CachedShop.stocked(bank, Strict.class);

        Bank.Response response = bank.call(
                transaction,
                () -> work.branch(() -> {
                    work.requiresNew(() -> shop.setPrice(2));
                    return List.of(statementsOf(() -> priceForOthers(shop)), priceForOthers(shop));
                }));

        assertThat(response.body()).isEqualTo("[0,2]");
    }

    @Test
    void afterCommitCallbackFindsNoObsoleteEntry() throws Exception {
        CachedShop shop = CachedShop.stocked(bank, Nonstrict.class);
        CompletableFuture<Integer> seen = new CompletableFuture<>();
        Member member = call(() -> work.branch(() -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    seen.complete(priceForOthers(shop));
                }
            });
            return shop.setPrice(2);
        }));
        assertThat(priceForOthers(shop)).isEqualTo(1);

        coordinator.send(bank.endpoint(), commitOnePhase(transaction, member));

        assertThat(seen.get(60, TimeUnit.SECONDS)).isEqualTo(2);
    }

    @Test
    void updateOfAReadOnlyEntityFailsAsInALocalTransaction() throws Exception {
        CachedShop shop = CachedShop.stocked(bank, Fixed.class);
        coordinator.stubBegin(transaction);

        assertThatThrownBy(() -> work.required(() -> shop.setPrice(2)))
                .hasStackTraceContaining("UnsupportedOperationException: Can't update read");
        assertThatThrownBy(() -> work.distributed(() -> work.required(() -> shop.setPrice(2))))
                .hasStackTraceContaining("UnsupportedOperationException: Can't update read");
    }
}
