package io.assent.cli.prepared;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.jdbc.DatabaseOptions;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.jdbc.TableSchemaOption;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.transactions.TransactionIdConverter;
import io.assent.protocol.TransactionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code assent prepared-branches}. */
@Command(
        name = "prepared-branches",
        description = "List the branches that stay prepared in participants' databases, and complete them.",
        footer = "Without --complete, --commit and --roll-back, the command only reads. The services may be running or"
                + " stopped. It exits with 10 if a listed branch remains.")
public final class PreparedBranchesCommand implements Callable<Integer> {

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final TableSchemaOption tables = new TableSchemaOption();

    @Option(names = "--complete", description = "Commit or roll back every branch whose outcome is final.")
    boolean complete;

    @Option(
            names = "--commit",
            paramLabel = "ID",
            converter = TransactionIdConverter.class,
            description = "Commit the branches of an expired transaction. The option can be repeated.")
    List<String> commits = new ArrayList<>();

    @Option(
            names = {"--roll-back", "--rollback"},
            paramLabel = "ID",
            converter = TransactionIdConverter.class,
            description = "Roll back the branches of an expired transaction. The option can be repeated.")
    List<String> rollbacks = new ArrayList<>();

    @Option(
            names = "--force",
            description = "Accept a --commit or --roll-back that the other databases do not support. It never overrides"
                    + " an outcome.")
    boolean force;

    @Option(
            names = "--cluster-lost",
            description =
                    "Treat another cluster's transactions as expired. Unsafe unless that cluster is permanently gone.")
    boolean clusterLost;

    private final GlobalOptions options;

    public PreparedBranchesCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        require(Collections.disjoint(commits, rollbacks), "--commit and --roll-back name the same transaction.");
        require(!force || !commits.isEmpty() || !rollbacks.isEmpty(), "--force needs --commit or --roll-back.");
        List<DatabaseUrl> urls = databases.urls();
        try (SessionGroup sessions = databases.sessions(options.requestTimeout())) {
            List<ParticipantDatabase> participants = ParticipantDatabase.openAll(urls, sessions, tables.schema());
            Set<String> seen = new HashSet<>();
            for (ParticipantDatabase database : participants) {
                require(
                        seen.add(database.participant()),
                        "Two databases belong to \"" + database.participant() + "\". Name only the one that it uses.");
            }
            return run(participants);
        }
    }

    private int run(List<ParticipantDatabase> participants) {
        OperatorRecovery recovery =
                new OperatorRecovery(participants, new OutcomeLookup(options.client()), clusterLost);
        commits.forEach(id -> recovery.select(TransactionId.parse(id), /* commit= */ true, force));
        rollbacks.forEach(id -> recovery.select(TransactionId.parse(id), /* commit= */ false, force));
        if (complete) {
            recovery.selectFinal();
        }
        Printer printer = options.printer();
        recovery.completeSelected(printer);
        BranchReport report = recovery.report();
        printer.result(report, report.lines());
        int code = printer.warn(report.warnings());
        return report.branches().stream().allMatch(BranchReport.Row::hasEnded) ? code : ExitCode.PREPARED.code();
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new CommandException(ExitCode.USAGE, message);
        }
    }
}
