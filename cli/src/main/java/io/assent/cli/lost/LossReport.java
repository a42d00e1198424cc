package io.assent.cli.lost;

import io.assent.cli.output.Table;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code assent lost-commits}. Scripts depend on the names of its fields.
 *
 * @param checked the number of commits that were compared with the database
 * @param since the time after which every commit was still retained, or null if none has been discarded
 * @param next the cursor for the next page, or null
 * @param unchecked descriptions of the periods and the kinds of work about which the report says nothing
 * @param warnings the reasons why listed transactions lack details
 */
record LossReport(
        String participant,
        long checked,
        @Nullable Instant since,
        List<Transaction> transactions,
        List<Compensation> compensations,
        @Nullable String next,
        List<String> unchecked,
        List<String> warnings) {

    /** What has become of a committed transaction's branch. */
    enum State {
        LOST("The database lacks the branch. Apply its work again, unless it only read or you have already done so."),
        PREPARED(
                "The branch is prepared again. Do not repeat its work. Start its service or resolver, which commits it."),
        RESOLVED("An operator has resolved the branch, and may have applied its work. Compare the data first.");

        private final String advice;

        State(String advice) {
            this.advice = advice;
        }
    }

    /** Whether another participant's database has its branch of a listed transaction. */
    enum Copy {
        /** The branch is committed or still prepared. */
        KEPT,
        LOST,
        /** The database was not given, or its records do not cover the transaction. */
        UNKNOWN
    }

    /**
     * A committed transaction whose branch the database lacks.
     *
     * @param idPattern a regular expression that matches the ID of no other transaction
     * @param others what the database of each other participant that voted YES has of the transaction
     * @param keptBy those of them that have reported no heuristic outcome, and whose copy is not known to be lost
     */
    record Transaction(
            @Nullable String id,
            String idPattern,
            State state,
            @Nullable String createdAt,
            @Nullable String decidedAt,
            @Nullable String beganAfter,
            @Nullable String beganBefore,
            @Nullable String name,
            @Nullable Map<String, String> labels,
            Map<String, Copy> others,
            List<String> keptBy) {

        private boolean isLostEverywhere() {
            return state == State.LOST && Set.copyOf(others.values()).equals(Set.of(Copy.LOST));
        }

        private String time() {
            String exact = decidedAt == null ? createdAt : decidedAt;
            return exact != null
                    ? exact
                    : Objects.toString(beganAfter, "?") + ".." + Objects.toString(beganBefore, "now");
        }
    }

    /** A step that is in effect again although it was compensated. The name, the key and the time are its saga's. */
    record Compensation(String saga, String name, @Nullable String key, String createdAt, String step, String rowId) {}

    boolean hasLosses() {
        return !transactions.isEmpty() || !compensations.isEmpty();
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (!transactions.isEmpty()) {
            addTransactions(lines);
        }
        if (!compensations.isEmpty()) {
            addCompensations(lines);
        }
        lines.add("Commits of \"%s\" checked: %d. Missing: %s%d. Lost compensations: %d."
                .formatted(
                        participant,
                        checked,
                        next == null ? "" : "more than ",
                        transactions.size(),
                        compensations.size()));
        lines.add("Not checked:");
        unchecked.forEach(text -> lines.add("  " + text));
        return lines;
    }

    private void addTransactions(List<String> lines) {
        Table table = new Table("ID", "STATE", "TIME", "OTHERS", "NAME", "LABELS");
        for (Transaction each : transactions) {
            table.row(
                    Objects.requireNonNullElse(each.id(), each.idPattern()),
                    each.state(),
                    each.time(),
                    each.others().entrySet(),
                    each.name(),
                    each.labels() == null ? "?" : each.labels().entrySet());
        }
        lines.addAll(table.lines());
        lines.add("");
        transactions.stream()
                .map(Transaction::state)
                .distinct()
                .sorted()
                .forEach(state -> lines.add(state + ": " + state.advice));
        if (transactions.stream().anyMatch(Transaction::isLostEverywhere)) {
            lines.add(
                    "A transaction that all others have lost too is lost everywhere, and the databases agree about it.");
        }
        if (transactions.stream().anyMatch(each -> each.others().containsValue(Copy.UNKNOWN))) {
            lines.add("UNKNOWN: That participant may have lost the transaction too. To check, also name its database.");
        }
        lines.add("");
    }

    private void addCompensations(List<String> lines) {
        Table table = new Table("SAGA", "STARTED", "NAME", "KEY", "STEP", "ROW ID");
        compensations.forEach(
                each -> table.row(each.saga(), each.createdAt(), each.name(), each.key(), each.step(), each.rowId()));
        lines.addAll(table.lines());
        lines.addAll(List.of("", "These steps have lost their compensation. Undo each one, and delete its row.", ""));
    }
}
