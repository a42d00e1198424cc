package io.assent.cli.mark;

import io.assent.cli.client.Deadline;
import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Text;
import io.assent.cli.pause.CommitPause;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code assent databases mark}. */
@Command(
        name = "mark",
        description = "Set a mark in the logs of all database servers at one instant, and print its name.",
        footer = "The mark is added to the file only if its pause has lasted. Each server then closes its log file, so"
                + " that the mark can be archived, and the command waits up to --request-timeout for PostgreSQL to"
                + " archive it. It exits with 3 if the mark is recorded, but a recovery to it might fail.")
public final class MarkCommand implements Callable<Integer> {

    static final String REMEDY = "No mark was recorded. Check the server and the user's privileges.";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    @Mixin
    private final MarkFile file = new MarkFile();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Option(
            names = "--limit",
            paramLabel = "DURATION",
            description = "The time after which commits resume in any case, from 100ms to 5s. Default: 2s.")
    Duration limit = Duration.ofSeconds(2);

    private final GlobalOptions options;

    public MarkCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        List<DatabaseUrl> urls = databases.urls();
        try (SessionGroup sessions = databases.sessions(options.requestTimeout())) {
            file.requireWritable();
            return mark(sessions.openAll(urls));
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Cannot write " + file + ": " + Text.cause(e)
                            + ". Check its directory, its permissions and the free space.");
        }
    }

    private int mark(List<Session> sessions) throws IOException {
        List<PostgresLog> postgres = sessions.stream()
                .filter(Session::isPostgres)
                .map(PostgresLog::new)
                .toList();
        List<BinaryLog> binlogs =
                SessionGroup.byBinaryLog(sessions).stream().map(BinaryLog::new).toList();
        // PostgreSQL stops at the first restore point of a name, so that of a broken pause must never be used again.
        String name =
                TIME.format(Instant.now()) + "-" + ThreadLocalRandom.current().nextInt(100_000_000, 1_000_000_000);
        Mark mark = new CommitPause(options.client(), null, limit)
                .during(
                        "all servers had the mark, so it was not recorded",
                        () -> new Mark(
                                name,
                                postgres.stream().map(log -> log.setMark(name)).toList(),
                                binlogs.stream().map(BinaryLog::position).toList()));
        file.add(mark);

        List<String> warnings = new ArrayList<>();
        binlogs.forEach(log -> warnings.addAll(log.closeFile()));
        postgres.forEach(log -> warnings.addAll(log.archive(Deadline.after(options.requestTimeout()))));
        Printer printer = options.printer();
        printer.result(mark, List.of(mark.name()));
        return printer.warn(warnings);
    }
}
