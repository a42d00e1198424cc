package io.assent.cli.database;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * The settings with which an engine's own programs reach the same database as the JDBC driver, with at least the same
 * protection. The password is in the environment, which other users cannot read.
 *
 * @param arguments the first arguments of the program
 */
public record ClientSettings(List<String> arguments, Map<String, String> variables) {

    /** The variables of libpq, by the name of the JDBC parameter. */
    private static final Map<String, String> LIBPQ = Map.of(
            "options", "PGOPTIONS",
            "sslrootcert", "PGSSLROOTCERT",
            "sslcert", "PGSSLCERT",
            "sslkey", "PGSSLKEY",
            "sslNegotiation", "PGSSLNEGOTIATION",
            "channelBinding", "PGCHANNELBINDING");

    /** The inherited variables that could lead a program to another server, or give it another password. */
    private static final List<String> OVERRIDING = List.of("PGSERVICE", "PGHOSTADDR", "MYSQL_PWD");

    /** Translates a URL for the programs of an engine, or ends the command if they lack one of its TLS settings. */
    public static ClientSettings of(DatabaseUrl url, Driver engine) throws IOException {
        Map<String, String> parameters = url.jdbcParameters();
        String host = url.host().replaceAll("[\\[\\]]", "");
        ClientSettings settings = engine == Driver.POSTGRESQL
                ? forPostgres(url, host, parameters)
                : forMySql(url, host, parameters, engine == Driver.MARIADB);
        for (String name : parameters.keySet()) {
            if (TlsMode.isRelated(name) && !TlsMode.isSelectedBy(name)) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "The URL of %s has a TLS setting that cannot be passed to the engine's programs: %s. Remove it."
                                .formatted(url, name));
            }
        }
        return settings;
    }

    /** Removes the parameters that it has translated. */
    private static ClientSettings forPostgres(DatabaseUrl url, String host, Map<String, String> parameters)
            throws IOException {
        Map<String, String> variables = new HashMap<>(Map.of(
                "PGHOST", host,
                "PGPORT", Integer.toString(url.port()),
                "PGDATABASE", url.database(),
                "PGUSER", url.credentials().user()));
        Optional.ofNullable(url.credentials().password()).ifPresent(value -> variables.put("PGPASSWORD", value));
        parameters.replace("ssl", "", "true");
        TlsMode.of(parameters).ifPresent(mode -> variables.put("PGSSLMODE", nameOf(mode)));
        LIBPQ.forEach((name, variable) ->
                Optional.ofNullable(parameters.remove(name)).ifPresent(value -> variables.put(variable, value)));
        if (parameters.remove("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory")) {
            variables.put("PGSSLROOTCERT", writeAuthoritiesOfJvm().toString());
        }
        return new ClientSettings(List.of("--no-password"), variables);
    }

    /** Removes the parameters that it has translated. Option files are ignored, because they can change a dump. */
    private static ClientSettings forMySql(
            DatabaseUrl url, String host, Map<String, String> parameters, boolean mariaDb) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "--no-defaults",
                "--protocol=TCP",
                "--host=" + host,
                "--port=" + url.port(),
                "--user=" + url.credentials().user(),
                "--max-allowed-packet=1G"));
        TlsMode mode = TlsMode.of(parameters).orElse(TlsMode.PREFER);
        arguments.addAll(
                switch (mode) {
                    case DISABLE -> List.of(mariaDb ? "--skip-ssl" : "--ssl-mode=DISABLED");
                    case PREFER -> List.of(mariaDb ? "--skip-ssl-verify-server-cert" : "--ssl-mode=PREFERRED");
                    case NO_VERIFY, REQUIRE ->
                        mariaDb ? List.of("--ssl", "--skip-ssl-verify-server-cert") : List.of("--ssl-mode=REQUIRED");
                    case VERIFY_CA -> List.of(mariaDb ? "--ssl-verify-server-cert" : "--ssl-mode=VERIFY_CA");
                    case VERIFY_FULL -> List.of(mariaDb ? "--ssl-verify-server-cert" : "--ssl-mode=VERIFY_IDENTITY");
                });
        String authority = parameters.remove("serverSslCert");
        if (mode == TlsMode.VERIFY_CA || mode == TlsMode.VERIFY_FULL) {
            arguments.add("--ssl-ca=" + (authority == null ? writeAuthoritiesOfJvm() : authority));
        }
        String password = url.credentials().password();
        return new ClientSettings(arguments, password == null ? Map.of() : Map.of("MYSQL_PWD", password));
    }

    private static String nameOf(TlsMode mode) {
        return mode == TlsMode.NO_VERIFY
                ? "require"
                : mode.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a temporary PEM file with the authorities that the JDBC driver trusts by default. */
    private static Path writeAuthoritiesOfJvm() throws IOException {
        StringBuilder pem = new StringBuilder();
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            for (X509Certificate authority : ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()) {
                pem.append("-----BEGIN CERTIFICATE-----\n")
                        .append(Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(authority.getEncoded()))
                        .append("\n-----END CERTIFICATE-----\n");
            }
        } catch (GeneralSecurityException e) {
            throw new IOException("the JVM's trust store cannot be read (" + e.getMessage() + ")", e);
        }
        Path file = Files.createTempFile("assent-authorities", ".pem");
        file.toFile().deleteOnExit();
        return Files.writeString(file, pem);
    }

    /** Returns the process of a program that connects with these settings. */
    public ProcessBuilder process(String program, List<String> further) {
        List<String> command = new ArrayList<>(List.of(program));
        command.addAll(arguments);
        command.addAll(further);
        ProcessBuilder builder = new ProcessBuilder(command);
        OVERRIDING.forEach(builder.environment()::remove);
        builder.environment().putAll(variables);
        return builder;
    }

    /** Omits the variables, which contain the password. */
    @Override
    public String toString() {
        return arguments.toString();
    }
}
