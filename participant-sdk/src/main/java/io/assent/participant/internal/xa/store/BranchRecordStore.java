package io.assent.participant.internal.xa.store;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.JdbcCall;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of a participant's branches in its own database (section 1.7 of the protocol rules).
 *
 * <p>F2 is a row inserted inside the branch, so it is visible if and only if the branch has committed. F3 is the
 * tombstone. They share a primary key, so a database holds at most one of them. F4, in a separate table, records that
 * the decision is commit and which members it covers.
 *
 * <p>This class is thread-safe.
 */
public final class BranchRecordStore {

    /** The lock timeout for a row's key. If it expires, another connection of the branch holds the key. */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration PROBE_LOCK_TIMEOUT = Duration.ofMillis(50);

    private static final int DELETE_BATCH_SIZE = 500;

    private static final String BY_KEY = " WHERE transaction_id = ? AND participant = ?";

    /** The participant in the row of {@link #awaitReplication}. No participant ID contains a space. */
    private static final String BARRIER = "replication barrier";

    private static final Logger LOG = LoggerFactory.getLogger(BranchRecordStore.class);

    /** The outcome that a branch's row records. */
    public enum Row {
        /** F2: the branch committed. */
        COMMITTED,
        /** F3: the branch is aborted and can never commit. */
        ABORTED
    }

    private final String participant;
    private final Dialect dialect;
    private final LocalTransactions transactions;
    private final DatabaseTraits traits;
    private final String branchTable;
    private final String knownTable;

    /** Lets only one probe at a time occupy a connection while it waits for a key. */
    private final Semaphore probePermit = new Semaphore(1, true);

    /**
     * Creates the store for one participant.
     *
     * @param dataSource provides connections that belong to no branch
     */
    public BranchRecordStore(String participant, DataSource dataSource, Dialect dialect, DatabaseTraits traits) {
        this.traits = traits;
        this.branchTable = traits.tablePrefix() + "assent_branch";
        this.knownTable = traits.tablePrefix() + "assent_known";
        this.participant = participant;
        this.dialect = dialect;
        this.transactions = new LocalTransactions(dataSource, dialect);
    }

    /**
     * Inserts the row F2 inside the branch, on the given connection.
     *
     * <p>A branch at or below a stored horizon must not continue (rule P7), because it may have committed earlier and
     * had its row deleted.
     *
     * @return the obstacle that prevents the branch from continuing, or empty
     */
    public Optional<Obstacle> insertInBranch(Connection branch, TransactionId transaction) {
        return findObstacle(branch, transaction, connection -> insertAndCheckHorizon(connection, transaction));
    }

    /**
     * Does the same for a branch that has run no statement. If the INSERT would take the branch's snapshot, it is only
     * tried and rolled back now, and the session repeats it before the application's first query (rule P3).
     */
    public Optional<Obstacle> insertInNewBranch(Connection branch, TransactionId transaction) {
        return findObstacle(branch, transaction, connection -> {
            if (!(dialect instanceof PipelinedInsert pipeline) || seesLatest(connection)) {
                return insertAndCheckHorizon(connection, transaction);
            }
            boolean forgotten = insertPipelined(pipeline, connection, transaction, true);
            // The first insert needs no other connection: its snapshot shows any horizon that had freed the key.
            XaSession.of(connection)
                    .deferRow(
                            deferredInsert(
                                    connection, transaction, own -> insertPipelined(pipeline, own, transaction, false)),
                            deferredInsert(connection, transaction, own -> insertAndCheckHorizon(own, transaction)));
            return forgotten;
        });
    }

    /** Wraps an insert that returns whether the transaction is at or below the horizon, so that any obstacle fails it. */
    private JdbcCall deferredInsert(
            Connection branch, TransactionId transaction, LocalTransactions.Work<Boolean> insert) {
        return () -> {
            try {
                if (!insert.on(branch)) {
                    return;
                }
            } catch (SQLException e) {
                if (!dialect.isDuplicateKey(e) && !dialect.isLockTimeout(e)) {
                    throw e;
                }
            }
            // Without the cause, because the application would take it for a conflict of its own statement.
            throw new SQLTransactionRollbackException(
                    "The branch of " + transaction
                            + " has been ended or opened elsewhere since this call began. Retry the"
                            + " whole distributed transaction.",
                    "40000");
        };
    }

