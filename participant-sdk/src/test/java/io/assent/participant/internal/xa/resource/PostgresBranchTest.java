package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.DialectSelector;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.internal.xa.store.DatabaseLedger;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.Facts;
import java.sql.Blob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.XAConnection;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.BaseStatement;
import org.postgresql.jdbc.PgResultSet;
import org.postgresql.xa.PGXADataSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.util.function.ThrowingConsumer;

/** Tests the {@link BranchContract} and engine-specific behavior on PostgreSQL. */
@SystemTest
class PostgresBranchTest extends BranchContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.postgres();
    }

    @Override
    boolean survivesSqlErrors() {
        return false;
    }

    private static String text(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            assertThat(rows.next()).isTrue();
            return rows.getString(1);
        }
    }

    @Test
    void serverThatAllowsTooFewPreparedTransactionsIsRefusedAtStart() {
        assertThatThrownBy(() -> new Engine(url(), 65))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining("allows 64 concurrent prepared transactions")
                .hasMessageContaining("max_prepared_transactions")
                .extracting(failure -> ((StartupRefusedException) failure).action())
                .asString()
                .contains("standbys first");
    }

    @Test
    void prepareFailsWithAReasonIfTheBranchUsedATemporaryTable_P1() throws SQLException {
        ResourceBranch branch = begun(transaction());
        execute(branch.connection(), "CREATE TEMPORARY TABLE scratch (id INT)");
        assertThat(branch.prepare()).isNotEqualTo(PrepareResult.PREPARED);
        assertThat(branch.objection().orElse("")).contains("temporary");
        assertThat(branch.prepare()).as("a second attempt").isEqualTo(PrepareResult.FAILED);
        assertThat(branch.readFacts().facts()).isEqualTo(Facts.NONE);
    }

    @Test
    void beginningPreparingAndCommittingABranchTakesThreeDatabaseRoundTrips() throws SQLException {
        assertThat(CountingSockets.roundTripsOfABranch(url(), null))
                .as("begin with row and horizon, prepare, commit")
                .isEqualTo(3);
    }

    @Test
    void sessionSkipsTheDriversProxiesUnlessTheApplicationWrapsItsXaConnection() throws SQLException {
        PGXADataSource source = new PGXADataSource();
        source.setUrl(url());
        XAConnection session = source.getXAConnection(DatabaseServer.USER, DatabaseServer.PASSWORD);
        try {
            BuiltInDialect postgres = BuiltInDialect.of(DialectSelector.of(session.getConnection()));
            XAConnection wrapper = JdbcProxies.of(
                    XAConnection.class, session, (proxy, method, args) -> JdbcProxies.forward(session, method, args));

            assertThat(postgres.connectionOf(session)).isInstanceOf(BaseConnection.class);
            assertThat(postgres.connectionOf(wrapper)).isNotInstanceOf(BaseConnection.class);
        } finally {
            session.close();
        }
    }

    @Test
    void aPoolAtRepeatableReadAddsOneRoundTrip() throws SQLException {
        assertThat(CountingSockets.roundTripsOfABranch(url(), "TRANSACTION_REPEATABLE_READ"))
                .isEqualTo(4);
    }

    @Test
    void overlappingSerializableBranchesOnSeparateRowsAllCommit() throws SQLException {
        List<ResourceBranch> branches = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            TransactionId transaction = transaction();
            branches.add(elsewhere(transaction));
            assertThat(branches.getLast().begin(opening(true, true, Isolation.SERIALIZABLE)))
                    .isEmpty();
            insert(branches.getLast(), transaction);
        }
        for (ResourceBranch branch : branches) {
            assertThat(branch.prepare()).as(() -> branch.objection().orElse("")).isEqualTo(PrepareResult.PREPARED);
            assertThat(branch.commitPrepared()).isTrue();
        }
    }

    @Test
    void branchWithADeclaredIsolationLevelReportsItsFactsAfterAFailedPrepare() throws SQLException {
        ResourceBranch branch = elsewhere(transaction());
        assertThat(branch.begin(opening(true, true, Isolation.SERIALIZABLE))).isEmpty();
        execute(branch.connection(), "CREATE TEMPORARY TABLE scratch (id INT)");

        assertThat(branch.prepare()).isNotEqualTo(PrepareResult.PREPARED);
        assertThat(branch.readFacts().facts()).isEqualTo(Facts.NONE);
    }

    @ParameterizedTest
    @CsvSource({
        "RESET ALL, PREPARED",
        "ROLLBACK, FAILED",
        "ROLLBACK AND CHAIN, FAILED",
        "' abort', FAILED",
        "SELECT 1;rollback, FAILED",
        "SELECT 1;; ROLLBACK;, FAILED",
        "SELECT ';a'; /* ;b */ ROLLBACK, FAILED",
        "SELECT $$;a$$;ROLLBACK/**/, FAILED",
        "/* /* */ SELECT */ ROLLBACK, FAILED",
        "RESET ALL; SELECT 'rollback', PREPARED"
    })
    void prepareSucceedsAfterAStatementOnlyIfThatHasKeptTheBranch_P10(String statement, PrepareResult expected)
            throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        execute(branch.connection(), statement);
        insert(branch, transaction);
        assertThat(branch.prepare()).isEqualTo(expected);
        branch.rollBack();
    }

    @ParameterizedTest
    @CsvSource({"SELECT 1, PREPARED", "RESET ALL, PREPARED", "ROLLBACK, FAILED", "ROLLBACK TO SAVEPOINT early, FAILED"})
    void prepareAfterALateInsertOfTheRowSucceedsOnlyIfThatRowRemains_P10(String statement, PrepareResult expected)
            throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = elsewhere(transaction);
        assertThat(branch.begin(opening(true, false, Isolation.DEFAULT))).isEmpty();
        execute(branch.connection(), "SAVEPOINT early");
        assertThat(branch.begin(opening(false, true, Isolation.DEFAULT))).isEmpty();
        execute(branch.connection(), statement);
        insert(branch, transaction);

        assertThat(branch.prepare()).isEqualTo(expected);
        branch.rollBack();
    }

    static Stream<Named<ThrowingConsumer<Connection>>> indirectRollbacks() {
        return Stream.of(
                Named.of(
                        "connection of the metadata",
                        connection -> connection
                                .getMetaData()
                                .getConnection()
                                .createStatement()
                                .execute("ROLLBACK")),
                Named.of(
                        "driver's metadata",
                        connection -> connection
                                .getMetaData()
                                .unwrap(DatabaseMetaData.class)
                                .getConnection()
                                .rollback()),
                Named.of(
                        "result of the metadata",
                        connection -> rollBackThrough(connection.getMetaData().getSchemas())),
                Named.of(
                        "driver's result",
                        connection ->
                                rollBackThrough(firstRow(connection, "SELECT 1").unwrap(PgResultSet.class))),
                Named.of(
                        "array",
                        connection -> rollBackThrough(firstRow(connection, "SELECT ARRAY[1]")
                                .getArray(1)
                                .getResultSet())),
                Named.of("cursor", connection -> {
                    execute(connection, "DECLARE one CURSOR FOR SELECT 1");
                    rollBackThrough((ResultSet)
                            firstRow(connection, "SELECT 'one'::refcursor").getObject(1));
                }),
                Named.of(
                        "prepared statement",
                        connection -> connection.prepareStatement("ROLLBACK").execute()),
                Named.of("batch", connection -> {
                    Statement statement = connection.createStatement();
                    statement.addBatch("ROLLBACK");
                    statement.executeBatch();
                }),
                Named.of(
                        "statement of a result",
                        connection -> connection
                                .createStatement()
                                .executeQuery("SELECT 1")
                                .getStatement()
                                .execute("ROLLBACK")),
                Named.of(
                        "driver's connection",
                        connection -> connection.unwrap(BaseConnection.class).rollback()),
                Named.of(
                        "driver's statement",
                        connection -> connection
                                .createStatement()
                                .unwrap(BaseStatement.class)
                                .execute("ROLLBACK")),
                Named.of(
                        "connection of a statement",
                        connection -> connection
                                .createStatement()
                                .unwrap(Statement.class)
                                .getConnection()
                                .rollback()));
    }

    private static ResultSet firstRow(Connection connection, String query) throws SQLException {
        ResultSet rows = connection.createStatement().executeQuery(query);
        assertThat(rows.next()).isTrue();
        return rows;
    }

    private static void rollBackThrough(ResultSet rows) throws SQLException {
        rows.getStatement().getConnection().createStatement().execute("ROLLBACK");
    }

    @ParameterizedTest
    @MethodSource("indirectRollbacks")
    void prepareFailsAfterAnIndirectRollback_P10(ThrowingConsumer<Connection> rollback) throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        rollback.accept(branch.connection());
        insert(branch, transaction);

        assertThat(branch.prepare()).isEqualTo(PrepareResult.FAILED);
        assertThat(branch.objection()).contains(BuiltInDialect.DAMAGED);
        branch.rollBackLive();
    }

    @Test
    void prepareFailsAfterAnErrorThatOnlyTheServerKnows_P10() throws SQLException {
        ResourceBranch branch = begun(transaction());
        Blob missing = firstRow(branch.connection(), "SELECT 1::oid").getBlob(1);
        assertThatThrownBy(missing::length).hasMessageContaining("does not exist");

        assertThat(branch.prepare()).isEqualTo(PrepareResult.FAILED);
        branch.rollBackLive();
    }

    @Test
    void prepareFailsAfterARollbackToASavepointThatPrecedesTheRow_P10() throws SQLException {
        ResourceBranch branch = elsewhere(transaction());
        assertThat(branch.begin(opening(true, false, Isolation.DEFAULT))).isEmpty();
        Savepoint early = branch.connection().setSavepoint();
        assertThat(branch.begin(opening(false, true, Isolation.DEFAULT))).isEmpty();
        branch.connection().rollback(early);

        assertThat(branch.prepare()).isEqualTo(PrepareResult.FAILED);
        branch.rollBackLive();
    }

    @Test
    void beginIsRejectedIfTheTransactionExpiresWhileItsRowIsInserted_P7() throws SQLException {
        String url = server().newDatabase();
        try (Engine own = new Engine(url);
                Connection gate = DatabaseServer.connect(url)) {
            execute(gate, """
                    CREATE FUNCTION wait_at_gate() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
                        AS $$ BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END $$;
                    CREATE TRIGGER gate BEFORE INSERT ON assent_branch FOR EACH ROW EXECUTE FUNCTION wait_at_gate();
                    SELECT pg_advisory_lock(1)""");
            DatabaseLedger ledger = new DatabaseLedger(
                    Engine.PARTICIPANT, own.dataSource(), own.dialect(), DatabaseTraits.standard(""));
            ledger.open();
            ResourceBranch branch = own.database().branch(transaction());
            var begun = CompletableFuture.supplyAsync(() -> branch.begin(writing()));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> text(gate, "SELECT COUNT(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                            .equals("1"));

            assertThat(ledger.advance(TransactionId.upperBound(birth(Integer.MAX_VALUE))))
                    .isTrue();
            execute(gate, "SELECT pg_advisory_unlock(1)");

            assertThat(begun.join()).contains(Obstacle.FORGOTTEN);
        }
    }

    @Test
    void fetchSizeUsesAServerSideCursorInABranch() throws SQLException {
        ResourceBranch branch = begun(transaction());
        try (Statement statement = branch.connection().createStatement()) {
            statement.setFetchSize(10);
            try (ResultSet rows = statement.executeQuery("SELECT * FROM generate_series(1, 1000)")) {
                assertThat(rows.next()).isTrue();
                assertThat(text(branch.connection(), "SELECT COUNT(*) FROM pg_cursors"))
                        .as("the rest is still at the server")
                        .isNotEqualTo("0");
            }
        }
        assertThat(branch.commitOnePhase()).isTrue();
    }

    @Test
    void branchEnablesSynchronousCommitEvenIfTheDatabaseDisablesIt_F2() throws SQLException {
        String database = url().substring(url().lastIndexOf('/') + 1);
        server().administer("ALTER DATABASE " + database + " SET synchronous_commit TO off");
        try (Engine careful = new Engine(url())) {
            ResourceBranch branch = careful.database().branch(transaction());
            assertThat(branch.begin(writing())).isEmpty();
            assertThat(text(branch.connection(), "SHOW synchronous_commit")).isEqualTo("on");
            branch.rollBackLive();
        } finally {
            server().administer("ALTER DATABASE " + database + " RESET synchronous_commit");
        }
    }
}
