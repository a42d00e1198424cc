package io.assent.cli.recovery;

import io.assent.cli.client.Deadline;
import io.assent.cli.database.BranchNames;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.prepared.RecoveredBranches;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Completes the recovery of a PostgreSQL server that {@link BaseBackup#configure} has prepared.
 *
 * <p>Every step can be repeated, because several given databases may share the server, and a command may be interrupted.
 * The settings are removed last. Without them, the server may be in service, and its branches must not be rolled back.
 */
record PostgresRecovery(Session session, String mark, Deadline deadline) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final String REMEDY = "Read the server's log, correct the cause, and repeat the command.";
    private static final String RESTORE =
            "Restore its base backup, run \"assent databases prepare-recovery\" with this mark, and start it.";

    private static final String REPLAYING =
            "SELECT CASE WHEN pg_is_in_recovery() THEN NOT pg_is_wal_replay_paused() ELSE false END";

    /** A replay also pauses on request, and where the primary has raised a setting above the restored server's. */
    private static final String HAS_REPLAYED_MARK =
            "SELECT pg_last_wal_replay_lsn() > current_setting('" + BaseBackup.MARK_POSITION + "')::pg_lsn";

    /** The last line of a timeline's history says where the recovery that began it has ended. */
    private static final String HISTORY =
            "SELECT pg_read_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8)"
                    + " || '.history', 0, 10000000, true)";

    /** Checks that the server was prepared for the mark, and returns its system identifier. */
    String check() {
        return session.orFail(REMEDY, () -> {
            if (!session.holds("SELECT current_setting('is_superuser') = 'on'")) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "The recovery of " + session.url() + " needs a superuser. Name one in its URL.");
            }
            boolean prepared = configured("recovery_target_name").equals(mark)
                    && configured("recovery_target_action").equals("pause");
            if (!prepared && hasEndedAtMark()) {
                throw refusal("has already completed its recovery to " + mark
                        + ", and may have changed since. To recover" + " again, restore all servers.");
            }
            if (!prepared || !session.value("SHOW recovery_target_name").equals(mark)) {
                throw refusal("is not recovering to " + mark + ". " + RESTORE);
            }
            return session.value("SELECT system_identifier FROM pg_control_system()");
        });
    }

    private String configured(String setting) throws SQLException {
        return session.value(
                "SELECT setting FROM pg_file_settings WHERE name = ? ORDER BY seqno DESC LIMIT 1", setting);
    }

    /** Waits until the server has replayed its log up to the mark. */
    void awaitMark() {
        session.orFail(REMEDY, () -> {
            waitWhile(REPLAYING);
            if (!session.isReplica()) {
                requireEndAtMark();
            } else if (!session.holds(HAS_REPLAYED_MARK)) {
                throw refusal("has paused its replay before " + mark + ", and nothing was changed. If its log names a"
                        + " setting that is too low, raise it and restart the server. Otherwise run SELECT"
                        + " pg_wal_replay_resume(). Then repeat the command.");
            }
            return true;
        });
    }

    /** Makes the server writable, and returns the number of branches that it has then rolled back in all its databases. */
    int open(SessionGroup sessions) {
        return session.orFail(REMEDY, () -> {
            session.execute("SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()");
            waitWhile("SELECT pg_is_in_recovery()");
            requireEndAtMark();
            int branches = 0;
            for (String name : session.column(
                    "SELECT DISTINCT database FROM pg_prepared_xacts WHERE gid ~ ?", BranchNames.POSTGRESQL)) {
                Session database = sessions.open(session.url().withDatabase(name));
                // No standby follows the new timeline yet.
                database.execute("SET synchronous_commit = local");
                branches += RecoveredBranches.rollBack(database);
            }
            return branches;
        });
    }

    void removeSettings() {
        session.orFail("All databases are recovered. Remove the recovery's settings from postgresql.auto.conf.", () -> {
            for (String setting : BaseBackup.SETTINGS) {
                session.execute("ALTER SYSTEM RESET " + setting);
            }
            return true;
        });
    }

    private void waitWhile(String condition) throws SQLException {
        while (session.holds(condition)) {
            if (deadline.hasPassed()) {
                throw new CommandException(
                        ExitCode.PENDING,
                        "The server of " + session.url()
                                + " is still recovering. Repeat the command, or raise --timeout.");
            }
            deadline.pause(POLL_INTERVAL);
        }
    }

    private void requireEndAtMark() throws SQLException {
        if (!hasEndedAtMark()) {
            throw refusal("has ended its recovery elsewhere than at " + mark + ". " + RESTORE);
        }
    }

    private boolean hasEndedAtMark() throws SQLException {
        return !session.isReplica() && session.value(HISTORY).strip().endsWith("at restore point \"" + mark + "\"");
    }

    private CommandException refusal(String reason) {
        return new CommandException(ExitCode.REJECTED, "The server of " + session.url() + " " + reason);
    }
}
