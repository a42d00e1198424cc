package io.assent.participant.parity;

import static com.github.tomakehurst.wiremock.client.WireMock.any;
import static com.github.tomakehurst.wiremock.client.WireMock.ok;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.server.DatabaseServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Tests that concurrent callers see the same results, errors, lock waits and rows in branches and saga steps as in
 * local transactions. Each subclass runs the scripts of {@code interleavings.txt} on one engine, at every isolation
 * level. The local run provides the expected transcript.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ConcurrentParityContract {

    /** The name of the database on which the anomalies are asserted. */
    static final String STANDARD = "standard";

    /** A run on PostgreSQL that shows each of the deliberate differences. */
    static final Map<Difference, Run> DIFFERENCES = Map.of(
            Difference.FIRST_INSERT,
            new Run(STANDARD, "first read after another commit", Isolation.REPEATABLE_READ, Kind.SAGA_STEP),
            Difference.LATE_SERIALIZATION_FAILURE,
            new Run(STANDARD, "G2-item write skew", Isolation.SERIALIZABLE, Kind.INITIATOR));

    private static final List<Kind> DISTRIBUTED = List.of(Kind.CALLED_BRANCH, Kind.INITIATOR, Kind.SAGA_STEP);

    enum Kind {
        LOCAL,
        /** A local transaction that starts by inserting a row into a table that the callers do not use. */
        LOCAL_AFTER_INSERT,
        CALLED_BRANCH,
        INITIATOR,
        SAGA_STEP
    }

    record Run(String database, String script, Isolation level, Kind kind) {

        Run as(Kind other) {
            return new Run(database, script, level, other);
        }
    }

    private final Map<Run, List<String>> transcripts = new LinkedHashMap<>();

    /** Returns "postgres" or "innodb". */
    abstract String engine();

    /** Returns the URLs of new databases by name. One of them is {@link #STANDARD}. */
    abstract Map<String, String> newDatabases() throws SQLException;

    /** Returns whether {@link Difference#FIRST_INSERT} applies. The oracle is then {@link Kind#LOCAL_AFTER_INSERT}. */
    boolean observesInsert(Run run) {
        return false;
    }

    @BeforeAll
    void runAllScripts() throws IOException, SQLException {
        try (StubCoordinator sagas = new StubCoordinator()) {
            sagas.server().stubFor(any(urlPathMatching("/lra-coordinator/.*")).willReturn(ok()));
            newDatabases()
                    .forEach((name, url) -> JdbcService.runner(url)
                            .withPropertyValues(
                                    "assent.coordinators=" + sagas.url(), "assent.participant.url=http://127.0.0.1:1")
                            .withBean(IsolatedCalls.Local.class)
                            .withBean(IsolatedCalls.Called.class)
                            .withBean(IsolatedCalls.Initiating.class)
                            .withBean(IsolatedCalls.Steps.class)
                            .run(application -> runScripts(application, name, url)));
        }
    }

    private void runScripts(ApplicationContext application, String database, String url) throws Exception {
        JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
        try (Connection connection = DatabaseServer.connect(url);
                Statement observer = connection.createStatement()) {
            // New statistics could change a plan, and with it the predicate locks.
            observer.execute("CREATE TABLE parity_row (id INT PRIMARY KEY, val INT, code INT UNIQUE)"
                    + (engine().equals("postgres") ? " WITH (autovacuum_enabled = false)" : ""));
            observer.execute("CREATE TABLE parity_mark (id INT)");
            for (Interleaving script : Interleaving.of(engine())) {
                if (engine().equals("postgres")) {
                    // With statistics, PostgreSQL prefers to scan a small table, which conflicts with every writer.
                    observer.execute("ANALYZE assent_branch, assent_saga_step");
                }
                for (Isolation level : Isolation.values()) {
                    Run local = new Run(database, script.name(), level, Kind.LOCAL);
                    for (Kind kind : kindsBeside(local)) {
                        InterleavingRunner runner =
                                new InterleavingRunner(observer, jdbc, transaction(application, kind, level));
                        transcripts.put(local.as(kind), runner.run(script));
                    }
                }
            }
        }
    }

    private List<Kind> kindsBeside(Run local) {
        boolean needsInsert = DISTRIBUTED.stream().map(local::as).anyMatch(this::observesInsert);
        return Stream.of(Kind.values())
                .filter(kind -> needsInsert || kind != Kind.LOCAL_AFTER_INSERT)
                .toList();
    }

    private static ThrowingConsumer<Runnable> transaction(ApplicationContext application, Kind kind, Isolation level) {
        return switch (kind) {
            case LOCAL -> work -> call(application.getBean(IsolatedCalls.Local.class), level, work);
            case LOCAL_AFTER_INSERT ->
                work -> call(application.getBean(IsolatedCalls.Local.class), level, () -> {
                    application.getBean(JdbcTemplate.class).update("INSERT INTO parity_mark VALUES (1)");
                    work.run();
                });
            case CALLED_BRANCH ->
                work -> new ReceivedRequests(application)
                        .serve(Executors.callable(() -> call(
                                application.getBean(IsolatedCalls.Called.class),
                                level,
                                inOpenBranch(application, work))));
            case INITIATOR ->
                work -> call(
                        application.getBean(IsolatedCalls.Initiating.class), level, inOpenBranch(application, work));
            case SAGA_STEP ->
                work -> {
                    String coordinator = application.getEnvironment().getRequiredProperty("assent.coordinators");
                    SagaContext.Scope saga = SagaContext.of(coordinator + "/lra-coordinator/" + UUID.randomUUID())
                            .bind();
                    try (saga) {
                        call(application.getBean(IsolatedCalls.Steps.class), level, work);
                    }
                };
        };
    }

    /** Runs the work in the bean's method for this level. */
    private static void call(IsolatedCalls bean, Isolation level, Runnable work) {
        Consumer<String> method = switch (level) {
            case DEFAULT -> bean::byDefault;
            case READ_UNCOMMITTED -> bean::readUncommitted;
            case READ_COMMITTED -> bean::readCommitted;
            case REPEATABLE_READ -> bean::repeatableRead;
            case SERIALIZABLE -> bean::serializable;
        };
        method.accept(IsolatedCalls.keyOf(work));
    }

    /** An initiator opens its branch only when it needs one. Creating a statement does that without sending SQL. */
    private static Runnable inOpenBranch(ApplicationContext application, Runnable work) {
        return () -> {
            application.getBean(JdbcTemplate.class).execute((StatementCallback<Boolean>) Statement::isClosed);
            assertThat(ContextState.of(TransactionContext.current()).ownMembers())
                    .as("open branches")
                    .hasSize(1);
            work.run();
        };
    }

    @TestFactory
    Stream<DynamicTest> interleavingHasTheTranscriptOfLocalTransactions() {
        return transcripts.keySet().stream()
                .filter(run -> DISTRIBUTED.contains(run.kind()))
                .map(run -> DynamicTest.dynamicTest(run.toString(), () -> compare(run)));
    }

    private void compare(Run run) {
        List<String> expected = transcripts.get(run.as(observesInsert(run) ? Kind.LOCAL_AFTER_INSERT : Kind.LOCAL));
        if (run.kind() != Kind.SAGA_STEP) {
            // Difference.LATE_SERIALIZATION_FAILURE
            expected = expected.stream()
                    .map(line ->
                            line.replaceFirst("(?<=: commit -> )\\w+ 40001 0", ScriptedCaller.ABORTED_BY_SERIALIZATION))
                    .toList();
        }
        assertThat(transcripts.get(run)).as("%s", run).containsExactlyElementsOf(expected);
    }

    void assertDiffersFromLocal(Run run) {
        assertThat(transcripts.get(run)).as("%s", run).isNotEmpty().isNotEqualTo(transcripts.get(run.as(Kind.LOCAL)));
    }

    @Test
    void localTransactionsShowTheAnomaliesThatTheirLevelAllows() {
        assertThat(local("P4 lost update", Isolation.READ_COMMITTED)).endsWith("rows [[1, 12], [2, 20]]");
        assertThat(local("G-single read skew", Isolation.READ_COMMITTED))
                .contains("A: SELECT val FROM parity_row WHERE id = 2 -> [[15]]");
        assertThat(local("G-single read skew", Isolation.REPEATABLE_READ))
                .contains("A: SELECT val FROM parity_row WHERE id = 2 -> [[20]]");
        assertThat(local("G2-item write skew", Isolation.REPEATABLE_READ)).endsWith("rows [[1, -20], [2, -10]]");
        assertThat(local("G2-item write skew", Isolation.SERIALIZABLE).getLast())
                .endsWith("[2, 20]]");
    }

    @Test
    void localTransactionsWaitForLocksAndDeadlock() {
        assertThat(local("three seats", Isolation.DEFAULT))
                .contains(
                        "B: SELECT val FROM parity_row WHERE id = 1 FOR UPDATE -> waits",
                        "C: SELECT val FROM parity_row WHERE id = 1 FOR UPDATE -> waits")
                .endsWith("rows [[1, 10], [2, 20], [3, 0], [4, 0]]");
        assertThat(local("updates in opposite order", Isolation.DEFAULT)).anyMatch(line -> line.contains("deadlock"));
    }

    @Test
    void localTransactionTakesItsSnapshotAtItsFirstStatement() {
        assertThat(local("first read after another commit", Isolation.REPEATABLE_READ))
                .containsSubsequence(
                        "A: begin -> begun",
                        "B: commit -> committed",
                        "A: SELECT val FROM parity_row WHERE id = 1 -> [[11]]");
    }

    private List<String> local(String script, Isolation level) {
        return transcripts.get(new Run(STANDARD, script, level, Kind.LOCAL));
    }
}