    /** Runs an insert that returns whether the transaction is at or below the horizon. */
    private Optional<Obstacle> findObstacle(
            Connection branch, TransactionId transaction, LocalTransactions.Work<Boolean> insert) {
        try {
            return insert.on(branch) ? Optional.of(Obstacle.FORGOTTEN) : Optional.empty();
        } catch (SQLException e) {
            if (dialect.isLockTimeout(e)) {
                return Optional.of(Obstacle.KEY_HELD);
            }
            if (dialect.isDuplicateKey(e)) {
                return Optional.of(obstacleOf(transaction));
            }
            warn("Failed to insert a branch record", transaction, e);
            return Optional.of(Obstacle.FAILED);
        }
    }

    /**
     * Inserts the row F2, and returns whether the transaction is at or below the horizon afterwards. If the key was
     * free only because another instance deleted the row, the horizon that it stored beforehand is visible by then.
     * Above READ COMMITTED, the check uses another connection. A query in the branch could read an older snapshot, or
     * take the snapshot before the application has taken its locks.
     */
    private boolean insertAndCheckHorizon(Connection branch, TransactionId transaction) throws SQLException {
        if (dialect instanceof PipelinedInsert pipeline) {
            return insertPipelined(pipeline, branch, transaction, false)
                    || (!seesLatest(branch) && isForgotten(transaction));
        }
        insert(branch, transaction, "C", LOCK_TIMEOUT);
        return seesLatest(branch)
                ? DatabaseLedger.isBelowHorizon(branch, traits, transaction)
                : isForgotten(transaction);
    }

    private boolean insertPipelined(
            PipelinedInsert pipeline, Connection branch, TransactionId transaction, boolean rollBack)
            throws SQLException {
        Sql.Bound horizon = DatabaseLedger.horizonQuery(traits, transaction);
        Sql.Bound insert =
                new Sql.Bound(insertInto() + " SELECT ?, ?, 'C'", List.of(transaction.toString(), participant));
        return pipeline.insertAndFind(branch, LOCK_TIMEOUT, insert, horizon, rollBack);
    }

    private boolean seesLatest(Connection branch) throws SQLException {
        int isolation = branch.getTransactionIsolation();
        return isolation <= Connection.TRANSACTION_READ_COMMITTED && dialect.seesLatest(isolation);
    }

    private Obstacle obstacleOf(TransactionId transaction) {
        try {
            Optional<Row> found = row(transaction);
            awaitReplication(transaction);
            return found.map(row -> row == Row.COMMITTED ? Obstacle.COMMITTED : Obstacle.TOMBSTONE)
                    .orElse(Obstacle.FAILED);
        } catch (SQLException e) {
            warn("Failed to read a branch record", transaction, e);
            return Obstacle.FAILED;
        }
    }

    /**
     * Returns whether the row F2 exists in the connection's transaction, which proves that all of its work is intact
     * (rule P10). The row is read last, because PostgreSQL silently rolls back a failed transaction on prepare.
     */
    public boolean isVisibleInBranch(Connection branch, TransactionId transaction) throws SQLException {
        if (traits.intactQuery() == null) {
            return dialect.hasUncommittedChanges(branch)
                    && row(branch, transaction).isPresent();
        }
        String query = traits.intactQuery().apply("SELECT 1 FROM " + branchTable + BY_KEY + " AND fact = 'C'");
        return Sql.text(branch, query, transaction.toString(), participant).isPresent();
    }

