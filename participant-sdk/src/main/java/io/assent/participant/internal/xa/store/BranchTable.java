package io.assent.participant.internal.xa.store;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The statements for one participant's rows in {@code assent_branch}. The caller chooses the connection.
 *
 * <p>A <i>branch row</i> has {@code C} in the column {@code fact}. It is inserted inside the branch, and so becomes
 * visible only if the branch commits (F2). A <i>tombstone</i> has {@code A} and the same key, so that an aborted branch
 * can never commit (F3).
 *
 * @param name the table's name, with any schema
 */
record BranchTable(String name, String participant, Dialect dialect) {

    /**
     * How long an insert waits for its key. A timeout means that another connection holds the lock on that key, as a
     * branch does until it has committed or rolled back.
     */
    static final Duration LOCK_TIMEOUT = Duration.ofSeconds(1);

    static final String BY_KEY = " WHERE transaction_id = ? AND participant = ?";

    /** The participant in the row of {@link #writeBarrier}. No participant ID contains a space. */
    private static final String BARRIER = "replication barrier";

    void insertBranchRow(Connection branch, TransactionId transaction) throws SQLException {
        dialect.insert(branch, LOCK_TIMEOUT, insertSql(), transaction.toString(), participant, "C");
    }

    /** Returns the insert of the branch row in the form that a {@link PipelinedInsert} needs. */
    Sql.Bound branchRowInsert(TransactionId transaction) {
        return new Sql.Bound(insertInto() + " SELECT ?, ?, 'C'", List.of(transaction.toString(), participant));
    }

    /** Returns a query for the branch row, whose parameters are the transaction and the participant. */
    String branchRowQuery() {
        return "SELECT 1 FROM " + name + BY_KEY + " AND fact = 'C'";
    }

    /** Returns the same query with the IDs as literals. That is safe, because neither ID can contain a quote. */
    String branchRowQuery(TransactionId transaction) {
        return "SELECT 1 FROM " + name + " WHERE transaction_id = '" + transaction + "' AND participant = '"
                + participant + "' AND fact = 'C'";
    }

    void insertTombstone(Connection connection, TransactionId transaction, Duration lockTimeout) throws SQLException {
        dialect.insert(connection, lockTimeout, insertSql(), transaction.toString(), participant, "A");
    }

    Optional<RecordedOutcome> find(Connection connection, TransactionId transaction) throws SQLException {
        return Sql.text(connection, "SELECT fact FROM " + name + BY_KEY, transaction.toString(), participant)
                .map(fact -> "C".equals(fact) ? RecordedOutcome.COMMITTED : RecordedOutcome.ABORTED);
    }

    /**
     * Inserts and deletes a row, so that the caller's commit has something to replicate. A standby that acknowledges
     * that commit also has all earlier writes (rule P14).
     *
     * @return the number of deleted rows
     */
    int writeBarrier(Connection connection, TransactionId transaction) throws SQLException {
        dialect.insert(connection, LOCK_TIMEOUT, insertSql(), transaction.toString(), BARRIER, "A");
        return Sql.execute(connection, "DELETE FROM " + name + BY_KEY, transaction.toString(), BARRIER);
    }

    private String insertSql() {
        return insertInto() + " VALUES (?, ?, ?)";
    }

    private String insertInto() {
        return "INSERT INTO " + name + " (transaction_id, participant, fact)";
    }
}
