package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.Deadline;
import io.assent.participant.facts.Dialect.Prepared;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.internal.resource.ResourceBranch.Opening;
import io.assent.participant.internal.xa.store.DatabaseLedger;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;

/** Tests the guarantees of an XA branch. Each subclass runs the tests on one database engine. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class BranchContract {

    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);
    private static final AtomicInteger SEQUENCE = new AtomicInteger();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(BranchContract.class);

    private String url;
    private Engine engine;

    /** Returns the database server under test. */
    abstract DatabaseServer server();

    /** Whether a branch can go on after an error of one of its statements. */
    boolean survivesSqlErrors() {
        return true;
    }

    @BeforeAll
    void start() throws SQLException {
        url = server().newDatabase();
        engine = new Engine(url);
        try (Connection connection = engine.dataSource().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE account (id VARCHAR(80) PRIMARY KEY, balance INT NOT NULL)");
        }
    }

    @AfterAll
    void end() {
        if (engine != null) {
            engine.close();
        }
    }

    static TransactionId.Birth birth(long sequence) {
        return new TransactionId.Birth(0, 7, 3, sequence);
    }

    static TransactionId transaction() {
        return TransactionId.issue(birth(SEQUENCE.incrementAndGet()), Protocol.TWO_PHASE, 5, KEY);
    }

    static Opening opening(boolean open, boolean writing, Isolation isolation) {
        return new Opening(open, writing, isolation, Deadline.in(TIMEOUT));
    }

    static Opening writing() {
        return opening(true, true, Isolation.DEFAULT);
    }

    private static Opening reading() {
        return opening(true, false, Isolation.DEFAULT);
    }

    final Engine engine() {
        return engine;
    }

    final String url() {
        return url;
    }

    /** Returns the branch as seen by an instance that did not begin it. */
    final ResourceBranch elsewhere(TransactionId transaction) {
        return engine.database().branch(transaction);
    }

    final ResourceBranch begun(TransactionId transaction) {
        ResourceBranch branch = elsewhere(transaction);
        assertThat(branch.begin(writing())).isEmpty();
        return branch;
    }

    /** Returns a prepared branch that has inserted an account named after the transaction. */
    private ResourceBranch prepared(TransactionId transaction) throws SQLException {
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        assertThat(branch.prepare()).as(branch.objection().orElse("")).isEqualTo(PrepareResult.PREPARED);
        return branch;
    }

    static void insert(ResourceBranch branch, Object id) throws SQLException {
        execute(branch.connection(), "INSERT INTO account (id, balance) VALUES ('" + id + "', 0)");
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long balance(Connection connection, Object id) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT balance FROM account WHERE id = '" + id + "'")) {
            return rows.next() ? rows.getLong(1) : -1;
        }
    }

    final boolean committed(Object id) throws SQLException {
        try (Connection connection = DatabaseServer.connect(url)) {
            return balance(connection, id) >= 0;
        }
    }

    /** Commits on another connection. If the engine ties a branch to its own, only the facts confirm that. */
    private boolean commitElsewhere(TransactionId transaction) {
        return elsewhere(transaction).commitPrepared()
                || (engine.dialect().prepared() == Prepared.BOUND_TO_CONNECTION
                        && storedState(transaction) == Facts.COMMITTED);
    }

    private Facts storedState(TransactionId transaction) {
        return elsewhere(transaction).readFacts().facts();
    }

    @Test
    void preparedBranchIsListedEvenIfThePoolUsesReadUncommitted() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = prepared(transaction);
        try (Engine dirty = new Engine(url, 2, "TRANSACTION_READ_UNCOMMITTED")) {
            assertThat(dirty.database().prepared()).contains(transaction);
        }
        assertThat(branch.commitPrepared()).isTrue();
        assertThat(committed(transaction)).isTrue();
    }

    @Test
    void preparedChangesBecomeVisibleOnlyAfterCommit() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = prepared(transaction);
        assertThat(committed(transaction)).isFalse();
        assertThat(engine.database().prepared()).contains(transaction);
        assertThat(storedState(transaction)).isEqualTo(Facts.PREPARED);
        assertThat(branch.commitPrepared()).isTrue();
        assertThat(committed(transaction)).isTrue();
        assertThat(storedState(transaction)).isEqualTo(Facts.COMMITTED);
        assertThat(engine.database().prepared()).doesNotContain(transaction);
    }

    @Test
    void onePhaseCommitIsRecordedAndPreventsALaterBeginOrAbort_F2() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        assertThat(branch.commitOnePhase()).isTrue();
        assertThat(committed(transaction)).isTrue();
        assertThat(storedState(transaction)).isEqualTo(Facts.COMMITTED);
        assertThat(elsewhere(transaction).begin(writing())).contains(Obstacle.COMMITTED);
        assertThat(elsewhere(transaction).writeTombstone()).isEqualTo(TombstoneResult.COMMITTED);
    }

    @Test
    void abortedBranchDiscardsItsChangesAndCannotBeginAgain_F3() throws SQLException {
        for (TransactionId transaction : new TransactionId[] {transaction(), transaction()}) {
            ResourceBranch branch = begun(transaction);
            insert(branch, transaction);
            branch.rollBack();
            assertThat(branch.writeTombstone()).isEqualTo(TombstoneResult.STANDS);
            assertThat(committed(transaction)).isFalse();
            assertThat(storedState(transaction)).isEqualTo(Facts.ABORTED);
            assertThat(elsewhere(transaction).begin(writing())).contains(Obstacle.TOMBSTONE);
        }
    }

    @Test
    void rollbackOfAPreparedBranchDiscardsItsChanges() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = prepared(transaction);
        branch.rollBack();
        assertThat(branch.writeTombstone()).isEqualTo(TombstoneResult.STANDS);
        assertThat(committed(transaction)).isFalse();
        assertThat(engine.database().prepared()).doesNotContain(transaction);
    }

    @Test
    void anotherInstanceCannotBeginOrMarkAbortedAnActiveOrPreparedBranch_P2() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        assertThat(elsewhere(transaction).begin(writing())).contains(Obstacle.KEY_HELD);
        assertThat(elsewhere(transaction).writeTombstone()).isEqualTo(TombstoneResult.KEY_HELD);
        assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
        assertThat(elsewhere(transaction).begin(writing())).contains(Obstacle.KEY_HELD);
        assertThat(elsewhere(transaction).writeTombstone()).isEqualTo(TombstoneResult.KEY_HELD);
        assertThat(branch.commitPrepared()).isTrue();
        assertThat(storedState(transaction)).isEqualTo(Facts.COMMITTED);
    }

    @Test
    void anotherConnectionCommitsAPreparedBranchOnlyIfTheDialectAllows_P8() throws SQLException {
        if (engine.dialect().prepared() == Prepared.LOST_WITH_CONNECTION) {
            return; // One instance works on such a database, and uses the connection that prepared the branch.
        }
        TransactionId transaction = transaction();
        ResourceBranch branch = prepared(transaction);
        boolean anyConnection = engine.dialect().prepared() == Prepared.FREE;
        assertThat(elsewhere(transaction).commitPrepared()).isEqualTo(anyConnection);
        assertThat(storedState(transaction)).isEqualTo(anyConnection ? Facts.COMMITTED : Facts.PREPARED);
        assertThat(branch.commitPrepared()).isEqualTo(!anyConnection);
        assertThat(committed(transaction)).isTrue();
    }

    @Test
    void afterACaughtSqlErrorPrepareSucceedsOnlyIfEarlierChangesSurvived_P10() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        assertThatThrownBy(() -> insert(branch, transaction)).isInstanceOf(SQLException.class);
        assertThat(branch.isIntact()).isEqualTo(survivesSqlErrors());
        assertThat(branch.prepare()).isEqualTo(survivesSqlErrors() ? PrepareResult.PREPARED : PrepareResult.FAILED);
        if (survivesSqlErrors()) {
            assertThat(branch.commitPrepared()).isTrue();
        } else {
            assertThat(branch.objection()).isPresent();
            branch.rollBackLive();
            assertThat(branch.writeTombstone()).isEqualTo(TombstoneResult.STANDS);
        }
        assertThat(committed(transaction)).isEqualTo(survivesSqlErrors());
    }

    @Test
    void rollbackToASavepointAfterAnErrorUndoesOnlyLaterChanges() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        Connection connection = branch.connection();
        Savepoint named = connection.setSavepoint("it's \"mine\"");
        assertThat(named.getSavepointName()).isEqualTo("it's \"mine\"");
        insert(branch, transaction + "-inner");
        assertThatThrownBy(() -> insert(branch, transaction)).isInstanceOf(SQLException.class);
        connection.rollback(named);
        Savepoint second = connection.setSavepoint();
        insert(branch, transaction + "-kept");
        connection.releaseSavepoint(second);
        assertThat(branch.isIntact()).isTrue();
        assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
        assertThat(branch.commitPrepared()).isTrue();
        assertThat(committed(transaction)).isTrue();
        assertThat(committed(transaction + "-kept")).isTrue();
        assertThat(committed(transaction + "-inner")).isFalse();
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void afterADeadlockABranchCommitsOnlyIfItsChangesSurvived_P10() throws SQLException {
        TransactionId one = transaction();
        TransactionId other = transaction();
        prepared(one).commitPrepared();
        prepared(other).commitPrepared();
        TransactionId[] transactions = {transaction(), transaction()};
        ResourceBranch first = begun(transactions[0]);
        ResourceBranch second = begun(transactions[1]);
        insert(first, transactions[0]);
        insert(second, transactions[1]);
        add(first, one);
        add(second, other);
        CompletableFuture<Void> waits = CompletableFuture.runAsync(() -> add(first, other));
        add(second, one);
        waits.join();
        for (ResourceBranch branch : new ResourceBranch[] {first, second}) {
            TransactionId its = branch == first ? transactions[0] : transactions[1];
            boolean promised = branch.prepare() == PrepareResult.PREPARED && branch.commitPrepared();
            branch.rollBackLive();
            assertThat(committed(its)).as("%s", branch.objection()).isEqualTo(promised);
        }
    }

    /** Adds to an account, and only logs an SQL error. */
    private static void add(ResourceBranch branch, Object account) {
        try {
            execute(branch.connection(), "UPDATE account SET balance = balance + 1 WHERE id = '" + account + "'");
        } catch (SQLException e) {
            LOG.info("Swallowed: {}", e.getMessage());
        }
    }

    @Test
    void branchWithoutWritesVotesReadOnlyIfTheDatabaseDetectsChanges() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = elsewhere(transaction);
        assertThat(branch.begin(reading())).isEmpty();
        balance(branch.connection(), "x");
        boolean knows = engine.dialect().knowsUncommittedChanges();
        assertThat(branch.prepare()).isEqualTo(knows ? PrepareResult.READ_ONLY : PrepareResult.PREPARED);
        assertThat(storedState(transaction)).isEqualTo(knows ? Facts.NONE : Facts.PREPARED);
        branch.rollBack();
        assertThat(engine.database().prepared()).doesNotContain(transaction);
    }

    @Test
    void readOnlyBranchThatWroteNeverVotesReadOnly() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = elsewhere(transaction);
        assertThat(branch.begin(reading())).isEmpty();
        insert(branch, transaction);
        boolean knows = engine.dialect().knowsUncommittedChanges();
        assertThat(branch.prepare()).isEqualTo(knows ? PrepareResult.FAILED : PrepareResult.PREPARED);
        branch.rollBack();
        assertThat(committed(transaction)).isFalse();
    }

    @Test
    void branchThatBeganReadOnlyCommitsTheChangesOfALaterWritingCall() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = elsewhere(transaction);
        assertThat(branch.begin(reading())).isEmpty();
        assertThat(branch.begin(opening(false, true, Isolation.DEFAULT))).isEmpty();
        insert(branch, transaction);
        assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
        assertThat(branch.commitPrepared()).isTrue();
        assertThat(committed(transaction)).isTrue();
    }

    private void forget(TransactionId transaction, long sequence) throws SQLException {
        DatabaseLedger ledger = new DatabaseLedger(
                Engine.PARTICIPANT, engine.dataSource(), engine.dialect(), DatabaseTraits.standard(""));
        ledger.open();
        String horizon = TransactionId.upperBound(birth(sequence));
        assertThat(ledger.advance(horizon)).isTrue();
        engine.database().forget(horizon);
        assertThat(engine.records().row(transaction)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            value = Isolation.class,
            names = {"DEFAULT", "REPEATABLE_READ", "SERIALIZABLE"})
    void transactionExpiredByAnotherInstanceIsRejectedAtEveryIsolationLevel_P7(Isolation isolation)
            throws SQLException {
        TransactionId transaction = transaction();
        long sequence = SEQUENCE.get();
        ResourceBranch early = elsewhere(transaction);
        boolean knows = engine.dialect().knowsUncommittedChanges();
        if (knows) {
            assertThat(early.begin(opening(true, false, isolation))).isEmpty();
            balance(early.connection(), "x"); // From now on it may see an older state of the database.
        }
        ResourceBranch done = begun(transaction);
        assertThat(done.commitOnePhase()).isTrue();
        forget(transaction, sequence);
        if (knows) {
            assertThat(early.begin(opening(false, true, isolation))).contains(Obstacle.FORGOTTEN);
            early.rollBackLive();
        }
        assertThat(elsewhere(transaction).begin(opening(true, true, isolation))).contains(Obstacle.FORGOTTEN);
        assertThat(elsewhere(transaction).writeTombstone()).isEqualTo(TombstoneResult.UNKNOWN);
        assertThat(storedState(transaction)).isEqualTo(Facts.FORGOTTEN);
    }

    @Test
    void expiredBranchRowsAreDeletedWhileAnotherBranchIsPrepared_P7() throws SQLException {
        // Most of the table expires, so that a single statement for all of these rows would scan it.
        for (int i = 0; i < 20; i++) {
            assertThat(begun(transaction()).commitOnePhase()).isTrue();
        }
        TransactionId old = transaction();
        long sequence = SEQUENCE.get();
        assertThat(begun(old).commitOnePhase()).isTrue();
        ResourceBranch young = prepared(transaction());
        forget(old, sequence);
        assertThat(young.commitPrepared()).isTrue();
    }

    @Test
    void prepareFailsAfterTheConnectionIsLost_P1() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        server().endSession(branch.connection());
        assertThat(branch.prepare()).isNotEqualTo(PrepareResult.PREPARED);
        assertThat(branch.readFacts().facts()).isEqualTo(Facts.NONE);
        await().atMost(TIMEOUT).until(() -> branch.writeTombstone() == TombstoneResult.STANDS);
        assertThat(committed(transaction)).isFalse();
    }

    /** A pool closes a connection that has reached its maximum lifetime. */
    @Test
    void preparedBranchCanCommitAfterItsConnectionCloses_P8() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        insert(branch, transaction);
        XaSession session = XaSession.of(branch.connection());
        assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
        if (engine.dialect().prepared() != Prepared.FREE) {
            session.connection().close(); // Otherwise it has already returned to the pool.
        }
        assertThat(storedState(transaction)).isEqualTo(Facts.PREPARED);
        await().atMost(TIMEOUT)
                .until(() -> branch.commitPrepared() || branch.readFacts().facts() == Facts.COMMITTED);
        assertThat(committed(transaction)).isTrue();
    }

    @Test
    void preparedBranchSurvivesADatabaseCrash() throws SQLException {
        TransactionId toCommit = transaction();
        TransactionId toAbort = transaction();
        TransactionId known = transaction();
        TransactionId live = transaction();
        ResourceBranch remembered = prepared(known);
        prepared(toCommit);
        prepared(toAbort);
        insert(begun(live), live);

        server().crash();

        await().atMost(TIMEOUT).until(() -> storedState(toCommit) == Facts.PREPARED);
        assertThat(engine.database().prepared())
                .contains(toCommit, toAbort, known)
                .doesNotContain(live);
        try (Connection connection = DatabaseServer.connect(url);
                Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(3);
            assertThatThrownBy(() -> statement.execute("INSERT INTO account VALUES ('" + toCommit + "', 0)"))
                    .as("the prepared branch holds its lock")
                    .isInstanceOf(SQLException.class);
        }
        try (Connection reader = DatabaseServer.connect(url)) {
            assertThat(balance(reader, toCommit)).isNegative();
            await().atMost(TIMEOUT).until(() -> commitElsewhere(toCommit));
            assertThat(balance(reader, toCommit)).as("a repeated query").isNotNegative();
        }
        assertThat(storedState(toCommit)).isEqualTo(Facts.COMMITTED);
        await().atMost(TIMEOUT)
                .until(() ->
                        remembered.commitPrepared() || remembered.readFacts().facts() == Facts.COMMITTED);
        elsewhere(toAbort).rollBack();
        await().atMost(TIMEOUT).until(() -> elsewhere(toAbort).writeTombstone() == TombstoneResult.STANDS);
        await().atMost(TIMEOUT).until(() -> elsewhere(live).writeTombstone() == TombstoneResult.STANDS);
        assertThat(committed(toCommit)).isTrue();
        assertThat(committed(known)).isTrue();
        assertThat(committed(toAbort)).isFalse();
        assertThat(committed(live)).isFalse();
    }

    @Test
    void anotherInstanceCommitsThePreparedBranchOfAStoppedInstance() throws SQLException {
        if (engine.dialect().prepared() == Prepared.LOST_WITH_CONNECTION) {
            return; // The connections stay open until the process ends: RecoveryTest.
        }
        TransactionId transaction = transaction();
        try (Engine first = new Engine(url)) {
            ResourceBranch branch = first.database().branch(transaction);
            assertThat(branch.begin(writing())).isEmpty();
            insert(branch, transaction);
            assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
        }
        assertThat(commitElsewhere(transaction)).isTrue();
        assertThat(committed(transaction)).isTrue();
    }
}
