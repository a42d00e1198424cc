package io.assent.participant.internal.jdbc.dialect;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.jdbc.sql.SqlText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * The characteristics of the participant's database that the SDK detects at startup, in addition to its {@link
 * Dialect}.
 *
 * @param tablePrefix the schema of the participant's tables followed by a dot, or empty. The SDK's statements use it,
 *     so they are not affected by a schema that the application selects
 * @param intactQuery builds the query that checks that a branch has lost no work (rule P10), from the query that
 *     selects 1 from the branch's row in {@code assent_branch}. The built query must not affect the branch's isolation,
 *     for example by taking its snapshot. If this function is null, the SDK instead calls {@link
 *     Dialect#hasUncommittedChanges} and reads that row
 * @param sessionSettings creates the object that restores the settings of a connection
 * @param commitsImplicitly tests whether a statement other than {@code COMMIT} may commit a branch. It receives one
 *     element of {@link SqlText#statements}, which for most statements is only the first word
 */
public record DatabaseTraits(
        String tablePrefix,
        @Nullable UnaryOperator<String> intactQuery,
        Function<Connection, SessionSettings> sessionSettings,
        Predicate<List<String>> commitsImplicitly) {

    /** Returns the traits of a database that needs nothing beyond JDBC. */
    public static DatabaseTraits standard(String tablePrefix) {
        return new DatabaseTraits(tablePrefix, null, JdbcSessionSettings::new, statement -> false);
    }

    /** Inspects a new connection of the SDK's pool, after the tables have been created. */
    public static DatabaseTraits of(Dialect dialect, Connection connection) throws SQLException {
        return BuiltInDialect.of(dialect).inspect(connection);
    }

    /** Returns the table prefix for this schema, or an empty one if the participant's tables are not in it. */
    public static String prefix(Connection connection, @Nullable String schema) throws SQLException {
        if (!StringUtils.hasLength(schema)) {
            return "";
        }
        String prefix = Sql.quote(connection, schema) + ".";
        try {
            Sql.number(connection, "SELECT COUNT(*) FROM " + prefix + "assent_branch WHERE 1 = 0");
            return prefix;
        } catch (SQLException e) {
            return ""; // The database finds the tables by a search path or a synonym.
        }
    }

    /** Returns a copy with this table prefix, or these traits if the prefix is empty. */
    public DatabaseTraits withTablePrefix(String prefix) {
        return prefix.isEmpty() ? this : new DatabaseTraits(prefix, intactQuery, sessionSettings, commitsImplicitly);
    }

    /** Returns whether the database would commit a branch if it executed this text. */
    public boolean commits(SqlText sql) {
        List<List<String>> statements = sql.statements();
        for (List<String> statement : statements) {
            if (statement.getFirst().equals("COMMIT") || commitsImplicitly.test(statement)) {
                return true;
            }
        }
        // END is PostgreSQL's synonym of COMMIT. After a semicolon, it can instead close the body of a routine.
        return !statements.isEmpty() && statements.getFirst().getFirst().equals("END");
    }
}
