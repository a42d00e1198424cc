package io.assent.participant.internal.jdbc;

import io.assent.participant.facts.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * What the SDK finds out about the participant's database at startup, beyond the {@link Dialect}.
 *
 * @param tablePrefix the schema of the participant's tables followed by a dot, or empty. The SDK's statements use it,
 *     so they are not affected by a schema that the application selects
 * @param intactCondition an SQL condition that replaces {@link Dialect#hasUncommittedChanges}, or null
 * @param sessionSettings creates the object that restores the settings of a connection
 * @param commitsDdl whether the database commits the current transaction before DDL, even in a branch
 */
record DatabaseTraits(
        String tablePrefix,
        @Nullable String intactCondition,
        Function<Connection, SessionSettings> sessionSettings,
        boolean commitsDdl) {

    /** Traits that assume nothing about the database. */
    static final DatabaseTraits GENERIC = new DatabaseTraits("", null, JdbcSessionSettings::new, false);

    private static final Set<String> DDL = Set.of("CREATE", "ALTER", "DROP", "TRUNCATE", "COMMENT", "GRANT", "REVOKE");

    /** H2 does not commit before it creates a table with this option. */
    private static final Pattern TRANSACTIONAL = Pattern.compile("\\bTRANSACTIONAL\\b", Pattern.CASE_INSENSITIVE);

    /** Inspects a new connection of the SDK's pool, after the tables have been created. */
    static DatabaseTraits of(Dialect dialect, Connection connection) throws SQLException {
        if (dialect instanceof PostgresDialect) {
            return ofPostgres(connection);
        }
        String schema = dialect instanceof MySqlFamily
                ? Sql.text(connection, "SELECT COALESCE(DATABASE(), '')").orElse("")
                : connection.getSchema();
        return new DatabaseTraits(
                prefix(connection, schema), null, JdbcSessionSettings::new, dialect instanceof H2Dialect);
    }

    /**
     * The role that prepares a transaction owns it, and no other role can finish it. The condition therefore also
     * restores the role, in case a function has changed it unnoticed.
     */
    private static DatabaseTraits ofPostgres(Connection connection) throws SQLException {
        String prefix = Sql.text(
                        connection,
                        "SELECT relnamespace::regnamespace || '.' FROM pg_class WHERE oid = to_regclass('assent_branch')")
                .orElse("");
        String role = Sql.text(connection, "SELECT quote_literal(current_setting('role'))")
                .orElseThrow();
        String condition = "pg_current_xact_id_if_assigned() IS NOT NULL AND (current_setting('role') = " + role
                + " OR set_config('role', " + role + ", false) IS NOT NULL)";
        return new DatabaseTraits(prefix, condition, PostgresSessionSettings::new, false);
    }

    private static String prefix(Connection connection, @Nullable String schema) throws SQLException {
        if (!StringUtils.hasLength(schema)) {
            return "";
        }
        String quote = connection.getMetaData().getIdentifierQuoteString().strip();
        String prefix = quote + (quote.isEmpty() ? schema : schema.replace(quote, quote + quote)) + quote + ".";
        try {
            Sql.number(connection, "SELECT COUNT(*) FROM " + prefix + "assent_branch WHERE 1 = 0");
            return prefix;
        } catch (SQLException e) {
            return ""; // The database finds the tables by a search path or a synonym.
        }
    }

    /** Returns whether the database would commit a branch if it executed this text. */
    boolean commits(SqlText sql) {
        List<String> keywords = sql.statements().stream().map(List::getFirst).toList();
        return keywords.contains("COMMIT")
                || !keywords.isEmpty() && keywords.getFirst().equals("END")
                || commitsDdl
                        && keywords.stream().anyMatch(DDL::contains)
                        && !TRANSACTIONAL.matcher(sql.text()).find();
    }
}
