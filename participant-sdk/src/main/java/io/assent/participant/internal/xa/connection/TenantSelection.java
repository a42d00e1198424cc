package io.assent.participant.internal.xa.connection;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.jdbc.dialect.SessionSettings;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.SqlText;
import java.sql.SQLException;

/**
 * Confines a selected schema, role or parameter to one {@link BranchSession}, and notices an application that expects
 * it to last longer.
 *
 * <p>For example, a {@code @DistributedTransactional} method runs {@code SET search_path} in one local transaction and
 * its queries in the next. The setting has been restored in between, so the queries would reach another tenant's data.
 * The first unit is recognized because it selects a tenant and accesses no data. A later unit that accesses data without
 * a selection of its own is then rejected.
 */
final class TenantSelection {

    /** The most that the session's statements have done. It only advances. */
    private enum Progress {
        /** A wrapper may have called {@code setSchema}, as it does for every local transaction, even an empty one. */
        NO_STATEMENT,
        /** Statements have run, but have only changed settings. */
        CONFIGURED,
        /** A statement has read or changed data. */
        ACCESSED_DATA
    }

    private final SessionSettings settings;
    private final SessionFailure failure;
    private Progress progress = Progress.NO_STATEMENT;

    TenantSelection(SessionSettings settings, SessionFailure failure) {
        this.settings = settings;
        this.failure = failure;
    }

    /** Returns the changed settings, which are restored when the session ends. */
    SessionSettings settings() {
        return settings;
    }

    /** Saves the settings that the statement changes, and rejects it if it relies on an earlier unit's selection. */
    void beforeStatement(SqlText sql, XaSession session) throws SQLException {
        if (!sql.ordinary()) {
            settings.saveBefore(sql);
        }
        if (progress == Progress.ACCESSED_DATA) {
            return;
        }
        progress = Progress.CONFIGURED;
        if (sql.onlyConfigures()) {
            return;
        }
        if (reliesOnEarlierSelection(session)) {
            String problem = "an earlier local transaction selected a schema, role or parameter, which ended with it"
                    + " and does not apply to this statement. Add @Transactional to the @DistributedTransactional"
                    + " method, or select it in each transactional method";
            failure.recordViolation(problem);
            throw new WorkOutsideBranchException("The statement was rejected, because " + problem + ".");
        }
        progress = Progress.ACCESSED_DATA;
    }

    /** The {@link XaSession} outlives a unit, so it carries the fact that an earlier one has only selected a tenant. */
    private boolean reliesOnEarlierSelection(XaSession session) {
        return !settings.hasSelectedTenant() && session.hasUnusedSelection();
    }

    /** Called at the end of a unit that has selected a tenant. In an initiator, records whether the selection was unused. */
    void unitEnded(XaSession session) {
        TransactionContext context = TransactionContext.current();
        if (context != null && context.isInitiated()) {
            session.setUnusedSelection(progress == Progress.CONFIGURED);
        }
    }
}
