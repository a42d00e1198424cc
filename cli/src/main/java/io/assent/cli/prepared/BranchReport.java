package io.assent.cli.prepared;

import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.cli.prepared.ParticipantDatabase.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The result of {@code assent prepared-branches}. Scripts depend on the names of its fields. */
record BranchReport(List<String> participants, List<Row> branches, List<String> warnings) {

    /** The state in which the command has left a branch. */
    enum Result {
        PREPARED,
        COMMITTED,
        ROLLED_BACK,
        FAILED
    }

    /**
     * A branch that was prepared when the command began.
     *
     * @param age the time since the prepare on PostgreSQL, and otherwise since the transaction began; null if unknown
     * @param databases the state of each given participant's branch before any change, if no coordinator knows the
     *     outcome
     * @param error the cause and the remedy if the result is FAILED
     */
    record Row(
            String transaction,
            String participant,
            @Nullable Duration age,
            Verdict outcome,
            Result state,
            @Nullable String name,
            @Nullable Map<String, String> labels,
            @Nullable Map<String, State> databases,
            @Nullable String error) {

        boolean hasEnded() {
            return state == Result.COMMITTED || state == Result.ROLLED_BACK;
        }
    }

    List<String> lines() {
        if (branches.isEmpty()) {
            return List.of("No branch of " + String.join(", ", participants) + " stays prepared.");
        }
        Table table = new Table("TRANSACTION", "PARTICIPANT", "AGE", "OUTCOME", "STATE", "NAME", "LABELS");
        for (Row row : branches) {
            table.row(
                    row.transaction(),
                    row.participant(),
                    row.age() == null ? null : Text.duration(row.age()),
                    row.outcome(),
                    row.state(),
                    row.name(),
                    row.labels() == null ? null : row.labels().entrySet());
        }
        List<String> lines = new ArrayList<>(table.lines());
        for (List<String> paragraph : List.of(evidence(), advice())) {
            if (!paragraph.isEmpty()) {
                lines.add("");
                lines.addAll(paragraph);
            }
        }
        return List.copyOf(lines);
    }

    private List<String> evidence() {
        List<String> lines = new ArrayList<>();
        for (Row row : branches) {
            if (row.databases() != null && !row.hasEnded()) {
                lines.add(row.databases().entrySet().stream()
                        .map(entry -> entry.getKey() + " " + entry.getValue())
                        .collect(Collectors.joining(", ", row.transaction() + " in the databases: ", "")));
            }
        }
        return lines.stream().distinct().toList();
    }

    private List<String> advice() {
        List<String> lines = new ArrayList<>();
        branches.stream()
                .filter(row -> row.error() != null)
                .forEach(row -> lines.add(row.transaction() + " of " + row.participant() + ": " + row.error()));
        branches.stream()
                .filter(row -> row.state() == Result.PREPARED)
                .map(Row::outcome)
                .distinct()
                .sorted()
                .forEach(outcome -> lines.add(outcome + ": " + outcome.advice()));
        if (branches.stream().anyMatch(row -> row.hasEnded() && row.databases() == null)) {
            lines.add("The completed branches hold no locks. The coordinators may report their transactions until the"
                    + " service confirms them. If it will never return, use \"assent transactions resolve\".");
        }
        return lines;
    }
}
