package io.assent.benchmarks.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A Markdown table. */
public final class Table {

    private static final int HEADER_LINES = 2;

    private final int columns;
    private final List<String> lines = new ArrayList<>();

    /** Creates an empty table with the given column headers. */
    public Table(String... header) {
        columns = header.length;
        lines.add(line(List.of(header)));
        lines.add(line(List.of(header).stream().map(name -> "---").toList()));
    }

    /** Adds a row. Numbers are formatted for display. */
    public void row(Object... cells) {
        if (cells.length != columns) {
            throw new IllegalArgumentException("Expected " + columns + " cells, but got " + cells.length);
        }
        lines.add(line(Arrays.stream(cells).map(Table::text).toList()));
    }

    boolean isEmpty() {
        return lines.size() == HEADER_LINES;
    }

    private static String line(List<String> cells) {
        return cells.stream().collect(Collectors.joining(" | ", "| ", " |"));
    }

    private static String text(Object cell) {
        return cell instanceof Double number ? number(number) : String.valueOf(cell);
    }

    /** Formats a number with about three significant digits. */
    public static String number(double value) {
        if (Double.isNaN(value)) {
            return "?";
        }
        double size = Math.abs(value);
        String format = size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : "%.2f";
        return String.format(Locale.ROOT, format, value);
    }

    /** Returns the table as Markdown. */
    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
