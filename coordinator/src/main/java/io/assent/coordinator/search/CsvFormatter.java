package io.assent.coordinator.search;

import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.TransactionsView;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Formats search results as CSV (RFC 4180).
 *
 * <p>Names, labels and messages come from clients. An apostrophe is inserted wherever a spreadsheet could read such
 * text as a formula.
 */
final class CsvFormatter {

    private static final String LINE_END = "\r\n";

    /**
     * Matches the positions that need an apostrophe. A spreadsheet that splits at semicolons or tabs ignores the quotes
     * around a value, so a cell can also start after one of these separators or a line break. It may then strip leading
     * spaces and quotes. Some locales also accept the full-width forms of the formula signs.
     */
    private static final Pattern FORMULA_START = Pattern.compile(
            "^(?=[\\t\\r\\n])|(?:^|(?<=[;\\t\\r\\n]))(?=[\\p{Zs}\"]*[-=+@\\uFF0D\\uFF1D\\uFF0B\\uFF20])");

    private static final List<String> COLUMNS = List.of(
            "id",
            "name",
            "state",
            "outcome",
            "reason",
            "initiator",
            "labels",
            "protocol",
            "createdAt",
            "decidedAt",
            "completedAt",
            "branches",
            "attention",
            "note");

    private CsvFormatter() {}

    /** Returns one row per transaction, followed by a row without an ID for each reason the result is incomplete. */
    static String of(TransactionsView found) {
        Stream<String> missing = found.missing().stream()
                .map(node -> note("This table may be incomplete. " + node.node() + ": " + node.reason()));
        Stream<String> next = Stream.ofNullable(found.next())
                .map(cursor -> note("More results are available. Search again with cursor=" + cursor));
        return Stream.of(
                        Stream.of(String.join(",", COLUMNS) + LINE_END),
                        found.transactions().stream().map(CsvFormatter::line),
                        missing,
                        next)
                .flatMap(lines -> lines)
                .collect(Collectors.joining());
    }

    private static String note(String text) {
        return ",".repeat(COLUMNS.size() - 1) + cell(text) + LINE_END;
    }

    private static String line(FoundTransactionView found) {
        ReasonView reason = found.reason();
        Map<String, String> labels = found.labels();
        return line(
                found.id(),
                found.name(),
                found.state(),
                found.outcome(),
                reason == null ? null : joinNonNull(reason.code(), reason.branch(), reason.message()),
                found.initiator(),
                labels == null
                        ? null
                        : labels.entrySet().stream()
                                .map(label -> label.getKey() + ":" + label.getValue())
                                .collect(Collectors.joining(" ")),
                found.protocol(),
                found.createdAt(),
                found.decidedAt(),
                found.completedAt(),
                found.branches().stream().map(BranchView::participant).collect(Collectors.joining(" ")),
                found.attention() == null ? null : found.attention().message(),
                null);
    }

    private static String joinNonNull(@Nullable String... some) {
        StringJoiner joined = new StringJoiner(" ");
        for (String value : some) {
            if (value != null) {
                joined.add(value);
            }
        }
        return joined.toString();
    }

    private static String line(@Nullable String... cells) {
        StringJoiner line = new StringJoiner(",", "", LINE_END);
        for (String cell : cells) {
            line.add(cell(cell));
        }
        return line.toString();
    }

    private static String cell(@Nullable String value) {
        if (value == null || value.isEmpty()) {
            return "";
        }
        String text = FORMULA_START.matcher(value).replaceAll("'");
        return text.chars().anyMatch(c -> c == '"' || c == ',' || c == '\r' || c == '\n')
                ? '"' + text.replace("\"", "\"\"") + '"'
                : text;
    }
}
