package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rows of a participant's branches in its own database (section 1.7 of the protocol rules): F2, inserted inside the
 * branch and so visible if and only if it committed, and F3, the tombstone. Both have the same key, so that a database
 * holds at most one of them. F4, in a table of its own: that the decision is commit, and for whom. Safe for use by several threads.
 */
final class FactStore {

    /** How long the key of a row is waited for: as long as this, another connection of the branch holds it. */
    private static final Duration KEY_WAIT = Duration.ofSeconds(1);

    private static final int DELETED_AT_ONCE = 500;

    private static final String BY_KEY = " WHERE transaction_id = ? AND participant = ?";

    private static final Logger LOG = LoggerFactory.getLogger(FactStore.class);

    /** What the row of a branch says. */
    enum Row {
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

    /**
     * The rows of one participant.
     *
     * @param dataSource provides connections that belong to no branch
     */
    FactStore(String participant, DataSource dataSource, Dialect dialect, DatabaseTraits traits) {
        this.traits = traits;
        this.branchTable = traits.tablePrefix() + "assent_branch";
        this.knownTable = traits.tablePrefix() + "assent_known";
        this.participant = participant;
        this.dialect = dialect;
        this.transactions = new LocalTransactions(dataSource, dialect);
    }

    /**
     * Inserts the row F2 in the transaction of this connection, which is the branch. At or below a horizon that the
     * database holds the branch must not go on (rule P7): it may have been committed once, and its row deleted.
     *
     * @return why it could not be inserted, or empty
     */
    Optional<Obstacle> insertInside(Connection branch, TransactionId transaction) {
        try {
            insert(branch, transaction, "C");
            return isBelowHorizonOnceInserted(branch, transaction) ? Optional.of(Obstacle.FORGOTTEN) : Optional.empty();
        } catch (SQLException e) {
            if (dialect.isLockTimeout(e)) {
                return Optional.of(Obstacle.KEY_HELD);
            }
            if (dialect.isDuplicateKey(e)) {
                return Optional.of(obstacleOf(transaction));
            }
            warn("The row of a branch could not be inserted", transaction, e);
            return Optional.of(Obstacle.FAILED);
        }
    }

    /**
     * Read after the insertion: if the key was only free because another instance had deleted the row, the horizon, which
     * that one stored before, is seen now. Where the transaction of the connection may look at an older state of the
     * database, another one is asked.
     */
    private boolean isBelowHorizonOnceInserted(Connection connection, TransactionId transaction) throws SQLException {
        return dialect.seesLatest(connection.getTransactionIsolation())
                ? DatabaseLedger.isBelowHorizon(connection, traits, transaction)
                : isForgotten(transaction);
    }

    private Obstacle obstacleOf(TransactionId transaction) {
        try {
            return row(transaction)
                    .map(row -> row == Row.COMMITTED ? Obstacle.COMMITTED : Obstacle.TOMBSTONE)
                    .orElse(Obstacle.FAILED);
        } catch (SQLException e) {
            warn("The row of a branch could not be read", transaction, e);
            return Obstacle.FAILED;
        }
    }

    /**
     * Whether the row F2 stands in the transaction of this connection: all its work does then (rule P10). The row is read
     * last: PostgreSQL prepares a transaction that an error has ended without a word, and rolls it back.
     */
    boolean isInside(Connection branch, TransactionId transaction) throws SQLException {
        String condition = traits.intactCondition();
        if (condition == null) {
            return dialect.hasUncommittedChanges(branch)
                    && row(branch, transaction).isPresent();
        }
        String query = "SELECT fact FROM " + branchTable + BY_KEY + " AND " + condition;
        return Sql.text(branch, query, transaction.toString(), participant).isPresent();
    }

    /**
     * Inserts the tombstone F3 in a transaction of its own; durable when it returns. At or below a horizon that the
     * database holds none is written (rule P7): the row that the branch may have had is deleted.
     */
    TombstoneResult writeTombstone(TransactionId transaction) {
        try {
            return transactions.run(connection -> insertTombstone(connection, transaction));
        } catch (SQLException e) {
            warn("A tombstone could not be written", transaction, e);
            return TombstoneResult.UNKNOWN;
        }
    }

    private TombstoneResult insertTombstone(Connection connection, TransactionId transaction) throws SQLException {
        try {
            insert(connection, transaction, "A");
            if (DatabaseLedger.isBelowHorizon(connection, traits, transaction)) {
                connection.rollback();
                return TombstoneResult.UNKNOWN;
            }
            return TombstoneResult.STANDS;
        } catch (SQLException e) {
            boolean held = dialect.isLockTimeout(e);
            if (!held && !dialect.isDuplicateKey(e)) {
                throw e;
            }
            connection.rollback(); // After an error PostgreSQL takes no other statement.
            if (held) {
                return TombstoneResult.KEY_HELD;
            }
            return row(connection, transaction)
                    .map(row -> row == Row.COMMITTED ? TombstoneResult.COMMITTED : TombstoneResult.STANDS)
                    .orElse(TombstoneResult.UNKNOWN);
        }
    }

