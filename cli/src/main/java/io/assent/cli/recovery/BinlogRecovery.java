package io.assent.cli.recovery;

import io.assent.cli.client.Deadline;
import io.assent.cli.database.ClientSettings;
import io.assent.cli.database.Driver;
import io.assent.cli.jdbc.Session;
import io.assent.cli.mark.LogPosition;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.prepared.RecoveredBranches;
import io.assent.cli.programs.EnginePrograms;
import io.assent.cli.programs.RunningProgram;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;

/** Replays the archived binary log up to a mark, on a MariaDB or MySQL server that runs on its base backup. */
final class BinlogRecovery {

    private static final String UNCHANGED = "Nothing was changed. Name an administrator in the URL.";
    private static final String START_AGAIN =
            "Restore the base backups of the MariaDB and MySQL servers again, and repeat the command.";

    private final Session session;
    private final Deadline deadline;
    private final ProcessBuilder decoder;
    private final ProcessBuilder client;

    /**
     * Checks the server, the programs and the archive.
     *
     * @param baseBackups the directories of MariaDB's base backups, of which such a server takes the next
     */
    BinlogRecovery(Session session, LogPosition mark, Path archive, Iterator<Path> baseBackups, Deadline deadline)
            throws IOException {
        this.session = session;
        this.deadline = deadline;
        Driver engine = session.orFail(UNCHANGED, session::engine);
        requireUnusedBase();
        LogPosition base = engine == Driver.MARIADB ? positionOfBackup(baseBackups) : positionOfClone();
        List<String> command = new ArrayList<>(List.of(
                EnginePrograms.of(engine, "mariadb-binlog", "mysqlbinlog"),
                "--no-defaults",
                "--verify-binlog-checksum",
                "--start-position=" + base.offset(),
                "--stop-position=" + mark.offset()));
        // Relative names leave room for many files on the command line.
        new BinlogArchive(archive).filesBetween(base, mark).forEach(file -> command.add("./" + file));
        decoder = new ProcessBuilder(command).directory(archive.toFile());
        client = ClientSettings.of(session.url(), engine)
                .process(EnginePrograms.of(engine, "mariadb", "mysql"), List.of("--binary-mode"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        try (RunningProgram trial =
                new RunningProgram(decoder.redirectOutput(ProcessBuilder.Redirect.DISCARD), deadline)) {
            trial.await("The logs in " + archive + " cannot be read, and nothing was changed.");
        }
    }

    /**
     * A base backup has no binary log. A transaction in the server's own log therefore shows that it is not restored, that
     * the archive was already replayed, or that a service has written to it.
     */
    private void requireUnusedBase() {
        if (session.orFail(UNCHANGED, () -> !session.holds("SELECT @@log_bin + 0") || hasLoggedTransactions())) {
            throw new CommandException(
                    ExitCode.REJECTED,
                    "The server of " + session.url()
                            + " does not run on an unchanged base backup, because its own binary"
                            + " log is off or has transactions. Restore the base backup, move any earlier binary logs"
                            + " away, and start the server with log_bin.");
        }
    }

    private boolean hasLoggedTransactions() throws SQLException {
        for (String file : session.column("SHOW BINARY LOGS")) {
            List<String> types = session.rows("SHOW BINLOG EVENTS IN ? LIMIT 20", row -> row.getString(3), file);
            if (types.stream().anyMatch(type -> type.matches("(Anonymous_)?Gtid|Query"))) {
                return true;
            }
        }
        return false;
    }

    private LogPosition positionOfBackup(Iterator<Path> baseBackups) throws IOException {
        if (!baseBackups.hasNext()) {
            throw new CommandException(
                    ExitCode.USAGE, "Name the base backup of the server of " + session.url() + " in --base-backup.");
        }
        Path directory = baseBackups.next();
        for (String name : List.of("mariadb_backup_binlog_info", "xtrabackup_binlog_info")) {
            Path file = directory.resolve(name);
            if (Files.exists(file)) {
                Matcher position = LogPosition.TEXT.matcher(Files.readString(file, StandardCharsets.UTF_8));
                if (position.find()) {
                    return new LogPosition(position.group(1), Long.parseLong(position.group(2)));
                }
            }
        }
        throw new CommandException(
                ExitCode.INVALID_BACKUP,
                directory + " has no position in mariadb_backup_binlog_info or xtrabackup_binlog_info. Name the"
                        + " directory that mariadb-backup has written in --base-backup.");
    }

    private LogPosition positionOfClone() {
        List<LogPosition> positions = session.orFail(
                "Nothing was changed. Start the server on its clone, with the clone plugin.",
                () -> session.rows(
                        "SELECT substring_index(binlog_file, '/', -1), binlog_position"
                                + " FROM performance_schema.clone_status WHERE binlog_file <> ''",
                        row -> new LogPosition(row.getString(1), row.getLong(2))));
        if (positions.isEmpty()) {
            throw new CommandException(
                    ExitCode.REJECTED,
                    "The server of " + session.url() + " does not run on a clone. Start it on its base backup.");
        }
        return positions.getFirst();
    }

    /** Replays the log, and returns the number of branches that it has then rolled back. */
    int replay() throws IOException {
        requireUnusedBase(); // Two addresses may lead to one server.
        String failure = "The replay on the server of " + session.url() + " failed. " + START_AGAIN;
        try (RunningProgram statements =
                        new RunningProgram(decoder.redirectOutput(ProcessBuilder.Redirect.PIPE), deadline);
                RunningProgram server = new RunningProgram(client, deadline)) {
            try (OutputStream input = server.process().getOutputStream()) {
                statements.process().getInputStream().transferTo(input);
            } catch (IOException e) {
                server.await(failure);
                throw new CommandException(ExitCode.FAILED, failure + " " + e.getMessage());
            }
            statements.await(failure);
            server.await(failure);
        }
        return session.orFail(START_AGAIN, () -> RecoveredBranches.rollBack(session));
    }
}
