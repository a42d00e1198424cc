package io.assent.cli.output;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A table with aligned columns. An absent or empty value is shown as a dash. */
public final class Table {

    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        rows.add(List.of(headings));
    }

    /** Adds a row, which must have one cell for each heading. */
    public Table row(@Nullable Object... cells) {
        List<String> row = new ArrayList<>();
        for (Object cell : cells) {
            String text = cell instanceof Collection<?> values
                    ? values.stream().map(String::valueOf).collect(Collectors.joining(","))
                    : Objects.toString(cell, "");
            row.add(text.isEmpty() ? "-" : Text.escape(text));
        }
        rows.add(row);
        return this;
    }

    public List<String> lines() {
        String format = IntStream.range(0, rows.getFirst().size())
                .mapToObj(column -> "%-" + widthOf(column) + "s")
                .collect(Collectors.joining("  "));
        return rows.stream()
                .map(row -> format.formatted(row.toArray()).stripTrailing())
                .toList();
    }

    private int widthOf(int column) {
        return rows.stream().mapToInt(row -> row.get(column).length()).max().orElseThrow();
    }
}
