package io.assent.cli.jdbc;

import io.assent.cli.database.DatabaseUrl;
import io.assent.cli.database.Driver;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a service's database. Outside {@link #write}, each query is a transaction of its own, so it
 * sees everything that has committed before it, and locks no rows.
 */
public final class Session implements AutoCloseable {

    /** The SQL states of PostgreSQL and MySQL for a missing table. */
    private static final Set<String> NO_TABLE = Set.of("42P01", "42S02");

    private final DatabaseUrl url;
    private final Connection connection;
    private final String prefix;

    /** Converts the current row of a result. */
    public interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    /** Statements that run on this session. */
    public interface Work<T> {
        T run() throws SQLException;
    }

    Session(DatabaseUrl url, Connection connection, @Nullable String schema) throws SQLException {
        this.url = url;
        this.connection = connection;
        this.prefix = schema == null ? "" : quote(schema) + ".";
        connection.setAutoCommit(true);
        if (!isPostgres()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        }
    }

    /** Returns the error that ends a command whose database cannot be read. */
    public static CommandException unreadable(DatabaseUrl url, SQLException failure) {
        return new CommandException(
                ExitCode.FAILED,
                "The database %s cannot be read (%s). Check --database and --table-schema, and that the user may read the assent_ tables."
                        .formatted(url, describe(failure)));
    }

    /** Returns the first line of a failure's message. */
    public static String describe(SQLException failure) {
        return Text.cause(failure).lines().findFirst().orElse("");
    }

    public DatabaseUrl url() {
        return url;
    }

    public boolean isPostgres() {
        return url.driver() == Driver.POSTGRESQL;
    }

    /** Returns the server's own driver, which a JDBC URL need not name. */
    public Driver engine() throws SQLException {
        if (isPostgres()) {
            return Driver.POSTGRESQL;
        }
        return value("SELECT version()").contains("MariaDB") ? Driver.MARIADB : Driver.MYSQL;
    }

    /** Returns a name as an SQL identifier. */
    public String quote(String name) {
        String quote = isPostgres() ? "\"" : "`";
        return quote + name.replace(quote, quote + quote) + quote;
    }

    /** Returns the name of one of the participant's tables, with any schema. */
    public String table(String name) {
        return prefix + name;
    }

    public boolean isReplica() throws SQLException {
        String query = isPostgres() ? "SELECT pg_is_in_recovery()::int" : "SELECT @@global.read_only";
        return !Set.of("0", "OFF").containsAll(column(query));
    }

    /** Ends the command if the server may lack recent commits. */
    public void requirePrimary() throws SQLException {
        if (isReplica()) {
            throw new CommandException(
                    ExitCode.USAGE, "The server of " + url + " is a standby or is read-only. Connect to the primary.");
        }
    }

    public boolean exists(String table) throws SQLException {
        try {
            column("SELECT 1 FROM " + table(table) + " WHERE 1 = 0");
            return true;
        } catch (SQLException e) {
            if (NO_TABLE.contains(String.valueOf(e.getSQLState()))) {
                return false;
            }
            throw e;
        }
    }

    /** Returns the values in {@code assent_meta} whose keys match a LIKE pattern. */
    public List<String> meta(String keys) throws SQLException {
        return column("SELECT meta_value FROM " + table("assent_meta") + " WHERE meta_key LIKE ?", keys);
    }

    /** Returns the result of a query for one value, or an empty string if there is none. */
    public String value(String query, String... parameters) throws SQLException {
        List<String> values = rows(query, row -> Objects.toString(row.getString(1), ""), parameters);
        return values.isEmpty() ? "" : values.getFirst();
    }

    /** Returns the result of a query for one truth value. */
    public boolean holds(String query, String... parameters) throws SQLException {
        return rows(query, row -> row.getBoolean(1), parameters).contains(true);
    }

    /** Runs statements, and ends the command with the given remedy if they fail. */
    public <T> T orFail(String remedy, Work<T> statements) {
        try {
            return statements.run();
        } catch (SQLException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "A statement failed in the database %s (%s). %s".formatted(url, describe(e), remedy));
        }
    }

    public List<String> column(String query, String... parameters) throws SQLException {
        return rows(query, row -> row.getString(1), parameters);
    }

    public <T> List<T> rows(String query, RowReader<T> reader, String... parameters) throws SQLException {
        try (PreparedStatement statement = prepare(query, parameters);
                ResultSet result = statement.executeQuery()) {
            List<T> rows = new ArrayList<>();
            while (result.next()) {
                rows.add(reader.read(result));
            }
            return rows;
        }
    }

    /** Runs queries that also see the rows of InnoDB's open and prepared transactions. */
    public <T> T readUncommitted(Work<T> queries) throws SQLException {
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
        try {
            return queries.run();
        } finally {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        }
    }

    public int update(String sql, String... parameters) throws SQLException {
        try (PreparedStatement statement = prepare(sql, parameters)) {
            return statement.executeUpdate();
        }
    }

    /** Runs a statement that the server cannot prepare. */
    public void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /**
     * Runs a transaction that waits at most a second for a lock, and commits it if the work returns true. Such a commit
     * is durable, and has reached any synchronous standby together with everything before it (rule P14).
     */
    public boolean write(Work<Boolean> work) throws SQLException {
        connection.setAutoCommit(false);
        try {
            execute(isPostgres() ? """
                    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
                    SET LOCAL lock_timeout = '1s';
                    SET LOCAL client_min_messages = warning;
                    SELECT set_config('synchronous_commit', 'on', true)
                    WHERE current_setting('synchronous_commit') = 'off'""" : "SET SESSION innodb_lock_wait_timeout = 1");
            boolean keep = work.run();
            if (keep) {
                commit();
            }
            return keep;
        } finally {
            if (!connection.isClosed()) {
                connection.rollback();
                connection.setAutoCommit(true);
            }
        }
    }

    /** If its wait for the standby is cancelled, PostgreSQL reports success with a warning. */
    private void commit() throws SQLException {
        connection.clearWarnings();
        connection.commit();
        if (isPostgres() && connection.getWarnings() != null) {
            throw connection.getWarnings();
        }
    }

    private PreparedStatement prepare(String sql, String... parameters) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < parameters.length; i++) {
            statement.setString(i + 1, parameters[i]);
        }
        return statement;
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException _) {
            // No transaction is open, so a broken connection loses nothing.
        }
    }
}
