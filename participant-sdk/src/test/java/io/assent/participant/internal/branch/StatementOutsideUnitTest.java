package io.assent.participant.internal.branch;

import static io.assent.participant.internal.branch.FakeCoordinator.abort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** A statement without a local transaction commits by itself: inside a distributed one it may only read. */
class StatementOutsideUnitTest {

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(141);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();
    private final TransactionId transaction = coordinator.transaction();
    private final String account = UUID.randomUUID().toString();

    /** Changes the account "-x", or the tables, with the application's data source. */
    @FunctionalInterface
    interface Way {
        void change(DataSource dataSource, String account) throws Exception;
    }

    @FunctionalInterface
    interface Statements {
        void run(Statement statement) throws Exception;
    }

    private static Named<Way> way(String name, Way way) {
        return Named.of(name, way);
    }

    private static Way plain(Statements work) {
        return (dataSource, account) -> {
            try (Connection connection = dataSource.getConnection();
                    Statement statement = connection.createStatement()) {
                work.run(statement);
            }
        };
    }

    static Stream<Named<Way>> ways() {
        String insert = "INSERT INTO account (id, balance) VALUES (?, 7)";
        return Stream.of(
                way("JdbcTemplate", (database, id) -> new JdbcTemplate(database).update(insert, id)),
                way(
                        "a batch",
                        (database, id) ->
                                new JdbcTemplate(database).batchUpdate(insert, List.<Object[]>of(new Object[] {id}))),
                way(
                        "a batch of texts",
                        (database, id) -> new JdbcTemplate(database).batchUpdate("SELECT 1", "DELETE FROM account")),
                way(
                        "JdbcClient",
                        (database, id) -> JdbcClient.create(database)
                                .sql(insert)
                                .param(id)
                                .update()),
                way(
                        "SimpleJdbcInsert",
                        (database, id) -> new SimpleJdbcInsert(database)
                                .withTableName("ACCOUNT")
                                .execute(Map.of("id", id, "balance", 7))),
                way("a plain connection", (database, id) -> {
                    try (Connection connection = database.getConnection();
                            PreparedStatement statement = connection.prepareStatement(insert)) {
                        statement.setString(1, id);
                        statement.execute();
                    }
                }),
                way("a transaction by hand", (database, id) -> {
                    try (Connection connection = database.getConnection();
                            Statement statement = connection.createStatement()) {
                        connection.setAutoCommit(false);
                        statement.executeUpdate("DELETE FROM account");
                        connection.commit();
                    }
                }),
                way("rows of a query", (database, id) -> {
                    try (Connection connection = database.getConnection();
                            Statement statement = connection.createStatement(
                                    ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE);
                            ResultSet rows = statement.executeQuery("SELECT * FROM account")) {
                        rows.next();
                        rows.deleteRow();
                    }
                }),
                way("a procedure", (database, id) -> new JdbcTemplate(database).execute("CALL ABS(1)")),
                way("DDL", plain(statement -> statement.execute("CREATE TABLE slipped (id INT)"))),
                way(
                        "a lock that would be gone",
                        plain(statement -> statement.executeQuery("SELECT * FROM account FOR UPDATE"))),
                way(
                        "a query that changes",
                        plain(statement -> statement.executeQuery("SELECT * FROM OLD TABLE (DELETE FROM account)"))),
                way(
                        "a second statement in one string",
                        plain(statement -> statement.execute("SELECT 1; DELETE FROM account"))));
    }

    @BeforeEach
    void begin() {
        coordinator.begins(transaction);
        coordinator.answersAborts();
        coordinator.answersCommits(transaction);
        bank.accounts().insert(account);
    }

    private void assertNothingChanged() {
        assertThat(bank.committed(account)).isTrue();
        assertThat(bank.committed(account + "-x")).isFalse();
        assertThat(bank.count("information_schema.tables WHERE table_name = 'SLIPPED'"))
                .isZero();
    }

    private DataSource dataSource() {
        return bank.bean(DataSource.class);
    }

    private Throwable failureInCall(Callable<?> script) {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        bank.call(transaction, () -> {
            try {
                failure.completeExceptionally(new AssertionError("not refused: " + script.call()));
            } catch (Throwable e) {
                failure.complete(e);
            }
            return 0;
        });
        return failure.join();
    }

    @ParameterizedTest
    @MethodSource("ways")
    void aChangeWithoutTransactionalIsRefusedInTheMethodThatBeganTheTransaction(Way way) {
        assertThatThrownBy(() -> bank.work().distributed(() -> {
                    way.change(dataSource(), account + "-x");
                    return 0;
                }))
                .isInstanceOf(WorkOutsideBranchException.class)
                .hasMessageContaining("annotate the method with @Transactional");
        assertNothingChanged();
    }

