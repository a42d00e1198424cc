package io.assent.participant.internal.xa.store;

import static io.assent.participant.internal.xa.store.BranchTable.BY_KEY;
import static io.assent.participant.internal.xa.store.BranchTable.LOCK_TIMEOUT;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of a participant's branches in its own database (section 1.7 of the protocol rules).
 *
 * <ul>
 *   <li>The <i>branch row</i> (fact F2) is inserted inside the branch, so it is visible if and only if the branch has
 *       committed. Until the branch ends, it holds the lock on the row's key.
 *   <li>The <i>tombstone</i> (F3) records that the branch has aborted. It has the same primary key in the {@link
 *       BranchTable}, so a database holds at most one of the two.
 *   <li>The <i>pre-commit record</i> (F4) in {@code assent_known} is for three-phase commit. It records that the
 *       decision is <i>known</i> to be commit, and which members the decision covers.
 * </ul>
 *
 * <p>A <i>horizon</i> is the ID up to which the coordinators have forgotten their transactions. {@link DatabaseLedger}
 * stores it, and {@link #forget} then deletes the records. At or below a horizon, a missing record proves nothing.
 *
 * <p>This class is thread-safe.
 */
public final class BranchRecordStore {

    /** The lock timeout of a probe, which is the insert with which {@link #hasEnded} tests a key. */
    private static final Duration PROBE_LOCK_TIMEOUT = Duration.ofMillis(50);

    private static final int DELETE_BATCH_SIZE = 500;

    private static final Logger LOG = LoggerFactory.getLogger(BranchRecordStore.class);

    private final String participant;
    private final Dialect dialect;
    private final LocalTransactions transactions;
    private final DatabaseTraits traits;
    private final BranchTable branchTable;
    private final BranchRowInserter inserter;
    private final String knownTable;
    private final RecentFailures failures = new RecentFailures();

    /** Lets only one probe at a time occupy a connection while it waits for a key. */
    private final Semaphore probePermit = new Semaphore(1, true);

    /**
     * Creates the store for one participant.
     *
     * @param dataSource provides connections that belong to no branch
     */
    public BranchRecordStore(String participant, DataSource dataSource, Dialect dialect, DatabaseTraits traits) {
        this.traits = traits;
        this.branchTable = new BranchTable(traits.tablePrefix() + "assent_branch", participant, dialect);
        this.knownTable = traits.tablePrefix() + "assent_known";
        this.participant = participant;
        this.dialect = dialect;
        this.transactions = new LocalTransactions(dataSource, dialect);
        this.inserter = new BranchRowInserter(branchTable, dialect, traits, transactions);
    }

    /**
     * Inserts the branch row inside the branch, on the given connection.
     *
     * <p>A branch at or below a stored horizon must not continue (rule P7), because it may have committed earlier and
     * had its row deleted.
     *
     * @return the obstacle that prevents the branch from continuing, or empty
     */
    public Optional<Obstacle> insertInBranch(Connection branch, TransactionId transaction) {
        try {
            return inserter.insert(branch, transaction);
        } catch (SQLException e) {
            return Optional.of(obstacleOfFailure(transaction, e));
        }
    }

    /** Like {@link #insertInBranch}, for a branch that has run no statement. The insert may be deferred (rule P3). */
    public Optional<Obstacle> insertInNewBranch(Connection branch, TransactionId transaction) {
        try {
            return inserter.insertOrDefer(branch, transaction);
        } catch (SQLException e) {
            return Optional.of(obstacleOfFailure(transaction, e));
        }
    }

    private Obstacle obstacleOfFailure(TransactionId transaction, SQLException failure) {
        if (dialect.isLockTimeout(failure)) {
            return Obstacle.KEY_HELD;
        }
        if (dialect.isDuplicateKey(failure)) {
            return obstacleOfExistingRow(transaction);
        }
        warn("Failed to insert a branch record", transaction, failure);
        return Obstacle.FAILED;
    }

    /**
     * Reads the row that has made an insert fail. It reports the row only after {@link #awaitReplication}, because a
     * failover of the database could otherwise lose a row that has been reported.
     */
    private Obstacle obstacleOfExistingRow(TransactionId transaction) {
        try {
            Optional<RecordedOutcome> found = row(transaction);
            awaitReplication(transaction);
            return found.map(row -> row == RecordedOutcome.COMMITTED ? Obstacle.COMMITTED : Obstacle.TOMBSTONE)
                    .orElse(Obstacle.FAILED);
        } catch (SQLException e) {
            warn("Failed to read a branch record", transaction, e);
            return Obstacle.FAILED;
        }
    }

    /**
     * Returns whether the branch row exists in the connection's transaction, which proves that no error has rolled back
     * the branch's work (rule P10). The prepare alone is no proof, because PostgreSQL silently rolls back a failed
     * transaction on prepare.
     */
    public boolean isVisibleInBranch(Connection branch, TransactionId transaction) throws SQLException {
        if (traits.intactQuery() == null) { // The engine has no single query for this check.
            return dialect.hasUncommittedChanges(branch)
                    && row(branch, transaction).isPresent();
        }
        String query = traits.intactQuery().apply(branchTable.branchRowQuery());
        return Sql.text(branch, query, transaction.toString(), participant).isPresent();
    }

    /**
     * Returns the query with which {@link #isVisibleInBranch} checks that the branch is intact. The values are part of
     * the text, so that the query can be sent together with the XA prepare. The engine must have such a query.
     */
    public String intactQuery(TransactionId transaction) {
        return Objects.requireNonNull(traits.intactQuery()).apply(branchTable.branchRowQuery(transaction));
    }

    /**
     * Durably inserts the tombstone in a separate transaction. No tombstone is written at or below a stored horizon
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
                return switch (obstacleOfExistingRow(transaction)) {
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
        branchTable.insertTombstone(connection, transaction, LOCK_TIMEOUT);
        if (DatabaseLedger.isBelowHorizon(connection, traits, transaction)) {
            connection.rollback();
            return TombstoneResult.UNKNOWN;
        }
        return TombstoneResult.STANDS;
    }

    /**
     * Returns true only if every writing branch that the transaction opened before this call has ended. An action, such
     * as a call to a payment API, must not be confirmed or cancelled before its branch has ended (rule R3).
     *
     * <p>A writing branch holds the lock on its row's key until it ends. A committed row or a free key therefore proves
     * the end. This method tests for a free key by inserting a tombstone and rolling the insert back. The test thus
     * aborts no branch, and is also valid below the horizon.
     *
     * @throws SQLException if the database cannot be queried at the moment
     */
    public boolean hasEnded(TransactionId transaction) throws SQLException {
        if (row(transaction).isPresent()) {
            return true;
        }
        probePermit.acquireUninterruptibly();
        try {
            boolean keyIsFree = transactions.run(connection -> isKeyFree(connection, transaction));
            // A row may have been committed since the first read, and then occupies the key too.
            return keyIsFree || row(transaction).isPresent();
        } finally {
            probePermit.release();
        }
    }

    private boolean isKeyFree(Connection connection, TransactionId transaction) throws SQLException {
        try {
            branchTable.insertTombstone(connection, transaction, PROBE_LOCK_TIMEOUT);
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
     * Inserts the pre-commit record in a separate transaction. The row is durable if this method returns true.
     *
     * @param members the members of the decision, or an empty list if they are unknown
     */
    public boolean writeKnown(TransactionId transaction, List<Member> members) {
        try {
            return transactions.run(connection -> {
                String encodedMembers = encode(members);
                dialect.insert(
                        connection,
                        LOCK_TIMEOUT,
                        "INSERT INTO " + knownTable + " (transaction_id, participant, members) VALUES (?, ?, ?)",
                        transaction.toString(),
                        participant,
                        encodedMembers);
                return true;
            });
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e)) {
                return addMissingMembers(transaction, encode(members));
            }
            warn("Failed to persist a pre-commit", transaction, e);
            return false;
        }
    }

    /** Returns one line for each member: the participant ID, a space, and the endpoint. */
    private static String encode(List<Member> members) {
        return members.stream()
                .map(member -> member.participant() + " " + member.endpoint().replaceAll("\\s", ""))
                .collect(Collectors.joining("\n"));
    }

    private static List<Member> decode(String text) {
        return text.lines()
                .filter(line -> !line.isBlank())
                .map(line -> line.split(" ", 2))
                .map(parts -> Member.of(parts[0], parts.length == 1 ? "" : parts[1]))
                .toList();
    }

    /**
     * Adds the members to an existing pre-commit record that lacks them, and returns whether the record is durable. A
     * record lacks the members if it was written after an outcome lookup, whose response does not list them.
     */
    private boolean addMissingMembers(TransactionId transaction, String members) {
        try {
            transactions.run(connection -> Sql.execute(
                    connection,
                    "UPDATE " + knownTable + " SET members = ?" + BY_KEY + " AND members = ''",
                    members,
                    transaction.toString(),
                    participant));
            // If the update has changed nothing, its commit does not prove that the standby has the record.
            awaitReplication(transaction);
            return true;
        } catch (SQLException e) {
            warn("Failed to add the members to a pre-commit record", transaction, e);
            return false;
        }
    }

    /**
     * Returns the members in the pre-commit record, or an empty optional if there is no record. The list is empty if
     * the members were unknown.
     *
     * @throws SQLException if the row cannot be read at the moment
     */
    public Optional<List<Member>> known(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> Sql.text(
                        connection, "SELECT members FROM " + knownTable + BY_KEY, transaction.toString(), participant)
                .map(BranchRecordStore::decode));
    }

    /**
     * Returns the committed branch row or tombstone, or empty if there is neither.
     *
     * @throws SQLException if the row cannot be read at the moment
     */
    public Optional<RecordedOutcome> row(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> row(connection, transaction));
    }

    /** Returns the branch row or the tombstone as this connection sees it. */
    public Optional<RecordedOutcome> row(Connection connection, TransactionId transaction) throws SQLException {
        return branchTable.find(connection, transaction);
    }

    /**
     * Returns once everything that the caller has read so far is as durable as a confirmed commit (rule P14).
     *
     * <p>A primary can show a write that its synchronous standby lacks. It replicates its log in order, so the
     * acknowledgement of any later commit covers that write. This method therefore commits a <i>barrier</i>, which is
     * the insertion and deletion of a row.
     *
     * <p>All barriers of one transaction use the same key. While one barrier waits for the standby, a retry thus fails
     * with a lock timeout, instead of leaving another session waiting at the server.
     *
     * @throws SQLException if the database does not acknowledge the commit in time
     */
    public void awaitReplication(TransactionId transaction) throws SQLException {
        if (BuiltInDialect.of(dialect).showsUnreplicatedWrites()) {
            transactions.run(connection -> branchTable.writeBarrier(connection, transaction));
        }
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
     * @return the number of deleted rows
     * @throws SQLException if the rows cannot be deleted at the moment
     */
    public int forget(String horizon) throws SQLException {
        // A horizon covers the IDs of one incarnation of a group, which share a prefix.
        String lowestId = horizon.substring(0, TransactionId.INCARNATION_TEXT_LENGTH)
                + "0".repeat(TransactionId.TEXT_LENGTH - TransactionId.INCARNATION_TEXT_LENGTH);
        int deleted = 0;
        for (String table : List.of(branchTable.name(), knownTable)) {
            deleted += deleteRange(table, lowestId, horizon);
        }
        return deleted;
    }

    /** Deletes the rows from the first to the last transaction ID in batches, and returns their number. */
    private int deleteRange(String table, String first, String last) throws SQLException {
        String select = "SELECT transaction_id FROM " + table
                + " WHERE participant = ? AND transaction_id >= ? AND transaction_id <= ?";
        int deleted = 0;
        int count;
        do {
            // The IDs are read in a transaction of their own. If the delete shared the snapshot of that read, it could
            // conflict with a concurrent delete by another instance.
            List<String> ids = transactions.read(
                    connection -> Sql.column(connection, DELETE_BATCH_SIZE, select, participant, first, last));
            count = ids.isEmpty() ? 0 : transactions.run(connection -> deleteBatch(connection, table, ids));
            deleted += count;
        } while (count > 0);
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

    /** Returns the recent errors of this database's branches. */
    public RecentFailures failures() {
        return failures;
    }

    private void warn(String message, TransactionId transaction, SQLException e) {
        failures.record(transaction, e);
        LOG.warn("{}: transaction={} participant={}", message, transaction, participant, e);
    }
}
