package io.assent.cli.database;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The environment variables with which PostgreSQL's clients complete a URL. */
public final class PostgresDefaults {

    private static final List<String> TLS_PARAMETERS =
            List.of("sslmode", "sslrootcert", "sslcert", "sslkey", "sslnegotiation", "channel_binding");

    /** The variables that restrict a connection in a way that the JDBC driver cannot. */
    private static final List<String> UNSUPPORTED =
            List.of("PGSSLCRL", "PGSSLCRLDIR", "PGSSLCERTMODE", "PGSSLMINPROTOCOLVERSION", "PGSSLMAXPROTOCOLVERSION");

    private final Map<String, String> variables;

    public PostgresDefaults(Map<String, String> variables) {
        this.variables = variables;
    }

    /** Returns the default for a parameter of libpq, such as {@code host}. An empty variable counts as unset. */
    @Nullable
    String get(String parameter) {
        String value = variables.get("PG" + parameter.replace("_", "").toUpperCase(Locale.ROOT));
        return value == null || value.isEmpty() ? null : value;
    }

    /**
     * Returns the TLS settings as parameters of a URL.
     *
     * @throws IllegalArgumentException if the driver cannot honour a variable
     */
    Map<String, String> tls() {
        for (String name : UNSUPPORTED) {
            if (!variables.getOrDefault(name, "").isEmpty()) {
                throw new IllegalArgumentException("cannot be used with " + name
                        + ", because the JDBC driver lacks that TLS setting. Unset the variable.");
            }
        }
        Map<String, String> parameters = new LinkedHashMap<>();
        if ("1".equals(get("requiressl"))) {
            parameters.put("sslmode", "require");
        }
        for (String name : TLS_PARAMETERS) {
            String value = get(name);
            if (value != null) {
                parameters.put(name, value);
            }
        }
        return parameters;
    }
}
