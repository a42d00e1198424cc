package io.assent.cli.lost;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.ServerProbe;
import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.jdbc.TableSchemaOption;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.wire.IdSyntax;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code assent lost-commits}. */
@Command(
        name = "lost-commits",
        description =
                "List the commits and compensations that a participant's database has lost in a failover or a restore.",
        footer = "The command only reads, and the service may be running or stopped. It can check a transaction"
                + " until assent.log.retention has passed, and exits with 9 if it lists anything. Given the databases of"
                + " other participants too, it shows whether they have kept each listed transaction.")
public final class LostCommitsCommand implements Callable<Integer> {

    private static final int MAX_LIMIT = 5_000;
    private static final List<String> NEVER_CHECKED = List.of(
            "Saga steps, because a lost step leaves no trace.",
            "The effects of actions, files and caches, which may remain although their branch is lost.",
            "Local transactions, including REQUIRES_NEW work and after-commit callbacks.");

    @Option(names = "--participant", required = true, paramLabel = "ID", description = "The database's participant ID.")
    String participant = "";

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final TableSchemaOption tables = new TableSchemaOption();

    @Option(names = "--limit", paramLabel = "N", description = "The page size, from 1 to 5000. Default: 5000.")
    int limit = MAX_LIMIT;

    @Option(names = "--cursor", description = "The position at which the previous page ended.")
    @Nullable
    String cursor;

    private final GlobalOptions options;

    public LostCommitsCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        require(
                IdSyntax.isValid(participant),
                "--participant must be 1 to 64 letters, digits, dots, dashes or underscores.");
        require(limit >= 1 && limit <= MAX_LIMIT, "--limit must be between 1 and " + MAX_LIMIT + ".");
        TransactionId.Birth start =
                cursor == null ? null : CommitsView.birthOf(cursor).orElse(null);
        require(cursor == null || start != null, "--cursor must be the value that the previous page has printed.");
        List<DatabaseUrl> urls = databases.urls();
        try (SessionGroup sessions = databases.sessions(options.requestTimeout())) {
            Map<String, ParticipantTables> all = new HashMap<>();
            for (DatabaseUrl url : urls) {
                open(
                                ServerProbe.check(urls.size() == 1 ? participant : url.database(), url),
                                sessions,
                                urls.size() == 1)
                        .ifPresent(each -> require(
                                all.put(each.participant(), each) == null,
                                "Two databases belong to \"" + each.participant()
                                        + "\". Name only the one that it uses."));
            }
            ParticipantTables own = all.remove(participant);
            if (own == null) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "No given database has the tables of \"%s\". Correct --participant, --database or --table-schema."
                                .formatted(participant));
            }
            try {
                return print(check(own, new OtherParticipants(all), start));
            } catch (SQLException e) {
                throw Session.unreadable(own.session().url(), e);
            }
        }
    }

    /** Returns the tables in a database. The only database must be the participant's, and one of several may be nobody's. */
    private Optional<ParticipantTables> open(DatabaseUrl url, SessionGroup sessions, boolean only) {
        try {
            Session session = sessions.open(url, tables.schema());
            require(
                    !session.isReplica(),
                    "The server of " + url + " is a standby or is read-only, so it may lack commits that are not lost."
                            + " Connect to the primary, or promote this server first.");
            if (only) {
                requireOwnTables(session);
                return Optional.of(new ParticipantTables(session, participant));
            }
            List<String> owner = session.exists("assent_meta") ? session.meta("participant") : List.of();
            return owner.stream().findFirst().map(id -> new ParticipantTables(session, id));
        } catch (SQLException e) {
            throw Session.unreadable(url, e);
        }
    }

    /** Any other database would seem to have lost commits. A client that has only sagas stores no participant ID. */
    private void requireOwnTables(Session session) throws SQLException {
        if (session.exists("assent_meta")) {
            List<String> owner = session.meta("participant");
            require(
                    owner.contains(participant),
                    "The tables belong to %s, not to \"%s\". Correct --participant, --database or --table-schema."
                            .formatted(owner.isEmpty() ? "no participant" : '"' + owner.getFirst() + '"', participant));
        } else {
            require(
                    session.exists("assent_saga_step"),
                    "The database has no assent_ tables in this schema. Correct --database or"
                            + " --table-schema. If the backup predates the tables, start the service or resolver first.");
        }
    }

    private LossReport check(ParticipantTables own, OtherParticipants others, TransactionId.@Nullable Birth start)
            throws SQLException {
        CommitCheck.Result commits = new CommitCheck(options.client(), own, limit).run(start);
        CompensationCheck.Result compensations = start == null
                ? new CompensationCheck(options.client(), own, limit).run()
                : new CompensationCheck.Result(List.of(), List.of("Compensations, which the first page lists."));
        HistorySearch history = new HistorySearch(options.client(), participant);
        List<LossReport.Transaction> transactions = history.describe(commits.missing(), others);
        List<String> warnings = new ArrayList<>();
        if (transactions.stream().anyMatch(each -> each.id() == null)) {
            warnings.add(
                    "No history has the transactions that are shown with a pattern. Find their IDs in assent_branch"
                            + " of another participant, and check in the audit log that no operator has resolved them.");
            warnings.addAll(history.failures());
        }
        List<String> unchecked = Stream.of(commits.unchecked(), compensations.unchecked(), NEVER_CHECKED)
                .flatMap(List::stream)
                .toList();
        return new LossReport(
                participant,
                commits.checked(),
                commits.since(),
                transactions,
                compensations.lost(),
                commits.next(),
                unchecked,
                warnings);
    }

    private int print(LossReport report) {
        Printer printer = options.printer();
        printer.result(report, report.lines());
        if (report.next() != null) {
            printer.progress("For the next page, add --cursor=" + report.next());
        }
        printer.warn(report.warnings());
        return (report.hasLosses() ? ExitCode.LOST : ExitCode.OK).code();
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new CommandException(ExitCode.USAGE, message);
        }
    }
}
