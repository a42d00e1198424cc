package io.assent.cli.mark;

import io.assent.cli.client.Deadline;
import io.assent.cli.jdbc.Session;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Sets a mark in the write-ahead log of a PostgreSQL server. */
final class PostgresLog {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final String ARCHIVES = "current_setting('archive_mode') <> 'off'";

    private final Session session;
    private final Mark.Postgres database;
    private String segment = "";

    /** Checks that a mark can be set, and that it will leave the server. */
    PostgresLog(Session session) {
        this.session = session;
        database = session.orFail(MarkCommand.REMEDY, () -> {
            check();
            return new Mark.Postgres(
                    session.url().database(),
                    session.url().address(),
                    session.value("SELECT system_identifier FROM pg_control_system()"));
        });
    }

    private void check() throws SQLException {
        session.requirePrimary();
        // pg_receivewal fills an archive through a replication connection, whereas a standby keeps none.
        if (!session.holds(
                "SELECT " + ARCHIVES
                        + " OR EXISTS (SELECT FROM pg_stat_replication WHERE application_name IN ('pg_receivewal', 'barman_receive_wal'))")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "The server of " + session.url() + " does not archive its WAL, so it could not be recovered to a"
                            + " mark. Set archive_mode and archive_command, and restart it. If pg_receivewal or Barman fills the archive, run it under its default application name.");
        }
        if (!session.holds("SELECT has_function_privilege('pg_create_restore_point(text)', 'EXECUTE')"
                + " AND has_function_privilege('pg_switch_wal()', 'EXECUTE')")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    ("The user may not set a mark in %s. As a superuser, run in that database: GRANT EXECUTE ON FUNCTION"
                                    + " pg_create_restore_point, pg_switch_wal TO %s")
                            .formatted(session.url(), session.quote(session.value("SELECT current_user"))));
        }
    }

    Mark.Postgres setMark(String name) {
        segment = session.orFail(
                MarkCommand.REMEDY, () -> session.value("SELECT pg_walfile_name(pg_create_restore_point(?))", name));
        return database;
    }

    /** Closes the segment with the mark, and returns warnings unless it is archived by the deadline. */
    List<String> archive(Deadline deadline) {
        String problem = "The server of " + session.url() + " has not archived the mark yet";
        try {
            session.execute("SELECT pg_switch_wal()");
            while (session.holds(
                    "SELECT " + ARCHIVES
                            + " AND coalesce(last_archived_wal, '') COLLATE \"C\" < ? FROM pg_stat_archiver",
                    segment)) {
                if (deadline.hasPassed()) {
                    return List.of(problem + ". Check its archive_command and its log.");
                }
                deadline.pause(POLL_INTERVAL);
            }
            return List.of();
        } catch (SQLException e) {
            return List.of(problem + " (" + Session.describe(e) + "). Check the server.");
        }
    }
}
