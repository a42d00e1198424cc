package io.assent.cli.database;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A JDBC driver of the resolver. It translates the URL parameters of Node.js and Python libraries into its own. */
public enum Driver {
    POSTGRESQL(5432, "postgresql", "org.postgresql.Driver"),
    MYSQL(3306, "mysql-connector-j", "com.mysql.cj.jdbc.Driver"),
    MARIADB(3306, "mariadb-java-client", "org.mariadb.jdbc.Driver");

    private static final Set<String> SAME_AS_IN_LIBPQ =
            Set.of("options", "sslrootcert", "sslcert", "sslkey", "sslpassword", "sslnegotiation");
    private static final String VERIFY_FULL = "sslmode=verify-full";
    private static final String JVM_AUTHORITIES = "sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory";

    private final int defaultPort;
    private final String artifact;
    private final String className;

    Driver(int defaultPort, String artifact, String className) {
        this.defaultPort = defaultPort;
        this.artifact = artifact;
        this.className = className;
    }

    /** Returns the name of the driver's jar without its version. */
    public String artifact() {
        return artifact;
    }

    public String className() {
        return className;
    }

    int defaultPort() {
        return defaultPort;
    }

    String prefix() {
        return "jdbc:" + name().toLowerCase(Locale.ROOT) + "://";
    }

    /** Encodes a part of a JDBC URL. MariaDB's driver takes every part literally. */
    String encode(String text) {
        return this == MARIADB
                ? text
                : URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    String decode(String text) {
        return this == MARIADB ? text : URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    /**
     * Returns the JDBC parameters for those of a service's URL. It omits the settings of a pool or a library.
     *
     * @throws IllegalArgumentException for a TLS setting without an equivalent, which must not be lost silently
     */
    List<String> translate(Map<String, String> parameters) {
        List<String> translated = new ArrayList<>();
        TlsMode.of(parameters).ifPresent(mode -> translated.add(tlsMode(mode, parameters)));
        parameters.forEach((original, value) -> {
            String name = original.toLowerCase(Locale.ROOT);
            if (this == POSTGRESQL && SAME_AS_IN_LIBPQ.contains(name)) {
                translated.add(name.replace("negotiation", "Negotiation") + "=" + encode(value));
            } else if (this == POSTGRESQL && name.equals("schema")) {
                translated.add("currentSchema=" + encode('"' + value.replace("\"", "\"\"") + '"'));
            } else if (this == POSTGRESQL && name.equals("channel_binding")) {
                translated.add("channelBinding=" + encode(value));
            } else if (TlsMode.isRelated(name) && !TlsMode.isSelectedBy(name)) {
                throw TlsMode.unsupported(name);
            }
        });
        if (this == POSTGRESQL) {
            selectAuthorities(translated);
        }
        return translated;
    }

    /** Rejects the parameters of a JDBC URL that request TLS in another driver's spelling, which this one ignores. */
    void checkJdbcParameters(Map<String, String> parameters) {
        parameters.forEach((name, value) -> {
            if (TlsMode.isSelectedBy(name)
                    && !reads(name, value)
                    && !TlsMode.of(Map.of(name, value)).equals(Optional.of(TlsMode.DISABLE))) {
                throw new IllegalArgumentException("has a TLS setting that its JDBC driver ignores: " + name + ". Use "
                        + tlsMode(TlsMode.VERIFY_FULL, Map.of()) + " or another value of that parameter.");
            }
        });
    }

    private boolean reads(String name, String value) {
        return switch (this) {
            case POSTGRESQL -> name.equals("sslmode") || (name.equals("ssl") && value.matches("(?i)true|"));
            case MYSQL -> name.matches("sslMode|useSSL|requireSSL");
            case MARIADB -> name.matches("(?i:sslMode)|useS(SL|sl)");
        };
    }

    /**
     * Selects the JVM's certificate authorities where the service uses those of its system. The driver would look for a
     * file instead. As in libpq, they require verify-full, because anybody can obtain a certificate from them.
     */
    private static void selectAuthorities(List<String> parameters) {
        boolean hasClientCertificate = has(parameters, "sslcert") || has(parameters, "sslkey");
        if (parameters.remove("sslrootcert=system")) {
            if (!has(parameters, "sslmode")) {
                parameters.add(VERIFY_FULL);
            }
            if (hasClientCertificate || !parameters.contains(VERIFY_FULL)) {
                throw new IllegalArgumentException(
                        "has sslrootcert=system, which works only with sslmode=verify-full and without a"
                                + " client certificate. Otherwise name the authority's file in sslrootcert.");
            }
            parameters.add(JVM_AUTHORITIES);
        } else if (parameters.contains(VERIFY_FULL)
                && !hasClientCertificate
                && !has(parameters, "sslrootcert")
                && !Files.exists(Path.of(System.getProperty("user.home"), ".postgresql", "root.crt"))) {
            parameters.add(JVM_AUTHORITIES);
        }
    }

    private static boolean has(List<String> parameters, String name) {
        return parameters.stream().anyMatch(parameter -> parameter.startsWith(name + "="));
    }

    private String tlsMode(TlsMode mode, Map<String, String> parameters) {
        return switch (mode) {
            case DISABLE -> mode("disable", "DISABLED", "disable");
            case PREFER -> {
                if (this == MARIADB) {
                    throw new IllegalArgumentException("prefers TLS, but MariaDB's driver cannot fall back to a plain"
                            + " connection. Use sslmode=require or sslmode=disable.");
                }
                yield this == POSTGRESQL ? "sslmode=prefer" : "sslMode=PREFERRED";
            }
            case NO_VERIFY -> mode("require", "REQUIRED", "trust");
            case REQUIRE ->
                tlsMode(parameters.containsKey("sslrootcert") ? TlsMode.VERIFY_CA : TlsMode.NO_VERIFY, parameters);
            case VERIFY_CA -> mode("verify-ca", "VERIFY_CA", "verify-ca");
            case VERIFY_FULL -> mode("verify-full", "VERIFY_IDENTITY", "verify-full");
        };
    }

    private String mode(String postgres, String mySql, String mariaDb) {
        return switch (this) {
            case POSTGRESQL -> "sslmode=" + postgres;
            case MYSQL -> "sslMode=" + mySql;
            case MARIADB -> "sslMode=" + mariaDb;
        };
    }
}
