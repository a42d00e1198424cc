package io.assent.participant.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.regex.Pattern;

/**
 * Notices that the application selects a tenant on a connection, as a wrapper of the data source does. The SDK's
 * connections unwrap to their instance, which is confined to the connection's thread.
 */
public final class TenantWatch {

    /** The remedy for work that would run later without its caller's tenant. */
    public static final String REMEDY =
            "Declare an ActionContext bean that carries the tenant. If that work needs none, let the bean capture null.";

    private static final Pattern SCHEMA = Pattern.compile(
            "^\\s*(USE|SET\\s+((SESSION|LOCAL)\\s+)?(SCHEMA|CATALOG|SEARCH_PATH))\\b|\\bset_config\\s*\\(\\s*'search_path'",
            Pattern.CASE_INSENSITIVE);

    /** A role, a user variable, or a PostgreSQL parameter with a dot, which belongs to the application or an extension. */
    private static final Pattern ROLE_OR_PARAMETER = Pattern.compile(
            "(^|;)\\s*SET\\s+((SESSION|LOCAL)\\s+)?(ROLE\\b|@\\w|\"?\\w+\\.)|\\bset_config\\s*\\(\\s*(\\?|'role'|'\\w+\\.)",
            Pattern.CASE_INSENSITIVE);

    private boolean schema;
    private boolean roleOrParameter;

    /** The last statement, which a batch repeats for each row. */
    private String examined = "";

    /** Returns the watch of a connection. That of a connection which the SDK does not intercept has seen nothing. */
    public static TenantWatch of(Connection connection) throws SQLException {
        return connection.isWrapperFor(TenantWatch.class) ? connection.unwrap(TenantWatch.class) : new TenantWatch();
    }

    /** Records a call of {@code setSchema} or {@code setCatalog}. */
    public void onSchema() {
        schema = true;
    }

    /** Examines a statement. An ordinary one costs no more than a search for one word. */
    public void onStatement(String sql) {
        if (sql.equals(examined)) {
            return;
        }
        examined = sql;
        String text = sql.stripLeading();
        if (text.regionMatches(true, 0, "SET", 0, 3)
                || text.regionMatches(true, 0, "USE", 0, 3)
                || text.contains("set_config")
                || text.contains("SET_CONFIG")) {
            schema |= SCHEMA.matcher(text).find();
            roleOrParameter |= ROLE_OR_PARAMETER.matcher(text).find();
        }
    }

    /** Returns whether a schema, a role or a custom parameter has been selected. */
    public boolean hasSelected() {
        return schema || roleOrParameter;
    }

    /** Returns whether a role or a custom parameter has been selected, as for row security. */
    public boolean hasSelectedRoleOrParameter() {
        return roleOrParameter;
    }
}
