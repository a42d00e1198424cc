package io.assent.participant.internal.jdbc.pool;

import io.assent.participant.internal.jdbc.sql.JdbcCall;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The postponed insert of a branch's row in {@code assent_branch} (rule P3). At REPEATABLE READ and above, that insert
 * would take the branch's snapshot before the application could lock a table. It therefore waits for the first statement
 * that takes the snapshot anyway.
 */
final class DeferredRow {

    private final JdbcCall reinsert;

    /** The insert that is due, or null while the row exists. */
    private @Nullable JdbcCall pending;

    /** The number of the last savepoint that precedes the row, or 0 until that has been inserted. */
    private int savepointsBefore;

    /**
     * Creates a pending row.
     *
     * @param insert inserts the row for the first time
     * @param reinsert inserts the row again after a rollback to a savepoint, when the branch already has a snapshot
     */
    DeferredRow(JdbcCall insert, JdbcCall reinsert) {
        this.pending = insert;
        this.reinsert = reinsert;
    }

    boolean isPending() {
        return pending != null;
    }

    /** Inserts the row if it is missing. After a failure it stays pending, so the branch cannot continue without it. */
    void insert(int latestSavepoint) throws SQLException {
        if (pending != null) {
            pending.run();
            pending = null;
            savepointsBefore = latestSavepoint;
        }
    }

    /** Inserts the row again if the rollback has removed it. */
    void rolledBackTo(BranchSavepoint savepoint, int latestSavepoint) throws SQLException {
        if (savepoint.number() <= savepointsBefore) {
            pending = reinsert;
            insert(latestSavepoint);
        }
    }
}
