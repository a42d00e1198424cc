package io.assent.resolver;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.jdbc.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The client dialect for PostgreSQL, where only the preparing role or a superuser can complete a branch. */
final class PostgresClientDialect implements ClientDialect {

    @Override
    public void checkServer(Connection connection) throws SQLException {
        if (Sql.number(connection, "SHOW max_prepared_transactions") == 0) {
            throw new StartupRefusedException(
                    "PostgreSQL has prepared transactions disabled: max_prepared_transactions is 0.",
                    "Run ALTER SYSTEM SET max_prepared_transactions = 100, and restart the server. Do that on any"
                            + " standbys first, because a standby with a lower value than its primary stops replaying.");
        }
    }

    /** Stores the role, so that {@code assent_leave} can reject a branch that no resolver could complete. */
    @Override
    public void claim(Connection connection) throws SQLException {
        Sql.execute(
                connection, "INSERT INTO assent_meta VALUES ('resolver-role', current_user) ON CONFLICT DO NOTHING");
        Optional<String> other = Sql.text(connection, """
                SELECT meta_value FROM assent_meta WHERE meta_key = 'resolver-role'
                AND meta_value <> current_user AND NOT current_setting('is_superuser')::boolean""");
        if (other.isPresent()) {
            throw new StartupRefusedException(
                    "The resolver's role cannot complete the branches of the role \"" + other.get() + "\".",
                    "Set spring.datasource.username=" + other.get() + ". To change the role instead, stop the service,"
                            + " wait until pg_prepared_xacts is empty, stop all resolvers, and run"
                            + " DELETE FROM assent_meta WHERE meta_key = 'resolver-role'.");
        }
    }

    @Override
    public String script() {
        return "routines/postgresql.sql";
    }

    @Override
    public List<String> missingTables(Connection connection) throws SQLException {
        String query = "SELECT relname FROM pg_class WHERE relname LIKE 'assent%' AND pg_table_is_visible(oid)";
        return ClientDialect.missingFrom(connection, query, "assent_branch", "assent_known", "assent_meta");
    }

    /** Looks beside {@code assent_branch}, or where that table would be created. */
    @Override
    public List<String> missingRoutines(Connection connection) throws SQLException {
        String query = """
                SELECT proname FROM pg_proc WHERE proname LIKE 'assent%' AND pronamespace = coalesce(
                    (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('assent_branch')),
                    (SELECT oid FROM pg_namespace WHERE nspname = current_schema()))""";
        return ClientDialect.missingFrom(
                connection, query, "assent_fail", "assent_begin", "assent_enter", "assent_leave");
    }

    @Override
    public long routinesVersion(Connection connection) throws SQLException {
        return Sql.number(connection, """
                SELECT substring(obj_description(pg_proc.oid, 'pg_proc') FROM '[0-9]+$')::bigint
                FROM pg_proc JOIN pg_class ON relnamespace = pronamespace
                WHERE pg_class.oid = 'assent_branch'::regclass AND proname = 'assent_enter'""");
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
