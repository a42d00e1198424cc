package io.assent.participant.internal.xa.resource;

import io.assent.participant.internal.xa.store.RecordedOutcome;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.Facts;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Reads from the database whether one branch is prepared, committed or aborted.
 *
 * <p>A primary can show a write that its synchronous standby has not received. A vote or a reply that relied on that
 * write would be false after a failover. Unless the database has confirmed the write to this instance, this class
 * therefore waits for the standby before it reports what it has read (rule P14).
 */
final class BranchFactReader {

    private static final Logger LOG = LoggerFactory.getLogger(BranchFactReader.class);

    private final TransactionId transaction;
    private final XaDatabase database;
    private boolean prepareUnconfirmed;
    private boolean commitAcknowledged;

    BranchFactReader(TransactionId transaction, XaDatabase database) {
        this.transaction = transaction;
        this.database = database;
    }

    /** Records the result of this instance's prepare. If it is unknown, a standby may lack the prepare. */
    void recordPrepare(PrepareResult result) {
        prepareUnconfirmed = result == PrepareResult.UNKNOWN;
    }

    /** Records whether the database has acknowledged this instance's commit. */
    void recordCommit(boolean acknowledged) {
        commitAcknowledged = acknowledged;
    }

    /** Waits until the standby has this instance's prepare, unless the database has confirmed it. */
    void awaitPrepareOnStandby() {
        try {
            awaitReplicationIf(prepareUnconfirmed);
        } catch (SQLException e) {
            throw new DataAccessResourceFailureException("The prepare has not reached the database's standby", e);
        }
    }

    /**
     * Reads the state of a branch that the database does not list as prepared, provided that the branch has ended.
     * MariaDB can omit a branch from that list although the branch still locks the key of its branch row. The result is
     * then {@link Facts#UNREADABLE}.
     */
    FactsRead readIfEnded() {
        try {
            if (database.records().hasEnded(transaction)) {
                return read();
            }
            LOG.error(
                    "The database holds the locks of a branch that it does not list as prepared. The branch stays in"
                            + " doubt. If this persists, restart the database server, after which the branch completes."
                            + " Do not correct its data: transaction={} participant={}",
                    transaction,
                    database.participant());
        } catch (SQLException e) {
            LOG.warn("Failed to check whether a branch has ended: transaction={}", transaction, e);
        }
        return FactsRead.of(Facts.UNREADABLE);
    }

    FactsRead read() {
        try {
            boolean prepared = database.isPrepared(transaction);
            Optional<List<Member>> preCommitRecord =
                    transaction.protocol().preCommits() ? database.records().known(transaction) : Optional.empty();
            if (prepared) {
                return confirmedPreparedState(preCommitRecord);
            }
            Optional<RecordedOutcome> row = database.records().row(transaction);
            if (row.isPresent()) {
                awaitReplicationIf(!commitAcknowledged);
                return storedState(
                        row.get() == RecordedOutcome.COMMITTED ? Facts.COMMITTED : Facts.ABORTED, preCommitRecord);
            }
            // The row may have been deleted as expired. The horizon is stored before that deletion, so reading the
            // horizon after the row ensures that a deleted row is reported as FORGOTTEN rather than NONE.
            return storedState(
                    database.records().isForgotten(transaction) ? Facts.FORGOTTEN : Facts.NONE, Optional.empty());
        } catch (SQLException | RuntimeException e) {
            database.records().failures().record(transaction, e);
            LOG.warn("Failed to read the stored state of a branch: transaction={}", transaction, e);
            return FactsRead.of(Facts.UNREADABLE);
        }
    }

    /**
     * Returns the state of a branch that is listed as prepared, once a failover cannot lose that state.
     *
     * <p>A pre-commit record always needs a wait for the standby, because this class does not know whether the record's
     * write was confirmed.
     *
     * <p>A prepare by another process needs no wait, because no vote relies on this read alone. An SDK instance votes
     * YES only for a branch that it has prepared itself. The resolver votes for the branch of a Node.js or Python
     * client, but that client reports its call only after a confirmed prepare.
     */
    private FactsRead confirmedPreparedState(Optional<List<Member>> preCommitRecord) throws SQLException {
        boolean preCommitted = preCommitRecord.isPresent();
        awaitReplicationIf(prepareUnconfirmed || preCommitted);
        return storedState(preCommitted ? Facts.PRE_COMMITTED : Facts.PREPARED, preCommitRecord);
    }

    /** Waits for the standby if a write is unconfirmed. That covers all earlier writes, including the prepare. */
    private void awaitReplicationIf(boolean unconfirmed) throws SQLException {
        if (unconfirmed) {
            database.records().awaitReplication(transaction);
            prepareUnconfirmed = false;
        }
    }

    private static FactsRead storedState(Facts state, Optional<List<Member>> preCommitRecord) {
        return new FactsRead(state, null, null, preCommitRecord.orElse(List.of()));
    }
}
