package io.assent.participant.internal.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** JDBC helpers that run statements with string parameters. The caller controls the connection's transaction. */
public final class Sql {

    private Sql() {}

    /** A statement and the values of its parameters. */
    public record Bound(String text, List<String> values) {

        public String[] valueArray() {
            return values.toArray(String[]::new);
        }
    }

    /** Returns the first column of at most the given number of {@code rows}, or of all rows if that number is 0. */
    public static List<String> column(Connection connection, int rows, String query, String... values)
            throws SQLException {
        return rows(connection, rows, row -> row.getString(1), query, values);
    }

    /** Converts the current row of a result set. */
    @FunctionalInterface
    public interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    /** Returns at most {@code limit} rows, or all rows if {@code limit} is 0. */
    public static <T> List<T> rows(
            Connection connection, int limit, RowReader<T> reader, String query, String... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.setMaxRows(limit);
            try (ResultSet found = bind(statement, values).executeQuery()) {
                List<T> rows = new ArrayList<>();
                while (found.next()) {
                    rows.add(reader.read(found));
                }
                return rows;
            }
        }
    }

    /** Returns the first column of the first row, or empty if there is no row. */
    public static Optional<String> text(Connection connection, String query, String... values) throws SQLException {
        return column(connection, 0, query, values).stream().findFirst();
    }

    /** Returns the first column of the first row as a number, or 0 if there is no row. */
    public static long number(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next() ? rows.getLong(1) : 0;
        }
    }

    public static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Executes a statement with parameters, and returns its update count. */
    public static int execute(Connection connection, String sql, String... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, values).execute();
            return statement.getUpdateCount();
        }
    }

    /**
     * Executes several statements that are separated by semicolons.
     *
     * @return for each result set, the first column of its first row, or empty if it has no row
     */
    public static List<Optional<String>> firstValues(Connection connection, String statements, String... values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(statements)) {
            List<Optional<String>> found = new ArrayList<>();
            for (boolean isQuery = bind(statement, values).execute();
                    isQuery || statement.getUpdateCount() != -1;
                    isQuery = statement.getMoreResults()) {
                if (isQuery) {
                    ResultSet rows = statement.getResultSet();
                    found.add(rows.next() ? Optional.ofNullable(rows.getString(1)) : Optional.empty());
                }
            }
            return found;
        }
    }

    /**
     * Returns a message about a failure that is safe to send to another service. The message takes only the SQL state
     * from the exception, because a driver's own text can contain the user, the host, or a URL with a password.
     */
    public static String summarize(String problem, Throwable failure) {
        Throwable source = failure instanceof SQLException ? failure : failure.getCause();
        String state = source instanceof SQLException sql ? sql.getSQLState() : null;
        String meaning = state != null && state.startsWith("28") ? ", because the login was rejected" : "";
        return problem + meaning + (state == null ? "" : " (SQL state " + state + ")")
                + ". The participant's log has the details";
    }

    /** Returns the name as a quoted identifier. */
    public static String quote(Connection connection, String name) throws SQLException {
        String quote = connection.getMetaData().getIdentifierQuoteString().strip();
        return quote + name.replace(quote, quote + quote) + quote;
    }

    private static PreparedStatement bind(PreparedStatement statement, String... values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setString(i + 1, values[i]);
        }
        return statement;
    }
}
