package io.assent.cli.recovery;

import io.assent.cli.client.Deadline;
import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.mark.Mark;
import io.assent.cli.mark.MarkFile;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.TimeoutOption;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code assent databases recover}. It checks every server before it changes the first. The replay of a binary
 * log is the step most likely to fail, so it comes while the PostgreSQL servers still wait at the mark.
 */
@Command(
        name = "recover",
        description = "Bring all restored servers to a mark, and roll back the branches that were prepared at it.",
        footer = "The PostgreSQL servers must run on data directories from prepare-recovery, and the others on their"
                + " unchanged base backups. The command changes nothing until it has checked them all. It needs a"
                + " superuser or an administrator in each URL, and does not contact the coordinators.")
public final class RecoverCommand implements Callable<Integer> {

    @Parameters(paramLabel = "MARK", description = "The name of the mark.")
    String name = "";

    @Mixin
    private final MarkFile marks = new MarkFile();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Option(
            names = "--binlog-archive",
            paramLabel = "DIRECTORY",
            description =
                    "The archived binary logs. Give one for each MariaDB or MySQL server, in the order of the URLs.")
    List<Path> archives = new ArrayList<>();

    @Option(
            names = "--base-backup",
            paramLabel = "DIRECTORY",
            description = "The backup from mariadb-backup that was restored. Give one for each MariaDB server, in the"
                    + " order of the URLs.")
    List<Path> baseBackups = new ArrayList<>();

    @Mixin
    private final TimeoutOption timeout = new TimeoutOption();

    private final GlobalOptions options;

    record Result(String mark, List<String> databases, int rolledBack) {}

    public RecoverCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        Mark mark = marks.find(name);
        List<DatabaseUrl> urls = databases.urls();
        int rolledBack;
        try (SessionGroup group = databases.sessions(options.requestTimeout())) {
            rolledBack = recover(mark, group.openAll(urls), group);
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "The recovery failed: " + Text.cause(e) + ". Check the paths and their permissions.");
        }
        List<String> names = urls.stream().map(DatabaseUrl::toString).toList();
        options.printer()
                .result(
                        new Result(mark.name(), names, rolledBack),
                        List.of(
                                "Recovered to " + mark.name() + ": " + String.join(", ", names) + ".",
                                "Prepared branches rolled back: " + rolledBack + ". The services can start."));
        return ExitCode.OK.code();
    }

    private int recover(Mark mark, List<Session> sessions, SessionGroup group) throws IOException {
        Deadline deadline = timeout.start();
        Printer printer = options.printer();
        List<PostgresRecovery> postgres = sessions.stream()
                .filter(Session::isPostgres)
                .map(session -> new PostgresRecovery(session, mark.name(), deadline))
                .toList();
        checkPostgres(mark, postgres);
        List<BinlogRecovery> others = checkOthers(mark, sessions, deadline);
        for (PostgresRecovery server : postgres) {
            printer.progress("Waiting for " + server.session().url() + " to reach the mark.");
            server.awaitMark();
        }

        int rolledBack = 0;
        for (BinlogRecovery server : others) {
            printer.progress("Replaying binary log %d of %d.".formatted(others.indexOf(server) + 1, others.size()));
            rolledBack += server.replay();
        }
        for (PostgresRecovery server : postgres) {
            rolledBack += server.open(group);
        }
        postgres.forEach(PostgresRecovery::removeSettings);
        return rolledBack;
    }

    /** A restored server may have another address, so its system identifier shows which one it is. */
    private static void checkPostgres(Mark mark, List<PostgresRecovery> servers) {
        List<List<String>> given = new ArrayList<>();
        servers.forEach(server ->
                given.add(List.of(server.check(), server.session().url().database())));
        for (Mark.Postgres database : mark.postgres()) {
            require(
                    given.remove(List.of(database.systemId(), database.database())),
                    "The mark includes " + database + ", but no URL leads to its restored copy. Name all databases.");
        }
    }

    private List<BinlogRecovery> checkOthers(Mark mark, List<Session> sessions, Deadline deadline) throws IOException {
        List<Session> servers =
                SessionGroup.byBinaryLog(sessions).stream().map(List::getFirst).toList();
        require(
                servers.size() == mark.binlogs().size(),
                "The number of MariaDB and MySQL servers is %d in the mark, and %d in the URLs. Name the mark's databases."
                        .formatted(mark.binlogs().size(), servers.size()));
        require(
                servers.size() == archives.size(),
                "Give one --binlog-archive for each MariaDB or MySQL server, which makes " + servers.size() + ".");
        List<Mark.Binlog> logs = logsInOrderOf(servers, mark);
        Iterator<Path> bases = baseBackups.iterator();
        List<BinlogRecovery> recoveries = new ArrayList<>();
        for (int i = 0; i < servers.size(); i++) {
            recoveries.add(
                    new BinlogRecovery(servers.get(i), logs.get(i).position(), archives.get(i), bases, deadline));
        }
        require(!bases.hasNext(), "Give --base-backup only once for each MariaDB server.");
        return recoveries;
    }

    /** Matches the logs by address. If the servers have moved, they must be given in the mark's order. */
    private static List<Mark.Binlog> logsInOrderOf(List<Session> servers, Mark mark) {
        List<String> addresses =
                servers.stream().map(server -> server.url().address()).toList();
        if (!mark.binlogs().stream().allMatch(log -> addresses.contains(String.valueOf(log.address())))) {
            return mark.binlogs();
        }
        return mark.binlogs().stream()
                .sorted(Comparator.comparingInt(log -> addresses.indexOf(String.valueOf(log.address()))))
                .toList();
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new CommandException(ExitCode.USAGE, message + " Nothing was changed.");
        }
    }
}