    /**
     * Inserts F4 in a transaction of its own: the decision is commit. Durable when it returns true.
     *
     * @param members the members of the decision, empty where they are not known
     */
    boolean writeKnown(TransactionId transaction, List<Member> members) {
        try {
            return transactions.run(connection -> {
                String known = KnownMembers.write(members);
                dialect.insert(
                        connection,
                        KEY_WAIT,
                        "INSERT INTO " + knownTable + " (transaction_id, participant, members) VALUES (?, ?, ?)",
                        transaction.toString(),
                        participant,
                        known);
                return true;
            });
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e)) {
                return completeKnown(transaction, KnownMembers.write(members));
            }
            warn("A decision could not be written down", transaction, e);
            return false;
        }
    }

    /** It was written before, perhaps without members, which a look-up does not tell. */
    private boolean completeKnown(TransactionId transaction, String members) {
        try {
            transactions.run(connection -> Sql.execute(
                    connection,
                    "UPDATE " + knownTable + " SET members = ?" + BY_KEY + " AND members = ''",
                    members,
                    transaction.toString(),
                    participant));
            return true;
        } catch (SQLException e) {
            warn("Members could not be added to a decision", transaction, e);
            return false;
        }
    }

    /**
     * The members of the decision that F4 holds, empty ones where they were not known; nothing when there is no F4.
     *
     * @throws SQLException when it cannot be read now
     */
    Optional<List<Member>> known(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> Sql.text(
                        connection, "SELECT members FROM " + knownTable + BY_KEY, transaction.toString(), participant)
                .map(KnownMembers::read));
    }

    /**
     * The committed row of the branch, or empty when there is none.
     *
     * @throws SQLException when it cannot be read now
     */
    Optional<Row> row(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> row(connection, transaction));
    }

    /**
     * Whether the transaction is at or below a horizon that the database holds, so that its row may be deleted.
     *
     * @throws SQLException when that cannot be read now
     */
    boolean isForgotten(TransactionId transaction) throws SQLException {
        return transactions.read(connection -> DatabaseLedger.isBelowHorizon(connection, traits, transaction));
    }

    /**
     * Deletes the rows of the transactions at or below this horizon.
     *
     * @param horizon upper bound of forgotten ids, 40 characters
     * @throws SQLException when they could not be deleted now
     */
    int forget(String horizon) throws SQLException {
        String first = horizon.substring(0, TransactionId.INCARNATION_TEXT_LENGTH)
                + "0".repeat(TransactionId.TEXT_LENGTH - TransactionId.INCARNATION_TEXT_LENGTH);
        int deleted = 0;
        for (String table : List.of(branchTable, knownTable)) {
            int some;
            do {
                some = transactions.run(connection -> deleteSome(connection, table, first, horizon));
                deleted += some;
            } while (some > 0);
        }
        return deleted;
    }

    /**
     * By their keys: when it deletes a range, MariaDB also waits for the first row behind it, which may be that of a branch
     * in doubt.
     */
    private int deleteSome(Connection connection, String table, String first, String last) throws SQLException {
        String own = " FROM " + table + " WHERE participant = ? AND transaction_id ";
        String select = "SELECT transaction_id" + own + ">= ? AND transaction_id <= ?";
        List<String> ids = Sql.column(connection, DELETED_AT_ONCE, select, participant, first, last);
        if (ids.isEmpty()) {
            return 0;
        }
        String[] values = Stream.concat(Stream.of(participant), ids.stream()).toArray(String[]::new);
        return Sql.execute(connection, "DELETE" + own + "IN (?" + ", ?".repeat(ids.size() - 1) + ")", values);
    }

    private void insert(Connection connection, TransactionId transaction, String fact) throws SQLException {
        dialect.insert(
                connection,
                KEY_WAIT,
                "INSERT INTO " + branchTable + " (transaction_id, participant, fact) VALUES (?, ?, ?)",
                transaction.toString(),
                participant,
                fact);
    }

    /** Returns the row of the branch as this connection sees it. */
    Optional<Row> row(Connection connection, TransactionId transaction) throws SQLException {
        return Sql.text(connection, "SELECT fact FROM " + branchTable + BY_KEY, transaction.toString(), participant)
                .map(fact -> "C".equals(fact) ? Row.COMMITTED : Row.ABORTED);
    }

    private void warn(String what, TransactionId transaction, SQLException e) {
        LOG.warn("{}: transaction={} participant={}", what, transaction, participant, e);
    }
}
