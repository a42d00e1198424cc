package io.assent.participant.internal.xa.store;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.LocalTransactions;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert;
import io.assent.participant.internal.jdbc.dialect.PipelinedInsert.Timing;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.JdbcCall;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.Optional;

/**
 * Inserts the branch row for {@link BranchRecordStore}, on the branch's own connection, and checks that the transaction
 * has not expired.
 *
 * <p>A late call must not reopen a branch that has committed. Normally, its insert fails on the existing row. However,
 * the rows are deleted up to the <i>horizon</i>, the point up to which all transactions have expired. The horizon is
 * stored before that deletion, so a check that follows the insert always finds it (rule P7). The isolation level
 * decides where the check runs:
 *
 * <ul>
 *   <li>If each statement sees the latest committed data, the check runs in the branch.
 *   <li>Otherwise it runs on another connection. In the branch, it could read a snapshot that predates the horizon, or
 *       take the branch's snapshot before the application has taken its locks.
 * </ul>
 *
 * <p>In the second case, even the INSERT takes the snapshot if the dialect is a {@link PipelinedInsert}, as
 * PostgreSQL's is. {@link #insertOrDefer} then postpones the insert.
 *
 * <p>Each insert method returns {@link Obstacle#FORGOTTEN} if the transaction has expired, and otherwise empty. It
 * throws if the row's key is taken or locked.
 *
 * @param outside runs queries on connections that belong to no branch
 */
record BranchRowInserter(BranchTable table, Dialect dialect, DatabaseTraits traits, LocalTransactions outside) {

    /** Inserts the row immediately, in a branch that may already have run statements. */
    Optional<Obstacle> insert(Connection branch, TransactionId transaction) throws SQLException {
        if (dialect instanceof PipelinedInsert pipeline) {
            Optional<Obstacle> obstacle = insertPipelined(pipeline, branch, transaction, Timing.NOT_FIRST);
            boolean mayHaveMissedHorizon = obstacle.isEmpty() && !seesLatest(branch);
            return mayHaveMissedHorizon ? checkHorizonOutside(transaction) : obstacle;
        }
        table.insertBranchRow(branch, transaction);
        return seesLatest(branch) ? checkHorizon(branch, transaction) : checkHorizonOutside(transaction);
    }

    /**
     * Inserts the row of a branch that has run no statement. If the INSERT would take the branch's snapshot, this
     * method runs it only as a trial and rolls it back. The branch's {@link XaSession} then inserts the row before the
     * application's first query (rule P3).
     */
    Optional<Obstacle> insertOrDefer(Connection branch, TransactionId transaction) throws SQLException {
        if (!(dialect instanceof PipelinedInsert pipeline)) {
            return insert(branch, transaction);
        }
        if (seesLatest(branch)) {
            return insertPipelined(pipeline, branch, transaction, Timing.FIRST);
        }
        Optional<Obstacle> obstacle = insertPipelined(pipeline, branch, transaction, Timing.TRIAL);
        deferInsert(pipeline, branch, transaction);
        return obstacle;
    }

    /** Lets the session insert the row before its first query, and again if a rollback to a savepoint removes it. */
    private void deferInsert(PipelinedInsert pipeline, Connection branch, TransactionId transaction)
            throws SQLException {
        // The first insert takes the snapshot. If an earlier row with this key has been deleted, the snapshot contains
        // the horizon that allowed the deletion. The check can therefore run in the branch.
        JdbcCall firstInsert = deferred(
                branch,
                transaction,
                connection -> insertPipelined(pipeline, connection, transaction, Timing.NOT_FIRST));
        // A rollback to a savepoint keeps the snapshot, which may be old by then. A later insert therefore checks the
        // horizon on another connection too.
        JdbcCall reinsert = deferred(branch, transaction, connection -> insert(connection, transaction));
        XaSession.of(branch).deferRow(firstInsert, reinsert);
    }

    /** Wraps an insert that runs as part of the application's statement, so that any obstacle fails that statement. */
    private JdbcCall deferred(
            Connection branch, TransactionId transaction, LocalTransactions.Work<Optional<Obstacle>> insert) {
        return () -> {
            if (!succeeds(insert, branch)) {
                // The cause is left out, because the application would take it for a conflict of its own statement.
                throw new SQLTransactionRollbackException(
                        "The branch of " + transaction
                                + " has been ended or opened elsewhere since this call began. Retry the"
                                + " whole distributed transaction.",
                        "40000");
            }
        };
    }

    /** Runs the insert, and returns false if the transaction has expired, or the key is taken or locked. */
    private boolean succeeds(LocalTransactions.Work<Optional<Obstacle>> insert, Connection branch) throws SQLException {
        try {
            return insert.on(branch).isEmpty();
        } catch (SQLException e) {
            if (dialect.isDuplicateKey(e) || dialect.isLockTimeout(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Inserts the row and checks the horizon in one round trip. */
    private Optional<Obstacle> insertPipelined(
            PipelinedInsert pipeline, Connection branch, TransactionId transaction, Timing timing) throws SQLException {
        Sql.Bound insert = table.branchRowInsert(transaction);
        Sql.Bound horizon = DatabaseLedger.horizonQuery(traits, transaction);
        return forgottenIf(pipeline.insertAndFind(branch, BranchTable.LOCK_TIMEOUT, insert, horizon, timing));
    }

    private Optional<Obstacle> checkHorizonOutside(TransactionId transaction) throws SQLException {
        return outside.read(connection -> checkHorizon(connection, transaction));
    }

    private Optional<Obstacle> checkHorizon(Connection connection, TransactionId transaction) throws SQLException {
        return forgottenIf(DatabaseLedger.isBelowHorizon(connection, traits, transaction));
    }

    private static Optional<Obstacle> forgottenIf(boolean belowHorizon) {
        return belowHorizon ? Optional.of(Obstacle.FORGOTTEN) : Optional.empty();
    }

    /** Returns whether each statement of the branch sees the latest committed data. */
    private boolean seesLatest(Connection branch) throws SQLException {
        int isolation = branch.getTransactionIsolation();
        return isolation <= Connection.TRANSACTION_READ_COMMITTED && dialect.seesLatest(isolation);
    }
}
