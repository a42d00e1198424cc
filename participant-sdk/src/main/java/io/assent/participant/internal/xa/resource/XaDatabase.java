package io.assent.participant.internal.xa.resource;

import io.assent.participant.Deadline;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.facts.Dialect;
import io.assent.participant.facts.Dialect.Prepared;
import io.assent.participant.internal.jdbc.dialect.BranchXid;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.pool.BorrowedSession;
import io.assent.participant.internal.jdbc.pool.XaPool;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.internal.xa.store.BranchRecordStore;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * A participant's database, which runs branches through XA and stores their records in its own tables.
 *
 * <p>It creates an {@link XaBranch} for each transaction. It also lists and completes prepared branches on <i>spare</i>
 * sessions, which the pool has in addition to those for branches.
 */
public record XaDatabase(String participant, XaPool pool, BranchRecordStore records, Dialect dialect)
        implements BranchResource {

    /** How long a server may take to notice that the connection of a prepared branch has closed. */
    private static final Duration DETACH_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration RETRY_DELAY = Duration.ofMillis(20);

    private static final Logger LOG = LoggerFactory.getLogger(XaDatabase.class);

    /**
     * Verifies at startup that prepared branches can be listed, so that a problem is noticed before a crash.
     *
     * @throws StartupRefusedException if prepared branches cannot be listed
     */
    public void requireRecovery() {
        try {
            prepared();
        } catch (DataAccessException e) {
            throw new StartupRefusedException(
                    "Unable to list prepared transactions, so branches could not be recovered after a crash: "
                            + e.getMostSpecificCause().getMessage() + ".",
                    "Check that the XA data source connects to the same database as the participant's data"
                            + " source, and that its user may list prepared transactions.");
        }
    }

    @Override
    public boolean onePhase() {
        return true;
    }

    @Override
    public int capacity() {
        return pool.branches();
    }

    @Override
    public ResourceBranch branch(TransactionId transaction) {
        return new XaBranch(new BranchXid(transaction, participant), this);
    }

    @Override
    public Set<TransactionId> prepared() {
        return listPrepared(transaction -> true);
    }

    /** Returns whether the transaction's branch is listed as prepared, without reading the rows of other branches. */
    boolean isPrepared(TransactionId transaction) {
        return !listPrepared(transaction::equals).isEmpty();
    }

    /**
     * Returns false only if the branch is known not to be prepared. The caller can then skip a rollback for which the
     * driver or the server would log an error.
     */
    boolean mayBePrepared(TransactionId transaction) {
        try {
            return isPrepared(transaction);
        } catch (DataAccessException e) {
            return true;
        }
    }

    private Set<TransactionId> listPrepared(Predicate<TransactionId> wanted) {
        try {
            BorrowedSession spare = pool.borrowSpare();
            try {
                Set<TransactionId> prepared = listPreparedOn(spare, wanted);
                spare.release();
                return prepared;
            } catch (SQLException | XAException e) {
                spare.discard();
                throw e;
            }
        } catch (SQLException | XAException e) {
            throw new DataAccessResourceFailureException("Failed to list the prepared branches", e);
        }
    }

    private Set<TransactionId> listPreparedOn(BorrowedSession spare, Predicate<TransactionId> wanted)
            throws SQLException, XAException {
        Predicate<Xid> isWanted =
                xid -> BranchXid.transactionOf(xid, participant).filter(wanted).isPresent();
        // After a crash, H2 can list a branch that has already ended. The dialect detects that by the branch's row.
        Dialect.Ended hasEnded = xid -> hasCommittedRow(spare.connection(), xid);
        try {
            return dialect.listPrepared(spare.session().resource(), isWanted, hasEnded).stream()
                    .map(xid -> TransactionId.ofBytes(xid.getGlobalTransactionId()))
                    .collect(Collectors.toSet());
        } catch (RuntimeException e) {
            // H2 fails in this way if another application has prepared a transaction whose name is not an XID.
            XAException failure = new XAException(XAException.XAER_RMERR);
            failure.initCause(e);
            throw failure;
        }
    }

    /**
     * Returns whether the branch has a committed row. The connection has the isolation level of the application's pool.
     * If that level is READ UNCOMMITTED, this method raises it for the query, which would otherwise also find the row
     * of a branch that is only prepared.
     */
    private boolean hasCommittedRow(Connection connection, Xid xid) throws SQLException {
        boolean readsUncommitted = connection.getTransactionIsolation() == Connection.TRANSACTION_READ_UNCOMMITTED;
        if (readsUncommitted) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        }
        try {
            return records.row(connection, TransactionId.ofBytes(xid.getGlobalTransactionId()))
                    .isPresent();
        } finally {
            if (readsUncommitted) {
                connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
            }
        }
    }

    /** A call that commits or rolls back a branch. */
    @FunctionalInterface
    interface XaCall {
        void on(XAResource resource) throws XAException;
    }

    /**
     * Completes a prepared branch on a session other than the one that prepared it.
     *
     * <p>Until the server notices that the preparing session has closed, it may report the branch as unknown while
     * still listing it. This method retries in that case.
     *
     * @return whether the database confirmed the completion
     */
    boolean completeOnSpare(BranchXid xid, XaCall call) {
        Deadline deadline = Deadline.in(DETACH_TIMEOUT);
        Completion completion = tryOnSpare(xid, call);
        while (mayBeBoundToOldSession(completion) && !deadline.isOver() && isPrepared(xid.transaction())) {
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
            completion = tryOnSpare(xid, call);
        }
        return completion == Completion.DONE;
    }

    private boolean mayBeBoundToOldSession(Completion completion) {
        return completion == Completion.UNKNOWN_BRANCH && dialect.prepared() == Prepared.BOUND_TO_CONNECTION;
    }

    private enum Completion {
        DONE,
        UNKNOWN_BRANCH,
        FAILED
    }

    private Completion tryOnSpare(BranchXid xid, XaCall call) {
        try {
            return callAndGiveBack(pool.borrowSpare(), xid, call);
        } catch (SQLException e) {
            records.failures().record(xid.transaction(), e);
            LOG.warn(
                    "Failed to obtain a connection to complete a prepared branch: transaction={}",
                    xid.transaction(),
                    e);
            return Completion.FAILED;
        }
    }

    /** Makes the call on a spare session. Then returns that session to the pool, or closes it if it has failed. */
    private Completion callAndGiveBack(BorrowedSession spare, BranchXid xid, XaCall call) {
        try {
            BuiltInDialect.of(dialect).beforeRecovery(spare.connection());
            call.on(spare.session().resource());
            spare.release();
            return Completion.DONE;
        } catch (XAException | SQLException | RuntimeException e) {
            if (e instanceof XAException failure && failure.errorCode == XAException.XAER_NOTA) {
                spare.release();
                LOG.debug("No such prepared branch: transaction={}", xid.transaction(), e);
                return Completion.UNKNOWN_BRANCH;
            }
            spare.discard();
            records.failures().record(xid.transaction(), e);
            LOG.warn("Failed to complete a prepared branch: transaction={}", xid.transaction(), e);
            return Completion.FAILED;
        }
    }

    @Override
    public void forget(String horizon) {
        try {
            int rows = records.forget(horizon);
            LOG.debug("Deleted expired branch records: horizon={} rows={}", horizon, rows);
        } catch (SQLException e) {
            throw new DataAccessResourceFailureException("Failed to delete expired branch records", e);
        }
    }
}
