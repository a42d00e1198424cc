package io.assent.cli.prepared;

import io.assent.cli.client.ApiClient;
import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.jdbc.Session;
import io.assent.cli.jdbc.SessionGroup;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.prepared.ParticipantDatabase.State;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The database of a service that is being retired. It completes the prepared branches, and tells how each has ended. */
public final class RetiredDatabase {

    private final ParticipantDatabase database;
    private final Map<String, BranchReport.Row> prepared = new HashMap<>();
    private final Map<String, String> remaining = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();

    private RetiredDatabase(ParticipantDatabase database) {
        this.database = database;
    }

    /** Returns the one of the databases that belongs to the participant, or ends the command. */
    public static RetiredDatabase open(
            String participant, List<DatabaseUrl> urls, SessionGroup sessions, @Nullable String schema) {
        List<ParticipantDatabase> all = ParticipantDatabase.openAll(urls, sessions, schema);
        List<ParticipantDatabase> own = all.stream()
                .filter(each -> each.participant().equals(participant))
                .toList();
        if (own.size() != 1) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "Name exactly one database of \"" + participant + "\". The given ones belong to "
                            + all.stream().map(ParticipantDatabase::participant).toList() + ".");
        }
        return new RetiredDatabase(own.getFirst());
    }

    /** Completes the prepared branches whose outcome is final, or only finds them, and returns their number. */
    public int completeBranches(ApiClient client, Printer printer, boolean dryRun) {
        OperatorRecovery recovery = new OperatorRecovery(List.of(database), new OutcomeLookup(client), false);
        if (!dryRun) {
            recovery.selectFinal();
            recovery.completeSelected(printer);
        }
        BranchReport report = recovery.report();
        warnings.addAll(report.warnings());
        for (BranchReport.Row row : report.branches()) {
            prepared.put(row.transaction(), row);
            if (!(dryRun ? row.outcome().isFinal() : row.hasEnded())) {
                String error = row.error();
                remaining.put(
                        row.transaction(),
                        error != null
                                ? error
                                : "The branch is prepared and " + row.outcome()
                                        + ". See \"assent prepared-branches\".");
            }
        }
        return prepared.size() - remaining.size();
    }

    /** Returns the reasons why the database may still have locks of which {@link #remaining} says nothing. */
    public List<String> warnings() {
        return warnings;
    }

    /** Returns the reason why each branch stays prepared, by transaction. */
    public Map<String, String> remaining() {
        return remaining;
    }

    /** Returns how a branch that is no longer prepared has ended, or empty if the database has no record of it. */
    public Optional<Outcome> outcomeOf(String transaction) {
        BranchReport.Row row = prepared.get(transaction);
        if (row != null) {
            return Optional.of(row.outcome() == Verdict.COMMITTED ? Outcome.COMMITTED : Outcome.ABORTED);
        }
        try {
            return database.row(TransactionId.parse(transaction))
                    .map(state -> state == State.COMMITTED ? Outcome.COMMITTED : Outcome.ABORTED);
        } catch (SQLException e) {
            throw Session.unreadable(database.session().url(), e);
        }
    }
}
