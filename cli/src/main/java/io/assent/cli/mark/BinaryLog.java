package io.assent.cli.mark;

import io.assent.cli.jdbc.Session;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Reads the position of a mark in the binary log of a MariaDB or MySQL server. */
final class BinaryLog {

    private static final int SYNTAX_ERROR = 1064;

    private static final String TABLES_WITHOUT_KEY = """
            SELECT table_name FROM information_schema.tables
            WHERE table_schema = ? AND table_type = 'BASE TABLE' AND table_name NOT IN (
                SELECT table_name FROM information_schema.columns WHERE table_schema = ? AND column_key = 'PRI')
            ORDER BY table_name LIMIT 10""";

    private final List<Session> databases;
    private final Session session;
    private final String statusQuery;

    /** Checks that the log of the server with these databases can be read and replayed. */
    BinaryLog(List<Session> databases) {
        this.databases = databases;
        session = databases.getFirst();
        statusQuery = session.orFail(MarkCommand.REMEDY, this::check);
    }

    /** Returns the query for the position, which MySQL 8.2 has renamed. */
    private String check() throws SQLException {
        session.requirePrimary();
        if (!session.holds("SELECT @@log_bin AND @@global.binlog_format = 'ROW' AND @@sync_binlog = 1")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "The server of " + session.url() + " could not be recovered to a mark. Start it with log_bin,"
                            + " binlog_format=ROW and sync_binlog=1.");
        }
        try {
            session.execute("SHOW MASTER STATUS");
            return "SHOW MASTER STATUS";
        } catch (SQLException e) {
            if (e.getErrorCode() != SYNTAX_ERROR) {
                throw e;
            }
            session.execute("SHOW BINARY LOG STATUS");
            return "SHOW BINARY LOG STATUS";
        }
    }

    Mark.Binlog position() {
        List<LogPosition> status = session.orFail(
                MarkCommand.REMEDY,
                () -> session.rows(statusQuery, row -> new LogPosition(row.getString(1), row.getLong(2))));
        return new Mark.Binlog(session.url().address(), status.getFirst());
    }

    /** Closes the file with the mark, so that it can be archived, and returns warnings about its recovery. */
    List<String> closeFile() {
        List<String> warnings = new ArrayList<>();
        try {
            session.execute("FLUSH LOCAL BINARY LOGS");
            for (Session database : databases) {
                String name = database.url().database();
                List<String> tables = database.column(TABLES_WITHOUT_KEY, name, name);
                if (!tables.isEmpty()) {
                    warnings.add("The replay of the log can fail, because tables of %s lack a primary key: %s. Add one."
                            .formatted(database.url(), String.join(", ", tables)));
                }
            }
        } catch (SQLException e) {
            warnings.add("The server of %s may not have closed the log file with the mark (%s). The user needs RELOAD."
                    .formatted(session.url(), Session.describe(e)));
        }
        return warnings;
    }
}