    @ParameterizedTest
    @MethodSource("ways")
    void aChangeWithoutBranchIsRefusedInACalledService(Way way) {
        assertThat(failureInCall(() -> {
                    way.change(dataSource(), account + "-x");
                    return 0;
                }))
                .isInstanceOf(WorkOutsideBranchException.class)
                .hasMessageContaining("annotate the method with @Branch");
        assertNothingChanged();
    }

    @Test
    void readingStaysFreeAndBeginsNothing() throws Exception {
        assertThat(bank.work().distributed(() -> bank.accounts().exists(account)))
                .isTrue();
        assertThat(coordinator.begun()).isZero();
        Bank.Answer answer = bank.call(transaction, () -> bank.accounts().exists(account));
        assertThat(answer.body()).isEqualTo("true");
        assertThat(answer.members()).isEmpty();
    }

    @Test
    void supportsAloneIsNoWayOut() {
        assertRefused(() -> bank.work().supports(() -> bank.accounts().insert(account + "-x")), "with @Transactional");
    }

    @Test
    void aTransactionDeclaredReadOnlyOnlyReads() {
        assertRefused(
                () -> bank.work().readOnly(() -> bank.accounts().insert(account + "-x")), "Remove readOnly = true");
        assertRefused(
                () -> bank.work()
                        .readOnly(
                                () -> bank.work().required(() -> bank.accounts().insert(account + "-x"))),
                "Remove readOnly = true");
    }

    @Test
    void aReadOnlyTransactionAroundTheDistributedOneOnlyReadsToo() {
        assertThatThrownBy(() -> bank.work().readOnly(() -> {
                    bank.accounts().exists(account);
                    return bank.work().distributed(() -> bank.accounts().insert(account + "-x"));
                }))
                .isInstanceOf(WorkOutsideBranchException.class);
        assertNothingChanged();
    }

    @Test
    void aConnectionOpenedBeforeTheTransactionOnlyReadsInIt() throws Exception {
        try (Connection before = dataSource().getConnection();
                Statement statement = before.createStatement()) {
            assertRefused(() -> statement.executeUpdate("DELETE FROM account"), "with @Transactional");
            assertRefused(
                    () -> bank.work().required(() -> statement.executeUpdate("DELETE FROM account")),
                    "with @Transactional");
            assertThat(statement.executeUpdate("DELETE FROM account WHERE id = '" + account + "'"))
                    .as("after it")
                    .isEqualTo(1);
        }
    }

    @Test
    void anotherThreadThatCarriesTheTransactionOnlyReads() {
        assertRefused(
                () -> {
                    TransactionContext context = TransactionContext.current();
                    CompletableFuture<Object> other = new CompletableFuture<>();
                    Thread.ofPlatform()
                            .start(() -> {
                                TransactionContext.Scope bound = context.bind();
                                try {
                                    other.complete(bank.accounts().insert(account + "-x"));
                                } catch (RuntimeException e) {
                                    other.complete(e);
                                } finally {
                                    bound.close();
                                }
                            })
                            .join();
                    if (other.join() instanceof RuntimeException e) {
                        throw e;
                    }
                    return 0;
                },
                "another thread");
    }

    private void assertRefused(Callable<?> script, String says) {
        assertThatThrownBy(() -> bank.work().distributed(script))
                .isInstanceOf(WorkOutsideBranchException.class)
                .hasMessageContaining(says);
        assertNothingChanged();
    }

    @Test
    void notSupportedIsTheWayOutAndStaysWhateverTheOutcomeIs() {
        assertThatThrownBy(() -> bank.work().distributed(() -> {
                    bank.work().notSupported(() -> {
                        bank.accounts().insert(account + "-1");
                        bank.work().supports(() -> bank.accounts().insert(account + "-2"));
                        return bank.work().required(() -> bank.accounts().persist(account + "-3"));
                    });
                    throw new IllegalStateException("no");
                }))
                .hasMessage("no");
        for (String kept : List.of("-1", "-2", "-3")) {
            assertThat(bank.committed(account + kept)).isTrue();
        }
        assertThat(coordinator.begun()).isZero();
    }

    @Test
    void requiresNewInsideABranchIsTheWayOutToo() {
        bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    bank.work().requiresNew(() -> bank.accounts().insert(account + "-1"));
                    TransactionTemplate apart = new TransactionTemplate(bank.bean(PlatformTransactionManager.class));
                    apart.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
                    return apart.execute(status -> bank.accounts().insert(account + "-2"));
                }));
        coordinator.send(bank.endpoint(), abort(transaction, Bank.ID));
        assertThat(bank.committed(account + "-1")).isTrue();
        assertThat(bank.committed(account + "-2")).isTrue();
    }

    @Test
    void aBranchBegunInsideOfNotSupportedIsABranch() {
        bank.call(
                transaction,
                () -> bank.work()
                        .notSupported(() -> bank.work()
                                .branch(() -> bank.work()
                                        .required(() -> bank.accounts().insert(account + "-x")))));
        assertNothingChanged();
        coordinator.send(bank.endpoint(), abort(transaction, Bank.ID));
        assertNothingChanged();
    }
}
