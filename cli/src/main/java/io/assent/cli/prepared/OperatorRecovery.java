package io.assent.cli.prepared;

import io.assent.cli.client.Deadline;
import io.assent.cli.jdbc.Session;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.prepared.BranchReport.Result;
import io.assent.cli.prepared.BranchScan.Branch;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.TransactionView;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines the outcomes of the branches that stay prepared, and completes the selected ones.
 *
 * <p>A branch is selected only with an outcome that its participant's recovery would accept, or by an operator's decision
 * about a transaction whose outcome is lost or about a resolved branch. Such an outcome never changes, so it does not matter whether the service is
 * running. The selection is checked before the first change.
 */
final class OperatorRecovery {

    /** How long a pre-committed participant waits, so that the other members learn the decision first (rule V). */
    private static final Duration PRE_COMMIT_TIMEOUT = Duration.ofSeconds(10);

    private final List<ParticipantDatabase> databases;
    private final OutcomeLookup coordinators;
    private final BranchScan scan;
    private final Map<Branch, Verdict> verdicts;
    private final Map<TransactionId, Evidence> evidence = new HashMap<>();

    /** Whether each selected branch commits. */
    private final Map<Branch, Boolean> selected = new LinkedHashMap<>();

    private final Map<Branch, String> errors = new HashMap<>();

    /**
     * Reads the branches and their outcomes.
     *
     * @param clusterLost whether the operator declares that no other cluster can report an outcome
     */
    OperatorRecovery(List<ParticipantDatabase> databases, OutcomeLookup coordinators, boolean clusterLost) {
        this.databases = databases;
        this.coordinators = coordinators;
        this.scan = BranchScan.of(databases);
        this.verdicts = coordinators.verdicts(scan.branches());
        for (Branch branch : scan.branches()) {
            Verdict verdict = verdictOf(branch);
            if (verdict == Verdict.EXPIRED || (verdict == Verdict.FOREIGN && clusterLost)) {
                Evidence facts = evidence.computeIfAbsent(branch.transaction(), id -> Evidence.read(id, databases));
                verdicts.put(
                        branch, facts.decided().contains(branch.participant()) ? Verdict.COMMITTED : Verdict.EXPIRED);
            }
        }
    }

    private Verdict verdictOf(Branch branch) {
        return verdicts.getOrDefault(branch, Verdict.PENDING);
    }

    /** Selects the branches whose outcome is final. */
    void selectFinal() {
        scan.branches().stream()
                .filter(branch -> verdictOf(branch).isFinal())
                .forEach(branch -> selected.put(branch, verdictOf(branch) == Verdict.COMMITTED));
    }

    /**
     * Selects the branches of a transaction for an operator's decision.
     *
     * @param force whether to accept a decision that the databases do not support; it never overrides an outcome
     */
    void select(TransactionId transaction, boolean commit, boolean force) {
        List<Branch> branches = scan.branches().stream()
                .filter(branch -> branch.transaction().equals(transaction))
                .toList();
        if (branches.isEmpty()) {
            throw refusal(transaction, "No given database has a prepared branch of it. Check the ID and --database.");
        }
        List<Branch> resolved = branches.stream()
                .filter(branch -> verdictOf(branch) == Verdict.RESOLVED)
                .toList();
        if (!resolved.isEmpty()) {
            // The other branches follow the transaction's outcome, whatever an operator has done about these.
            resolved.forEach(branch -> selected.put(branch, commit));
            return;
        }
        for (Branch branch : branches) {
            Verdict verdict = verdictOf(branch);
            Evidence facts = evidence.get(transaction);
            if (verdict == Verdict.EXPIRED && facts != null) {
                Optional<String> objection = facts.objectionTo(commit);
                if (objection.isPresent() && !force) {
                    throw refusal(
                            transaction,
                            objection.get() + " Name the databases of all services. If their data shows that the"
                                    + " decision is right, add --force.");
                }
            } else if (verdict != (commit ? Verdict.COMMITTED : Verdict.ABORTED)) {
                throw refusal(
                        transaction,
                        "The branch of " + branch.participant() + " is " + verdict + ". " + verdict.advice());
            }
            selected.put(branch, commit);
        }
    }

    private static CommandException refusal(TransactionId transaction, String reason) {
        return new CommandException(
                ExitCode.REJECTED,
                "The decision on " + transaction + " is refused, and nothing was changed. " + reason);
    }

    /** Completes the selected branches. The failure of one does not affect the others. */
    void completeSelected(Printer printer) {
        // An operator's decision is not persisted as F4, because the other members would take it for proof.
        List<Branch> threePhase = selected.keySet().stream()
                .filter(branch -> verdictOf(branch) == Verdict.COMMITTED)
                .filter(branch -> branch.transaction().protocol().preCommits())
                .toList();
        threePhase.forEach(branch -> attempt(branch, BranchCompleter::preCommit));
        Deadline preCommitted = Deadline.after(PRE_COMMIT_TIMEOUT);
        selected.forEach((branch, commit) -> {
            if (!threePhase.contains(branch)) {
                attempt(branch, completer -> completer.complete(commit));
            }
        });
        if (threePhase.stream().anyMatch(branch -> !evidence.containsKey(branch.transaction()))) {
            printer.progress("Waiting up to 10s for the other members of THREE_PHASE transactions to pre-commit.");
            preCommitted.pause(PRE_COMMIT_TIMEOUT);
        }
        threePhase.forEach(branch -> attempt(branch, completer -> completer.complete(true)));
    }

    private interface Step {
        void run(BranchCompleter completer) throws SQLException;
    }

    private void attempt(Branch branch, Step step) {
        try {
            if (!errors.containsKey(branch)) {
                step.run(new BranchCompleter(branch.database(), branch.transaction()));
            }
        } catch (SQLException e) {
            errors.put(branch, Session.describe(e));
        }
    }

    BranchReport report() {
        return new BranchReport(
                databases.stream().map(ParticipantDatabase::participant).toList(),
                scan.branches().stream().map(this::rowOf).toList(),
                Stream.concat(coordinators.warnings().stream(), scan.warnings().stream())
                        .toList());
    }

    private BranchReport.Row rowOf(Branch branch) {
        Evidence facts = evidence.get(branch.transaction());
        Optional<TransactionView> view = facts != null || verdictOf(branch) == Verdict.FOREIGN
                ? Optional.empty()
                : coordinators.describe(branch.transaction());
        Optional<Duration> age = Optional.ofNullable(branch.age())
                .or(() -> view.map(TransactionView::createdAt)
                        .map(begin -> Duration.between(Instant.parse(begin), Instant.now())));
        return new BranchReport.Row(
                branch.transaction().toString(),
                branch.participant(),
                age.map(time -> time.truncatedTo(ChronoUnit.SECONDS)).orElse(null),
                verdictOf(branch),
                resultOf(branch),
                view.map(TransactionView::name).orElse(null),
                view.map(TransactionView::labels).orElse(null),
                facts == null ? null : facts.states(),
                errors.get(branch));
    }

    private Result resultOf(Branch branch) {
        Boolean commit = selected.get(branch);
        if (commit == null) {
            return Result.PREPARED;
        }
        if (errors.containsKey(branch)) {
            return Result.FAILED;
        }
        return commit ? Result.COMMITTED : Result.ROLLED_BACK;
    }
}
