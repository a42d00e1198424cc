package io.assent.cli.dump;

import io.assent.cli.client.Deadline;
import io.assent.cli.database.ClientSettings;
import io.assent.cli.database.Driver;
import io.assent.cli.jdbc.Session;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.programs.EnginePrograms;
import io.assent.cli.programs.RunningProgram;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The dump of one database, from a snapshot that is opened in a pause.
 *
 * <p>On PostgreSQL, the tool's session exports the snapshot, and {@code pg_dump} starts after the pause. The other engines
 * cannot share a snapshot, so their program starts in the pause, which lasts until the program reports its first table.
 */
final class Dump implements AutoCloseable {

    private static final String REMEDY = "No dump was written. Check the server, and repeat the command.";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final Session session;
    private final Driver engine;
    private final ClientSettings settings;
    private final String program;
    private final Path file;
    private final Deadline deadline;
    private String snapshot = "";
    private @Nullable RunningProgram running;

    /** Checks the server and the engine's program. */
    Dump(Session session, Path file, Deadline deadline) throws IOException {
        this.session = session;
        this.file = file;
        this.deadline = deadline;
        engine = session.orFail(REMEDY, () -> {
            session.requirePrimary();
            return session.engine();
        });
        settings = ClientSettings.of(session.url(), engine);
        program = session.isPostgres()
                ? EnginePrograms.ofPostgres(
                        "pg_dump",
                        session.orFail(
                                REMEDY,
                                () -> session.value("SELECT current_setting('server_version_num')::int / 10000")))
                : EnginePrograms.of(engine, "mariadb-dump", "mysqldump");
    }

    /** Begins to open the snapshot. */
    void openSnapshot() throws IOException {
        if (session.isPostgres()) {
            snapshot = session.orFail(REMEDY, () -> {
                session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;"
                        + " SET LOCAL idle_in_transaction_session_timeout = 0");
                return session.value("SELECT pg_export_snapshot()");
            });
            return;
        }
        List<String> arguments = new ArrayList<>(List.of(
                "--single-transaction", "--routines", "--events", "--hex-blob", "--no-tablespaces", "--verbose"));
        if (engine == Driver.MYSQL) {
            arguments.add("--set-gtid-purged=OFF");
        }
        arguments.addAll(List.of("--result-file=" + file, "--", session.url().database()));
        start(arguments);
    }

    /** Waits until the snapshot is open. */
    void awaitSnapshot(Deadline endOfPause) throws IOException {
        while (running != null && !running.hasLogged("-- Retrieving")) {
            if (!running.process().isAlive()) {
                awaitEnd();
                return;
            }
            if (endOfPause.hasPassed()) {
                throw new CommandException(
                        ExitCode.REJECTED, program + " did not open a snapshot of " + session.url() + ". " + REMEDY);
            }
            endOfPause.pause(POLL_INTERVAL);
        }
    }

    /** Begins to read the snapshot, unless the program is already running. */
    void read() throws IOException {
        if (session.isPostgres()) {
            start(List.of("--snapshot=" + snapshot, "--format=custom", "--file=" + file));
        }
    }

    private void start(List<String> arguments) throws IOException {
        running = new RunningProgram(
                settings.process(program, arguments).redirectOutput(ProcessBuilder.Redirect.DISCARD), deadline);
    }

    void awaitEnd() throws IOException {
        Objects.requireNonNull(running).await("No dump was written, because that of " + session.url() + " failed.");
    }

    @Override
    public void close() {
        if (running != null) {
            running.close();
        }
    }
}
