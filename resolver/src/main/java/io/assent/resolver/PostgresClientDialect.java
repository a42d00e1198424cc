package io.assent.resolver;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.springframework.util.StringUtils;

/** The client dialect for PostgreSQL, where only the preparing role or a superuser can complete a branch. */
final class PostgresClientDialect implements ClientDialect {

    private final String meta;

    /** The quoted schema of the tables and routines. Behind a pooler, the search path may not contain it. */
    private final String schema;

    PostgresClientDialect(String tablePrefix) {
        this.meta = tablePrefix + "assent_meta";
        this.schema = StringUtils.trimTrailingCharacter(tablePrefix, '.');
    }

    @Override
    public void checkServer(Connection connection) throws SQLException {
        if (Sql.number(connection, "SHOW max_prepared_transactions") == 0) {
            throw new StartupRefusedException(
                    "PostgreSQL has prepared transactions disabled: max_prepared_transactions is 0.",
                    "Run ALTER SYSTEM SET max_prepared_transactions = 64, and restart the server. Do that on any"
                            + " standbys first, because a standby with a lower value than its primary stops"
                            + " replaying. On a managed service, use the provider's parameter settings.");
        }
    }

    /** Stores the role, so that {@code assent_leave} can reject a branch that no resolver could complete. */
    @Override
    public void claim(Connection connection) throws SQLException {
        Sql.execute(
                connection, "INSERT INTO " + meta + " VALUES ('resolver-role', current_user) ON CONFLICT DO NOTHING");
        Optional<String> other = Sql.text(
                connection,
                "SELECT meta_value FROM " + meta + " WHERE meta_key = 'resolver-role'"
                        + " AND meta_value <> current_user AND NOT current_setting('is_superuser')::boolean");
        if (other.isPresent()) {
            throw new StartupRefusedException(
                    "The resolver's role cannot complete the branches of the role \"" + other.get() + "\".",
                    "Set spring.datasource.username=" + other.get() + ". To change the role instead, stop the service,"
                            + " wait until pg_prepared_xacts is empty, stop all resolvers, and run"
                            + " DELETE FROM " + meta + " WHERE meta_key = 'resolver-role'.");
        }
    }

    @Override
    public String script() {
        return "routines/postgresql.sql";
    }

    @Override
    public List<String> missingTables(Connection connection) throws SQLException {
        String query =
                "SELECT relname FROM pg_class WHERE relname LIKE 'assent%' AND relnamespace = to_regnamespace(?)";
        return ClientDialect.missingFrom(
                connection, new Sql.Bound(query, List.of(schema)), "assent_branch", "assent_known", "assent_meta");
    }

    @Override
    public List<String> missingRoutines(Connection connection) throws SQLException {
        String query = "SELECT proname FROM pg_proc WHERE proname LIKE 'assent%' AND pronamespace = to_regnamespace(?)";
        return ClientDialect.missingFrom(
                connection,
                new Sql.Bound(query, List.of(schema)),
                "assent_fail",
                "assent_begin",
                "assent_enter",
                "assent_leave");
    }

    @Override
    public long routinesVersion(Connection connection) throws SQLException {
        String query = """
                SELECT coalesce(substring(obj_description(oid, 'pg_proc') FROM '[0-9]+$'), '0')
                FROM pg_proc WHERE pronamespace = to_regnamespace(?) AND proname = 'assent_enter'""";
        return Long.parseLong(Sql.text(connection, query, schema).orElse("0"));
    }

    @Override
    public void selectSchema(Connection connection) throws SQLException {
        Sql.execute(connection, "SELECT set_config('search_path', ?, true)", schema);
    }

    @Override
    public String openBranchesQuery() {
        return """
                SELECT pid, substr(application_name, 8), (extract(epoch FROM now() - xact_start) * 1000)::bigint
                FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'assent:%'""";
    }

    @Override
    public void cancel(Connection connection, long session) throws SQLException {
        Sql.execute(connection, "SELECT pg_cancel_backend(" + session + ")");
    }
}
