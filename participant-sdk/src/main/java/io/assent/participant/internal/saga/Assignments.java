package io.assent.participant.internal.saga;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The columns that an INSERT or an UPDATE of the {@link SagaKeyTable} sets, with the values of their placeholders. */
final class Assignments {

    private final Map<String, String> expressions = new LinkedHashMap<>();
    private final List<String> values = new ArrayList<>();

    Assignments text(String column, String value) {
        values.add(value);
        return sql(column, "?");
    }

    Assignments number(String column, long value) {
        values.add(Long.toString(value));
        return sql(column, SagaKeyTable.NUMBER);
    }

    /** Sets a column to an expression without placeholders. */
    Assignments sql(String column, String expression) {
        expressions.put(column, expression);
        return this;
    }

    String asInsert(String table) {
        return "INSERT INTO " + table + " (" + String.join(", ", expressions.keySet()) + ") VALUES ("
                + String.join(", ", expressions.values()) + ")";
    }

    /** Returns the statement without its WHERE clause. */
    String asUpdate(String table) {
        return expressions.entrySet().stream()
                .map(column -> column.getKey() + " = " + column.getValue())
                .collect(Collectors.joining(", ", "UPDATE " + table + " SET ", ""));
    }

    /** Returns the values of the placeholders, followed by those of a WHERE clause. */
    String[] values(String... conditions) {
        return Stream.concat(values.stream(), Stream.of(conditions)).toArray(String[]::new);
    }
}
