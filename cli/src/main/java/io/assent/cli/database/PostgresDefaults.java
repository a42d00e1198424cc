package io.assent.cli.database;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The variables with which PostgreSQL's clients complete a URL. The options exist only to bind them. */
public final class PostgresDefaults {

    @Option(names = "--pg-host", hidden = true, defaultValue = "${env:PGHOST}")
    @Nullable
    public String host;

    @Option(names = "--pg-port", hidden = true, defaultValue = "${env:PGPORT}")
    @Nullable
    public String port;

    @Option(names = "--pg-user", hidden = true, defaultValue = "${env:PGUSER}")
    @Nullable
    public String user;

    @Option(names = "--pg-password", hidden = true, defaultValue = "${env:PGPASSWORD}")
    @Nullable
    public String password;

    @Option(names = "--pg-sslmode", hidden = true, defaultValue = "${env:PGSSLMODE}")
    @Nullable
    public String sslMode;

    @Option(names = "--pg-requiressl", hidden = true, defaultValue = "${env:PGREQUIRESSL}")
    @Nullable
    public String requireSsl;

    @Option(names = "--pg-sslrootcert", hidden = true, defaultValue = "${env:PGSSLROOTCERT}")
    @Nullable
    public String sslRootCert;

    @Option(names = "--pg-sslcert", hidden = true, defaultValue = "${env:PGSSLCERT}")
    @Nullable
    public String sslCert;

    @Option(names = "--pg-sslkey", hidden = true, defaultValue = "${env:PGSSLKEY}")
    @Nullable
    public String sslKey;

    @Option(names = "--pg-sslnegotiation", hidden = true, defaultValue = "${env:PGSSLNEGOTIATION}")
    @Nullable
    public String sslNegotiation;

    @Option(names = "--pg-channelbinding", hidden = true, defaultValue = "${env:PGCHANNELBINDING}")
    @Nullable
    public String channelBinding;

    /** The joined values of the variables that restrict a connection in a way that the JDBC driver cannot. */
    @Option(
            names = "--pg-unsupported",
            hidden = true,
            defaultValue = "${env:PGSSLCRL:-}${env:PGSSLCRLDIR:-}${env:PGSSLCERTMODE:-}"
                    + "${env:PGSSLMINPROTOCOLVERSION:-}${env:PGSSLMAXPROTOCOLVERSION:-}")
    @Nullable
    public String unsupported;

    /**
     * Returns the TLS settings as parameters of a URL. An empty variable counts as unset.
     *
     * @throws IllegalArgumentException if the driver cannot honour a variable
     */
    Map<String, String> tls() {
        if (unsupported != null && !unsupported.isEmpty()) {
            throw new IllegalArgumentException("cannot be used with PGSSLCRL, PGSSLCRLDIR, PGSSLCERTMODE,"
                    + " PGSSLMINPROTOCOLVERSION or PGSSLMAXPROTOCOLVERSION, because the JDBC driver lacks those TLS"
                    + " settings. Unset the variable.");
        }
        Map<String, String> parameters = new LinkedHashMap<>();
        BiConsumer<String, @Nullable String> add = (name, value) -> {
            if (value != null && !value.isEmpty()) {
                parameters.put(name, value);
            }
        };
        add.accept("sslmode", "1".equals(requireSsl) ? "require" : null);
        add.accept("sslmode", sslMode);
        add.accept("sslrootcert", sslRootCert);
        add.accept("sslcert", sslCert);
        add.accept("sslkey", sslKey);
        add.accept("sslnegotiation", sslNegotiation);
        add.accept("channel_binding", channelBinding);
        return parameters;
    }
}
