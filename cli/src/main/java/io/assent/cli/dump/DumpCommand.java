package io.assent.cli.dump;

import io.assent.cli.backup.StagingDirectory;
import io.assent.cli.client.Deadline;
import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.TimeoutOption;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import io.assent.cli.output.Table;
import io.assent.cli.pause.CommitPause;
import io.assent.protocol.api.PauseRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code assent databases dump}. */
@Command(
        name = "dump",
        description = "Dump all databases at one instant into a new directory.",
        footer =
                "Commits pause for at most 5s while the snapshots are opened. The command runs pg_dump, mariadb-dump or"
                        + " mysqldump for all databases at the same time. The directory appears only when it is complete and"
                        + " synced, and only its owner can read it. After kill -9 or a power failure, delete the directory"
                        + " beside it whose name starts with .assent-partial-.")
public final class DumpCommand implements Callable<Integer> {

    @Parameters(paramLabel = "DIRECTORY", description = "The directory to create. It must not exist.")
    Path directory = Path.of("");

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final TimeoutOption timeout = new TimeoutOption();

    private final GlobalOptions options;

    /** The result, which is also stored in the directory. */
    record Manifest(String pausedAt, List<Entry> dumps) {}

    record Entry(String file, String database, String address) {}

    public DumpCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        List<DatabaseUrl> urls = databases.urls();
        Manifest manifest;
        try (StagingDirectory staging = new StagingDirectory(directory);
                SessionGroup sessions = databases.sessions(options.requestTimeout())) {
            manifest = dumpAll(sessions.openAll(urls), staging);
            Files.writeString(staging.file("dumps.json"), Json.indented(manifest) + "\n");
            staging.publish();
        } catch (IOException e) {
            throw StagingDirectory.unwritable(directory, e);
        }
        Table table = new Table("FILE", "DATABASE", "SERVER");
        manifest.dumps().forEach(each -> table.row(directory.resolve(each.file()), each.database(), each.address()));
        options.printer().result(manifest, table.lines());
        return ExitCode.OK.code();
    }

    private Manifest dumpAll(List<Session> sessions, StagingDirectory staging) throws IOException {
        Deadline deadline = timeout.start();
        List<Entry> entries = new ArrayList<>();
        List<Dump> dumps = new ArrayList<>();
        try {
            for (Session session : sessions) {
                String file = fileName(entries.size() + 1, session);
                entries.add(
                        new Entry(file, session.url().database(), session.url().address()));
                dumps.add(new Dump(session, staging.file(file), deadline));
            }
            Instant pausedAt = new CommitPause(options.client(), null, PauseRequest.MAX_LIMIT)
                    .during("all snapshots were open, so no dump was written", () -> openSnapshots(dumps));
            for (Dump dump : dumps) {
                dump.read();
            }
            for (Dump dump : dumps) {
                dump.awaitEnd();
            }
            return new Manifest(pausedAt.toString(), entries);
        } finally {
            dumps.forEach(Dump::close);
        }
    }

    private static Instant openSnapshots(List<Dump> dumps) throws IOException {
        Deadline endOfPause = Deadline.after(PauseRequest.MAX_LIMIT);
        for (Dump dump : dumps) {
            dump.openSnapshot();
        }
        for (Dump dump : dumps) {
            dump.awaitSnapshot(endOfPause);
        }
        return Instant.now();
    }

    /** The number separates databases of the same name. */
    private static String fileName(int number, Session session) {
        return number + "-" + session.url().database().replaceAll("[^\\w-]", "_")
                + (session.isPostgres() ? ".dump" : ".sql");
    }
}
