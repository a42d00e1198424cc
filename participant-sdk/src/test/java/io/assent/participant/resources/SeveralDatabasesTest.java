package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.Branch;
import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LiveMember;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import java.net.URI;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

/** Tests that two databases of one service commit together, however their transactions are nested. */
@SystemTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SeveralDatabasesTest {

    @AutoClose
    private final RunningService service = new RunningService(List.of(Variants.class, Audit.class));

    private final RunningService.Work work = service.work();
    private final Variants variants = service.bean(Variants.class);

    static class Variants {

        @Transactional(transactionManager = "stockManager", propagation = Propagation.REQUIRES_NEW)
        public void newStock(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void newShop(Runnable work) {
            work.run();
        }

        @Transactional(transactionManager = "stockManager", propagation = Propagation.NOT_SUPPORTED)
        public void withoutStock(Runnable work) {
            work.run();
        }

        @Transactional(transactionManager = "stockManager", readOnly = true)
        public void readStock(Runnable work) {
            work.run();
        }

        @Transactional(isolation = Isolation.READ_UNCOMMITTED)
        public void dirtyShop(Runnable work) {
            work.run();
        }

        /** The annotation makes the SDK set a savepoint. The test itself repeats the call. */
        @Branch
        @Retryable
        public void retriedShop(Runnable work) {
            work.run();
        }

        @Branch("stockManager")
        @Retryable
        public void retriedStock(Runnable work) {
            work.run();
        }
    }

    /** Writes to the main database in its try step. */
    static class Audit implements ActionHandler<String, Integer> {

        private final JdbcTemplate shop;

        Audit(JdbcTemplate shop) {
            this.shop = shop;
        }

        @Override
        public Integer reserve(UUID id, String entry) {
            return shop.update("INSERT INTO item VALUES (?)", entry);
        }

        @Override
        public void confirm(UUID id, String entry, Integer rows) {}

        @Override
        public void cancel(UUID id, String entry) {}
    }

    @BeforeEach
    void emptyTables() {
        List.of(service.shop(), service.stock()).forEach(jdbc -> jdbc.update("DELETE FROM item"));
    }

    private void sell() {
        service.shop().update("INSERT INTO item VALUES (?)", UUID.randomUUID().toString());
    }

    private void ship() {
        service.stock().update("INSERT INTO item VALUES (?)", UUID.randomUUID().toString());
    }

    private static int rows(JdbcTemplate jdbc) {
        return jdbc.queryForList("SELECT id FROM item").size();
    }

    private void assertRows(int shop, int stock) {
        assertThat(List.of(rows(service.shop()), rows(service.stock()))).containsExactly(shop, stock);
    }

    private static Runnable all(Runnable... steps) {
        return () -> List.of(steps).forEach(Runnable::run);
    }

    /** Each arrangement inserts two rows into each database. */
    Stream<Named<Runnable>> arrangements() {
        Runnable shop = () -> work.shopBranch(this::sell);
        Runnable stock = () -> work.stockBranch(this::ship);
        Runnable localStock = () -> work.stock(this::ship);
        return Stream.of(
                Named.of("in turns", all(shop, stock, stock, shop)),
                Named.of("@Branch in @Branch", () -> work.shopBranch(all(this::sell, stock, stock, this::sell))),
                Named.of("@Transactional in @Branch", () -> work.shopBranch(all(localStock, shop, localStock, shop))),
                Named.of(
                        "main inside additional",
                        () -> work.stockBranch(all(this::ship, () -> work.shop(this::sell), shop, stock))),
                Named.of(
                        "back to the outer database",
                        () -> work.shopBranch(() -> work.stock(
                                all(this::sell, this::ship, () -> work.shopBranch(all(this::sell, stock)))))));
    }

    @ParameterizedTest
    @MethodSource("arrangements")
    void initiatorCommitsBothDatabasesOrNeither(Runnable arrangement) {
        service.abort(arrangement);
        assertRows(0, 0);

        service.commit(arrangement);
        assertRows(2, 2);
    }

    @ParameterizedTest
    @MethodSource("arrangements")
    void calledServiceReportsOneBranchForEachDatabase(Runnable arrangement) {
        service.call(arrangement).abort();
        RunningService.Call call = service.call(arrangement);
        assertRows(0, 0);
        assertThat(call.members())
                .extracting(member -> member.participant() + " "
                        + URI.create(member.endpoint()).getPath())
                .containsExactly("shop /assent/v1/branches", "stock /assent/v1/branches/stock");

        call.commit();
        assertRows(2, 2);
    }

    @Test
    void initiatorsPlainTransactionalMethodsCommitOrRollBackBothDatabasesTogether() {
        Runnable nested = () -> work.shop(all(this::sell, () -> work.stock(this::ship), this::sell));
        service.abort(nested);
        service.commit(all(nested, () -> work.stock(this::ship)));

        assertRows(2, 2);
    }

    @Test
    void aFailureInOneDatabaseAbortsTheOtherAlthoughItIsCaught() {
        Runnable failing = () -> work.stock(() -> service.stock().update("INSERT INTO item VALUES (NULL)"));

        assertThatThrownBy(() ->
                        service.commit(() -> work.shop(all(this::sell, () -> assertThatThrownBy(failing::run)))))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("stock");
        assertRows(0, 0);
    }

    @Test
    void queriesInATransactionSeeItsUncommittedWritesInEachDatabase() {
        service.abort(() -> {
            work.stock(this::ship);
            assertRows(0, 1);
            work.shop(all(this::sell, this::sell, () -> variants.readStock(() -> assertRows(2, 1))));
            assertRows(2, 1);
        });
    }

    @Test
    void readingTheOtherDatabaseOpensNoBranchThere() {
        RunningService.Call call = service.call(() ->
                work.shopBranch(all(() -> variants.readStock(() -> rows(service.stock())), this::sell)));
        call.commit();

        assertThat(call.members()).extracting(Member::participant).containsExactly("shop");
        assertRows(1, 0);
    }

    @Test
    void requiresNewAndNotSupportedWritesToTheOtherDatabaseSurviveAnAbort() {
        service.abort(() -> {
            work.shop(all(() -> variants.newStock(this::ship), () -> variants.withoutStock(this::ship), this::sell));
            work.shop(() -> work.stock(all(() -> variants.newShop(this::sell), this::ship)));
        });

        assertRows(1, 2);
    }

    @Test
    void actionIsRecordedInTheInnerDatabaseAndReserveRunsOutsideBothBranches() {
        service.abort(() -> work.shop(() -> work.stock(() -> {
            service.bean(Actions.class).run(service.bean(Audit.class), "audited");
            assertThat(service.stock().queryForList("SELECT * FROM assent_action_result"))
                    .hasSize(1);
            sell();
        })));

        assertRows(1, 0);
    }

    @Test
    void writeWithoutAWritableBranchOfItsOwnDatabaseIsRejected() {
        TransactionTemplate unsupported =
                new TransactionTemplate(service.context().getBean("stockManager", PlatformTransactionManager.class));
        unsupported.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

        assertRejected("name the data source's own transaction manager", () -> work.shop(this::ship));
        assertRejected("name the data source's own transaction manager", () -> work.stock(this::sell));
        assertRejected("would commit independently", this::ship);
        assertRejected(
                "would commit independently", () -> work.shop(() -> variants.newShop(() -> work.stock(this::ship))));
        assertRejected("is declared read-only", () -> work.shop(() -> variants.readStock(this::ship)));
        assertRejected(
                "cannot suspend",
                () -> work.shop(() -> unsupported.executeWithoutResult(status -> work.stock(this::ship))));
    }

    private void assertRejected(String cause, Runnable arrangement) {
        assertThatThrownBy(() -> service.commit(arrangement)).hasMessageContaining(cause);
        assertRows(0, 0);
    }

    @Test
    void anInnerDatabaseDoesNotInheritTheOuterIsolationLevel() {
        service.commit(() -> variants.dirtyShop(() -> work.stock(() -> assertThat(
                        service.stock().execute((ConnectionCallback<Integer>) Connection::getTransactionIsolation))
                .isEqualTo(Connection.TRANSACTION_READ_COMMITTED))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retryIsRejectedAndAbortsIfTheFailedAttemptUsedBothDatabases(boolean outerIsRetried) {
        AtomicInteger attempts = new AtomicInteger();
        Runnable attempt = all(
                () -> work.shop(this::sell),
                () -> work.stock(this::ship),
                () -> Assert.state(attempts.incrementAndGet() > 1, "transient"));
        Consumer<Consumer<Runnable>> twice = method -> {
            assertThatThrownBy(() -> method.accept(attempt)).hasMessage("transient");
            assertThatThrownBy(() -> method.accept(attempt)).isInstanceOf(BranchRefusedException.class);
        };

        RunningService.Call call = service.call(
                outerIsRetried
                        ? () -> twice.accept(variants::retriedShop)
                        : () -> work.shopBranch(() -> twice.accept(variants::retriedStock)));

        assertThatThrownBy(call::commit).isInstanceOf(TransactionAbortedException.class);
        assertRows(0, 0);
    }

    @Test
    void queryOfTheSecondDatabaseIsRejectedIfAnotherInstanceHoldsThatDatabasesBranch() {
        String elsewhere =
                BranchField.writeLive(List.of(new LiveMember("stock", "token", "http://127.0.0.1:2/assent")));
        // Without a branch here, the whole request would be redirected.
        RunningService.Call first = service.call(() -> work.shopBranch(() -> rows(service.shop())));

        service.call(
                        first.transaction(),
                        () -> work.shopBranch(() -> assertThatThrownBy(
                                        () -> variants.readStock(() -> rows(service.stock())))
                                .hasMessageContaining("holds this branch")),
                        Map.of(Headers.BRANCHES, elsewhere))
                .abort();
    }

    @Test
    void afterCommitCallbacksOfBothDatabasesRunOnlyAfterTheDistributedCommit() {
        List<String> events = new CopyOnWriteArrayList<>();
        Function<String, Runnable> record = name ->
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        events.add(name);
                    }
                });

        RunningService.Call call = service.call(() -> work.shopBranch(
                all(record.apply("before"), () -> work.stock(record.apply("inner")), record.apply("after"))));
        assertThat(events).isEmpty();
        call.commit();

        RunningService.eventually()
                .untilAsserted(() -> assertThat(events).containsExactlyInAnyOrder("before", "inner", "after"));
    }

    @Test
    void contextListsEachBranchAsWaitingOnlyWhileItsTransactionalMethodRuns() {
        service.commit(() -> work.shop(() -> {
            work.stock(() -> assertThat(
                            ContextState.of(TransactionContext.current()).waiting())
                    .containsExactly("shop", "stock"));
            assertThat(ContextState.of(TransactionContext.current()).waiting()).containsExactly("shop");
        }));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "id=shop|must differ from those",
                "id=a b|databases.stock.id must be 1 to 64",
                "data-source=|must both be set",
                "data-source=dataSource|The database belongs to participant",
                "data-source=missing|No bean named 'missing'",
                "transaction-manager=missing|there is no bean named"
            })
    void invalidPropertyOfTheSecondDatabaseFailsStartupWithTheCause(String setting, String cause) {
        assertThat(RunningService.startupFailure(List.of(), "assent.participant.databases.stock." + setting))
                .hasMessageContaining(cause);
    }
}