    /**
     * Durably inserts the tombstone F3 in a separate transaction. No tombstone is written at or below a stored horizon
     * (rule P7), because any row that the branch had may have been deleted.
     */
    public TombstoneResult writeTombstone(TransactionId transaction) {
        try {
            return transactions.run(connection -> insertTombstone(connection, transaction));
        } catch (SQLException e) {
            if (dialect.isLockTimeout(e)) {
                return TombstoneResult.KEY_HELD;
            }
            if (dialect.isDuplicateKey(e)) {
                return switch (obstacleOf(transaction)) {
                    case COMMITTED -> TombstoneResult.COMMITTED;
                    case TOMBSTONE -> TombstoneResult.STANDS;
                    default -> TombstoneResult.UNKNOWN;
                };
            }
            warn("Failed to write a tombstone", transaction, e);
            return TombstoneResult.UNKNOWN;
        }
    }

    private TombstoneResult insertTombstone(Connection connection, TransactionId transaction) throws SQLException {
        insert(connection, transaction, "A", LOCK_TIMEOUT);
        if (DatabaseLedger.isBelowHorizon(connection, traits, transaction)) {
            connection.rollback();
            return TombstoneResult.UNKNOWN;
        }
        return TombstoneResult.STANDS;
    }

    /**
     * Returns true only if every writing branch that the transaction opened before this call has ended (rule R3).
     *
     * <p>Such a branch holds its row's key until it ends. A committed row or a free key is therefore proof. The test
     * for a free key is an insert that is rolled back, so it is also valid below the horizon and aborts nothing.
     *
     * @throws SQLException if the database cannot be queried at the moment
     */
    public boolean hasEnded(TransactionId transaction) throws SQLException {
        if (row(transaction).isPresent()) {
            return true;
        }
        probePermit.acquireUninterruptibly();
        try {
            return transactions.run(connection -> isKeyFree(connection, transaction))
                    || row(transaction).isPresent();
        } finally {
            probePermit.release();
        }
    }

    private boolean isKeyFree(Connection connection, TransactionId transaction) throws SQLException {
        try {
            insert(connection, transaction, "A", PROBE_LOCK_TIMEOUT);
            return true;
        } catch (SQLException e) {
            if (dialect.isLockTimeout(e) || dialect.isDuplicateKey(e)) {
                return false;
            }
            throw e;
        } finally {
            connection.rollback();
        }
    }

