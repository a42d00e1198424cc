package io.assent.participant.internal.xa.connection;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.context.LateCommitWarning;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.BranchVisibility;
import io.assent.participant.internal.xa.spring.OutsideWorkErrors;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides which statements of one data source may run outside a branch during a distributed transaction. A write there
 * would survive an abort, and a query would miss the branch's changes. {@link OutsideConnection} applies these rules.
 */
final class OutsideWorkRules {

    private final WatchedDataSource dataSource;
    private final UnitOfWorkTracker units;
    private final BranchVisibility visibility;
    private final OutsideWorkErrors errors;
    private final LateCommitWarning independentQueries = new LateCommitWarning(
            "ran a query under REQUIRES_NEW or NOT_SUPPORTED",
            "Remove that propagation, and add @Branch if the method writes.");
    private final LateCommitWarning queriesOfOtherThreads = new LateCommitWarning(
            "ran a query on another thread", "Run the query on the request's thread, and pass its result on.");

    OutsideWorkRules(WatchedDataSource dataSource, UnitOfWorkTracker units, OutsideWorkErrors errors) {
        this.dataSource = dataSource;
        this.units = units;
        this.visibility = new BranchVisibility(units);
        this.errors = errors;
    }

    /**
     * Returns whether the thread's current work is meant to be independent of the distributed transaction. Such work
     * may change data outside a unit of work, and need not see the branch's changes.
     */
    boolean mayChange() {
        return units.isDeclaredIndependent()
                || KnownCaller.BEAN_CREATION.isOnStack()
                || KnownCaller.ISOLATED_WORK.isOnStack();
    }

    /** Rejects a statement that changes data, unless it is meant to be independent of the transaction. */
    void rejectChangeUnlessIndependent(String sql) {
        if (TransactionContext.current() != null && !mayChange()) {
            throw changeOutsideUnit(sql);
        }
    }

    /** Returns the error for a statement that changes data outside a unit of work. */
    WorkOutsideBranchException changeOutsideUnit(String sql) {
        return errors.ofStatement(dataSource.name(), dataSource.hasParticipant(), sql);
    }

    /**
     * Rejects a query that would miss the branch's changes. That happens in a {@code SUPPORTS} method, for which Spring
     * keeps the connection of the first query, even if the method changes data in a branch afterwards.
     */
    void rejectStaleRead(Connection connection, String sql) throws SQLException {
        if (!keepsConnectionWithoutTransaction() || !visibility.queriesNeedBranch() || mayChange()) {
            return;
        }
        String participant = dataSource.participant();
        // A data source without a participant can still lead to a replica of a participant's database.
        boolean missesChanges = participant == null
                ? dataSource.isReplicaOfChangedDatabase(connection)
                : visibility.hasChanges(participant);
        if (missesChanges) {
            throw errors.ofStaleRead(sql);
        }
    }

    /** Returns whether Spring binds connections to this thread although it has no transaction. */
    private static boolean keepsConnectionWithoutTransaction() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && !TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** Warns of a query that misses the branch's changes because it is independent or runs on another thread. */
    void warnIfChangesAreMissed() {
        String participant = dataSource.participant();
        if (participant == null) {
            return;
        }
        // The method is null in the transactions of libraries such as Spring Session, which have no name. Their queries
        // are not reported as independent.
        String method = TransactionSynchronizationManager.getCurrentTransactionName();
        if (method != null && visibility.missesFinishedUnits(participant)) {
            independentQueries.report(method);
        } else if (visibility.missesRequestThread(participant)) {
            queriesOfOtherThreads.report(Objects.requireNonNullElse(method, "A task or a streamed response"));
        }
    }
}
