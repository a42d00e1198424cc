package io.assent.protocol;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Reads the tables of a page in {@code docs/reference}. The title of a table's first column says what it lists. */
public final class ReferencePage {

    private final List<Row> rows = new ArrayList<>();

    /** A table row without its code formatting. {@code table} is the title of the first column. */
    private record Row(String table, List<String> cells) {}

    ReferencePage(List<String> lines) {
        String table = "";
        for (String line : lines) {
            if (!line.startsWith("|")) {
                table = "";
            } else if (table.isEmpty()) {
                table = cells(line).getFirst();
            } else if (!line.startsWith("| ---")) {
                rows.add(new Row(table, cells(line)));
            }
        }
    }

    /** Reads the page with the given file name. */
    public static ReferencePage read(String fileName) {
        try {
            return new ReferencePage(Files.readAllLines(Repository.path("docs/reference", fileName)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> cells(String line) {
        return Arrays.stream(line.replace("`", "").split("\\|", -1))
                .skip(1)
                .map(String::strip)
                .toList();
    }

    /** Returns the statuses, headers, abort reasons and replies that the page documents. */
    public List<DocumentedResponse> responses() {
        return rows.stream().flatMap(row -> responseOf(row).stream()).toList();
    }

    private static Optional<DocumentedResponse> responseOf(Row row) {
        String first = row.cells().getFirst();
        return switch (row.table()) {
            case "Status" -> Optional.of(new DocumentedResponse(first));
            case "Header", "Reason", "Reply" -> {
                String named =
                        first.equals("No reply") ? "no reply" : row.table().toLowerCase(Locale.ROOT) + " " + first;
                yield Optional.of(new DocumentedResponse(named));
            }
            default -> Optional.empty();
        };
    }

    /** Returns the documented names of one kind: {@code header}, {@code reason} or {@code reply}. */
    public List<String> names(String kind) {
        return responses().stream()
                .flatMap(response -> response.nameOf(kind).stream())
                .toList();
    }

    /** Returns the cells of each row of the tables whose first column has the given title. */
    public List<List<String>> table(String firstColumn) {
        return rows.stream()
                .filter(row -> row.table().equals(firstColumn))
                .map(Row::cells)
                .toList();
    }
}
