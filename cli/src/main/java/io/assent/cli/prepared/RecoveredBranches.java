package io.assent.cli.prepared;

import io.assent.cli.jdbc.Session;
import io.assent.cli.prepared.ParticipantDatabase.Listed;
import java.sql.SQLException;
import java.util.List;

/**
 * Rolls back the branches that were prepared at a mark. The coordinators report many of them as committed, but the other
 * branches of those transactions may be later than the mark. No transaction was committed partially at the mark, so the
 * rollback of all leaves the databases in agreement.
 */
public final class RecoveredBranches {

    private RecoveredBranches() {}

    /** Rolls back Assent's branches in PostgreSQL's database or in the whole other server, and returns their number. */
    public static int rollBack(Session session) throws SQLException {
        List<String> branches = list(session);
        for (String branch : branches) {
            try {
                session.execute((session.isPostgres() ? "ROLLBACK PREPARED " : "XA ROLLBACK ") + branch);
            } catch (SQLException e) {
                // MariaDB reports the rollback of a branch without changes as an error.
                if (list(session).contains(branch)) {
                    throw e;
                }
            }
        }
        return branches.size();
    }

    private static List<String> list(Session session) throws SQLException {
        return ParticipantDatabase.list(session).stream()
                .filter(listed -> listed.key() != null)
                .map(Listed::name)
                .toList();
    }
}