    /**
     * Inserts F4, the commit decision, in a separate transaction. The row is durable if this method returns true.
     *
     * @param members the members of the decision, or an empty list if they are unknown
     */
    public boolean writeKnown(TransactionId transaction, List<Member> members) {
        try {
            return transactions.run(connection -> {
                String known = MemberListCodec.write(members);
                dialect.insert(
                        connection,
                        LOCK_TIMEOUT,
                        "INSERT INTO " + knownTable + " (transaction_id, participant, members) VALUES (?, ?, ?)",
                        transaction.toString(),
                        participant,
                        known);
                return true;
            });
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e)) {
                return completeKnown(transaction, MemberListCodec.write(members));
            }
            warn("Failed to persist a pre-commit", transaction, e);
            return false;
        }
    }

    /** Adds the members to an existing F4 row that has none, because an outcome lookup does not return them. */
    private boolean completeKnown(TransactionId transaction, String members) {
        try {
            transactions.run(connection -> Sql.execute(
                    connection,
                    "UPDATE " + knownTable + " SET members = ?" + BY_KEY + " AND members = ''",
                    members,
                    transaction.toString(),
                    participant));
            awaitReplication(transaction); // The update may have changed nothing.
            return true;
        } catch (SQLException e) {
            warn("Failed to add the members to a pre-commit record", transaction, e);
            return false;
        }
    }

    /**
     * Returns once everything that the caller has read so far is as durable as a local commit (rule P14).
     *
     * <p>A primary can show a write that its synchronous standby lacks. It replicates its log in order, so the
     * acknowledgement of any later commit covers that write. This method commits the insertion and deletion of a row.
     * The row's key depends on the transaction, so that a retry fails on its lock instead of leaving another session
     * waiting at the server.
     *
     * @throws SQLException if the database does not acknowledge the commit in time
     */
    public void awaitReplication(TransactionId transaction) throws SQLException {
        if (BuiltInDialect.of(dialect).showsUnreplicatedWrites()) {
            transactions.run(connection -> {
                dialect.insert(connection, LOCK_TIMEOUT, insertSql(), transaction.toString(), BARRIER, "A");
                return Sql.execute(connection, "DELETE FROM " + branchTable + BY_KEY, transaction.toString(), BARRIER);
            });
        }
    }

    /**
     * Returns the members recorded in F4, or an empty optional if there is no F4. The list is empty if the members were
     * unknown.
     *
     * @throws SQLException if the row cannot be read at the moment
     */
    public Optional<List<Member>> known(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> Sql.text(
                        connection, "SELECT members FROM " + knownTable + BY_KEY, transaction.toString(), participant)
                .map(MemberListCodec::read));
    }

    /**
     * Returns the branch's committed row, or empty if there is none.
     *
     * @throws SQLException if the row cannot be read at the moment
     */
    public Optional<Row> row(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> row(connection, transaction));
    }

    /**
     * Returns whether the transaction is at or below a stored horizon, so that its row may have been deleted.
     *
     * @throws SQLException if the horizon cannot be read at the moment
     */
    public boolean isForgotten(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> DatabaseLedger.isBelowHorizon(connection, traits, transaction));
    }

    /**
     * Deletes the rows of the transactions at or below the given horizon.
     *
     * @param horizon the upper bound of forgotten ids, 40 characters long
     * @throws SQLException if the rows cannot be deleted at the moment
     */
    public int forget(String horizon) throws SQLException {
        String first = horizon.substring(0, TransactionId.INCARNATION_TEXT_LENGTH)
                + "0".repeat(TransactionId.TEXT_LENGTH - TransactionId.INCARNATION_TEXT_LENGTH);
        int deleted = 0;
        for (String table : List.of(branchTable, knownTable)) {
            String select = "SELECT transaction_id FROM " + table
                    + " WHERE participant = ? AND transaction_id >= ? AND transaction_id <= ?";
            int count;
            do {
                // Not in the deleting transaction, which its snapshot could put in conflict with another instance.
                List<String> ids = transactions.read(
                        connection -> Sql.column(connection, DELETE_BATCH_SIZE, select, participant, first, horizon));
                count = ids.isEmpty() ? 0 : transactions.run(connection -> deleteBatch(connection, table, ids));
                deleted += count;
            } while (count > 0);
        }
        return deleted;
    }

    /**
     * Deletes one batch of rows, each by its primary key. On MariaDB, a range delete also locks the first row after the
     * range, and a list of keys may become a table scan. Both would wait for the row of an in-doubt branch.
     */
    private int deleteBatch(Connection connection, String table, List<String> ids) throws SQLException {
        try (PreparedStatement delete = connection.prepareStatement("DELETE FROM " + table + BY_KEY)) {
            for (String id : ids) {
                delete.setString(1, id);
                delete.setString(2, participant);
                delete.addBatch();
            }
            // A driver may report SUCCESS_NO_INFO instead of a count.
            return (int) IntStream.of(delete.executeBatch())
                    .filter(count -> count != 0)
                    .count();
        }
    }

    private void insert(Connection connection, TransactionId transaction, String outcome, Duration lockTimeout)
            throws SQLException {
        dialect.insert(connection, lockTimeout, insertSql(), transaction.toString(), participant, outcome);
    }

    private String insertSql() {
        return insertInto() + " VALUES (?, ?, ?)";
    }

    private String insertInto() {
        return "INSERT INTO " + branchTable + " (transaction_id, participant, fact)";
    }

    /** Returns the row of the branch as this connection sees it. */
    public Optional<Row> row(Connection connection, TransactionId transaction) throws SQLException {
        return Sql.text(connection, "SELECT fact FROM " + branchTable + BY_KEY, transaction.toString(), participant)
                .map(outcome -> "C".equals(outcome) ? Row.COMMITTED : Row.ABORTED);
    }

    private void warn(String message, TransactionId transaction, SQLException e) {
        LOG.warn("{}: transaction={} participant={}", message, transaction, participant, e);
    }
}
