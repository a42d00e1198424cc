package io.assent.cli.retire;

import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.jdbc.TableSchemaOption;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.OperatorOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.prepared.RetiredDatabase;
import io.assent.cli.transactions.ResolutionClient;
import io.assent.protocol.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent retire-service}. */
@Command(
        name = "retire-service",
        description = "Complete and resolve the branches of a service that will never return.",
        footer =
                "The command is safe to repeat. It exits with 3 if a transaction needs a decision of yours or after a warning, and"
                        + " with 7 if the resolutions await a second operator, who runs the same command.")
public final class RetireCommand implements Callable<Integer> {

    @Parameters(paramLabel = "PARTICIPANT", description = "The service's participant ID.")
    String participant = "";

    @Option(names = "--reason", required = true, description = "An explanation for the audit log.")
    String reason = "";

    @Option(names = "--dry-run", description = "Print the summary, and change nothing.")
    boolean dryRun;

    @Option(
            names = "--without-database",
            paramLabel = "OUTCOME",
            description = "Read no database, and record this state for the branches of committed transactions: ABORTED"
                    + " if the data is lost, or COMMITTED if you have applied it yourself.")
    @Nullable
    Outcome assumed;

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final TableSchemaOption tables = new TableSchemaOption();

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    private final GlobalOptions options;

    /** The state to record for each branch, by transaction. */
    private final Map<String, Outcome> planned = new LinkedHashMap<>();

    /** Why the command leaves a transaction alone, by transaction. */
    private final SortedMap<String, String> left = new TreeMap<>();

    private final List<String> warnings = new ArrayList<>();

    public RetireCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        if (reason.isBlank()) {
            throw new CommandException(ExitCode.USAGE, "--reason is blank. Give an explanation for the audit log.");
        }
        participant = participant.strip();
        Printer printer = options.printer();
        StuckBranches stuck = StuckBranches.find(options.client(), participant);
        left.putAll(stuck.others());
        warnings.addAll(stuck.warnings());
        int completed = plan(stuck);
        BulkResolution resolution =
                new BulkResolution(new ResolutionClient(options.client(), operator, participant, reason), printer);
        if (!dryRun) {
            resolution.send(planned);
            left.putAll(resolution.refused());
        }
        RetirementReport report = new RetirementReport(
                participant,
                dryRun,
                completed,
                count(dryRun ? planned : resolution.resolved(), Outcome.COMMITTED),
                count(dryRun ? planned : resolution.resolved(), Outcome.ABORTED),
                resolution.awaitingConfirmation(),
                left);
        printer.result(report, report.lines());
        int code = printer.warn(warnings);
        if (report.awaitingConfirmation() > 0) {
            return ExitCode.PENDING.code();
        }
        return left.isEmpty() ? code : ExitCode.DEGRADED.code();
    }

    /** Decides what to record for each branch, and returns the number of prepared branches that this has completed. */
    private int plan(StuckBranches stuck) {
        Outcome state = assumed;
        if (state != null) {
            stuck.outcomes().forEach((id, outcome) -> planned.put(id, outcome == Outcome.ABORTED ? outcome : state));
            return 0;
        }
        try (SessionGroup sessions = databases.sessions(options.requestTimeout())) {
            RetiredDatabase database = RetiredDatabase.open(participant, databases.urls(), sessions, tables.schema());
            int completed = database.completeBranches(options.client(), options.printer(), dryRun);
            left.putAll(database.remaining());
            warnings.addAll(database.warnings());
            stuck.outcomes().forEach((id, outcome) -> {
                if (!left.containsKey(id)) {
                    plan(id, outcome, database.outcomeOf(id));
                }
            });
            return completed;
        }
    }

    /** A branch that has left no record has changed nothing. */
    private void plan(String id, Outcome outcome, Optional<Outcome> inDatabase) {
        if (inDatabase.orElse(Outcome.ABORTED) == outcome) {
            planned.put(id, outcome);
        } else {
            left.put(
                    id,
                    "The transaction is " + outcome + ", but the database "
                            + (outcome == Outcome.COMMITTED ? "lacks" : "has")
                            + " its commit. Correct the data, and resolve the branch.");
        }
    }

    private static long count(Map<String, Outcome> outcomes, Outcome wanted) {
        return outcomes.values().stream().filter(wanted::equals).count();
    }
}
