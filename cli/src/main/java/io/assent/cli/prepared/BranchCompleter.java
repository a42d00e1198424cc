package io.assent.cli.prepared;

import io.assent.cli.client.Deadline;
import io.assent.cli.jdbc.Session;
import io.assent.cli.prepared.ParticipantDatabase.Listed;
import io.assent.cli.prepared.ParticipantDatabase.State;
import io.assent.protocol.TransactionId;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Commits or rolls back one prepared branch, with the steps and the records of the participant's own recovery.
 *
 * <p>The service may complete the same branch at any moment, as another instance of it could. Neither an error nor a
 * success of the command therefore counts. Only the branch row or the tombstone proves the result (rule P4).
 */
final class BranchCompleter {

    /** The participant in the row whose commit waits for the standby. No participant ID contains a space. */
    private static final String BARRIER = "replication barrier";

    private static final int ATTEMPTS = 5;
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);
    private static final int UNKNOWN_XID = 1397;
    private static final String NO_PRIVILEGE = "42501";

    private final ParticipantDatabase database;
    private final Session session;
    private final TransactionId transaction;

    /** Why the latest attempt has left the branch incomplete. */
    private String obstacle = "";

    BranchCompleter(ParticipantDatabase database, TransactionId transaction) {
        this.database = database;
        this.session = database.session();
        this.transaction = transaction;
    }

    /** Persists the commit decision (F4). A lookup does not return the members, so the record has none. */
    void preCommit() throws SQLException {
        try {
            session.write(
                    () -> insert("assent_known (transaction_id, participant, members)", database.participant(), ""));
        } catch (SQLException e) {
            if (database.decidedMembers(transaction).isEmpty()) {
                throw e;
            }
        }
    }

    /**
     * Completes the branch durably.
     *
     * @throws SQLException with the cause and the remedy if the branch may not have the requested outcome
     */
    void complete(boolean commit) throws SQLException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Deadline.after(RETRY_DELAY).pause(attempt == 0 ? Duration.ZERO : RETRY_DELAY);
            obstacle = commit
                    ? "The database has no record of the commit. If it is MariaDB and still holds the locks, restart it"
                            + " and repeat the command. Otherwise the branch was rolled back manually."
                    : "The database still holds the branch's locks. If it is MariaDB, restart it and repeat the command.";
            Optional<Listed> listed = database.findPrepared(transaction);
            if (listed.isPresent()) {
                end(listed.get(), commit);
            }
            if (hasEnded(commit)) {
                awaitReplication();
                return;
            }
        }
        throw new SQLException(obstacle);
    }

    private void end(Listed branch, boolean commit) throws SQLException {
        if (!commit && database.decidedMembers(transaction).isPresent()) {
            throw new SQLException("The branch has persisted the decision to commit, so it was not rolled back."
                    + " Check whether the coordinators' logs have diverged.");
        }
        String verb = commit ? "COMMIT " : "ROLLBACK ";
        try {
            executeAsOwner((session.isPostgres() ? verb + "PREPARED " : "XA " + verb) + branch.name(), branch.owner());
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).startsWith("08")) {
                throw new SQLException(
                        "The database has not responded (" + Session.describe(e) + "), and may still complete the"
                                + " branch. Check the server and its synchronous standby, and repeat the command.",
                        e);
            }
            obstacle = obstacleOf(e, branch);
        }
    }

    /** PostgreSQL requires the owner's role itself, and a service may have prepared the branch after SET ROLE. */
    private void executeAsOwner(String statement, @Nullable String owner) throws SQLException {
        try {
            session.execute(statement);
        } catch (SQLException e) {
            if (owner == null || !NO_PRIVILEGE.equals(e.getSQLState())) {
                throw e;
            }
            session.execute("SET ROLE " + session.quote(owner));
            try {
                session.execute(statement);
            } finally {
                session.execute("RESET ROLE");
            }
        }
    }

    private String obstacleOf(SQLException failure, Listed branch) {
        if (failure.getErrorCode() == UNKNOWN_XID) {
            return "The session that prepared the branch is still connected. Stop or restart its service, or end the"
                    + " session with KILL if the service is gone. Then repeat the command.";
        }
        if (branch.owner() != null && NO_PRIVILEGE.equals(failure.getSQLState())) {
            return ("The branch belongs to the role \"%s\", which \"%s\" cannot assume. Connect as that role, as a member"
                            + " of it or as a superuser, and repeat the command.")
                    .formatted(branch.owner(), session.url().credentials().user());
        }
        return Session.describe(failure) + ". Correct that, and repeat the command.";
    }

    /** Returns whether the facts prove the outcome. After a rollback, it first writes the tombstone (rule P2). */
    private boolean hasEnded(boolean commit) throws SQLException {
        if (!commit && database.findPrepared(transaction).isEmpty() && writeTombstone()) {
            return true;
        }
        Optional<State> row = database.row(transaction);
        if (row.isPresent() && (row.get() == State.COMMITTED) != commit) {
            throw new SQLException("Someone has " + (commit ? "rolled back" : "committed")
                    + " the branch meanwhile. Compare its data with that of the other services.");
        }
        return row.isPresent();
    }

    /** Returns false if a branch or a record has the key. No tombstone is kept below the horizon (rule P7). */
    private boolean writeTombstone() throws SQLException {
        try {
            session.write(() -> insertBranchRecord(database.participant()) && !database.isForgotten(transaction));
            return true;
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            boolean keyTaken =
                    state.matches("23505|55P03|40...") || e.getErrorCode() == 1062 || e.getErrorCode() == 1205;
            if (!keyTaken) {
                throw e;
            }
            return false;
        }
    }

    /** A primary can show a fact that its synchronous standby lacks, until it confirms a later commit (rule P14). */
    private void awaitReplication() throws SQLException {
        String delete = "DELETE FROM " + session.table("assent_branch") + ParticipantDatabase.BY_KEY;
        try {
            session.write(
                    () -> insertBranchRecord(BARRIER) && session.update(delete, transaction.toString(), BARRIER) > 0);
        } catch (SQLException e) {
            throw new SQLException(
                    "The branch has ended, but the database has not confirmed that this is durable ("
                            + Session.describe(e) + "). Check its standby before you resolve the branch.",
                    e);
        }
    }

    private boolean insertBranchRecord(String participant) throws SQLException {
        return insert("assent_branch (transaction_id, participant, fact)", participant, "A");
    }

    private boolean insert(String target, String participant, String value) throws SQLException {
        String insert = "INSERT INTO " + session.table(target) + " VALUES (?, ?, ?)";
        return session.update(insert, transaction.toString(), participant, value) > 0;
    }
}
