package io.assent.cli.retire;

import io.assent.cli.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/**
 * The result of {@code assent retire-service}. Scripts depend on the names of its fields.
 *
 * @param completed the number of prepared branches that were completed in the database
 * @param left the reason why each remaining transaction needs an operator
 */
record RetirementReport(
        String participant,
        boolean dryRun,
        int completed,
        long resolvedAsCommitted,
        long resolvedAsAborted,
        int awaitingConfirmation,
        SortedMap<String, String> left) {

    private static final int MAX_LISTED = 20;

    List<String> lines() {
        Table table = new Table("Participant", participant)
                .row("Prepared branches completed", completed)
                .row("Resolved as COMMITTED", resolvedAsCommitted)
                .row("Resolved as ABORTED", resolvedAsAborted);
        if (awaitingConfirmation > 0) {
            table.row("Awaiting a second operator", awaitingConfirmation);
        }
        List<String> lines =
                new ArrayList<>(table.row("Left to you", left.size()).lines());
        if (dryRun) {
            lines.addFirst("This is a dry run, and nothing was changed. The result would be:");
        }
        if (!left.isEmpty()) {
            lines.add("");
            left.entrySet().stream()
                    .limit(MAX_LISTED)
                    .forEach(each -> lines.add(each.getKey() + ": " + each.getValue()));
        }
        if (left.size() > MAX_LISTED) {
            lines.add("The output in JSON lists all of them.");
        }
        return lines;
    }
}
