package io.assent.cli.database;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The URL of a service's database, in the form of its Node.js or Python library or of JDBC.
 *
 * <p>No message quotes the URL, because any part of a malformed one may belong to the password.
 *
 * @param jdbc whether the parameters are already those of the driver
 * @param host a name or an address, in brackets for IPv6
 * @param parameters the query without the credentials and the address; decoded unless the URL is a JDBC URL
 */
public record DatabaseUrl(
        Driver driver,
        boolean jdbc,
        String host,
        int port,
        String database,
        Credentials credentials,
        Map<String, String> parameters) {

    private static final String EXAMPLE = "postgres://user:password@127.0.0.1:5432/database";
    private static final Pattern URL = Pattern.compile("(?<jdbc>jdbc:)?(?<scheme>[a-zA-Z]+)(?:\\+\\w+)?://"
            + "(?:(?<user>[^:/?#]*)(?::(?<password>[^/?#]*))?@)?"
            + "(?<host>\\[[^\\]@/]*]|[^:/?#@]*)(?::(?<port>[0-9]*))?"
            + "(?:/(?<database>[^/?#@]*))?(?:\\?(?<query>[^#]*))?");
    private static final Pattern HOST = Pattern.compile("[\\w.-]+|\\[[\\w:.%]+]");

    public record Credentials(String user, @Nullable String password) {
        @Override
        public String toString() {
            return user;
        }
    }

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException with the rest of a sentence whose subject is the URL, and the remedy
     */
    public static DatabaseUrl parse(String text, PostgresDefaults variables) {
        Matcher url = URL.matcher(text);
        if (!url.matches()) {
            throw new IllegalArgumentException("is malformed. Use the form " + EXAMPLE
                    + " with one host, and percent-encode special characters in the user and the password.");
        }
        Driver driver = driverFor(url.group("scheme"));
        boolean jdbc = url.group("jdbc") != null;
        PostgresDefaults defaults = driver == Driver.POSTGRESQL ? variables : new PostgresDefaults();
        Map<String, String> query = parseQuery(url.group("query"), jdbc ? value -> value : DatabaseUrl::decode);
        UnaryOperator<String> decoder = jdbc ? value -> decode(value, driver::decode) : DatabaseUrl::decode;
        // A parameter overrides the part of the same name, as in libpq.
        Map<String, String> parts = new LinkedHashMap<>();
        for (String name : List.of("user", "password", "host", "port", "database")) {
            first(url.group(name)).map(decoder).ifPresent(value -> parts.put(name, value));
            first(query.remove(name.equals("database") ? "dbname" : name))
                    .ifPresent(value -> parts.put(name, jdbc ? decoder.apply(value) : value));
        }
        String database = first(parts.get("database"))
                .orElseThrow(() -> new IllegalArgumentException("names no database. Use the form " + EXAMPLE + "."));
        if (jdbc) {
            completeJdbcTls(driver, query, defaults.tls());
        } else {
            completeTls(query, defaults.tls());
            driver.translate(query);
        }
        return new DatabaseUrl(
                driver,
                jdbc,
                checkHost(first(
                                query.get("socket"),
                                query.get("socketPath"),
                                query.get("unix_socket"),
                                parts.get("host"),
                                defaults.host)
                        .orElse("localhost")),
                first(parts.get("port"), defaults.port)
                        .map(DatabaseUrl::parsePort)
                        .orElse(driver.defaultPort()),
                database,
                new Credentials(
                        first(parts.get("user"), defaults.user).orElse(System.getProperty("user.name")),
                        first(parts.get("password"), defaults.password).orElse(null)),
                query);
    }

    /** Returns the URL for the driver, which has no credentials. */
    public String jdbcUrl() {
        List<String> query = jdbcQuery();
        return driver.prefix() + address() + "/" + driver.encode(database)
                + (query.isEmpty() ? "" : "?" + String.join("&", query));
    }

    /** Returns the decoded parameters of the URL for the driver. */
    Map<String, String> jdbcParameters() {
        return parseQuery(String.join("&", jdbcQuery()), value -> decode(value, driver::decode));
    }

    private List<String> jdbcQuery() {
        return jdbc
                ? parameters.entrySet().stream()
                        .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
                        .toList()
                : driver.translate(parameters);
    }

    /** Returns the URL of another database on the same server. */
    public DatabaseUrl withDatabase(String other) {
        return new DatabaseUrl(driver, jdbc, host, port, other, credentials, parameters);
    }

    public String address() {
        return host + ":" + port;
    }

    /**
     * Returns this URL, which must not be a JDBC URL, for another driver.
     *
     * @throws IllegalArgumentException as {@link #parse} does
     */
    DatabaseUrl withDriver(Driver other) {
        other.translate(parameters);
        return new DatabaseUrl(other, jdbc, host, port, database, credentials, parameters);
    }

    @Override
    public String toString() {
        return database + " at " + address();
    }

    /** Adds the TLS settings of the environment that the URL does not override. */
    private static void completeTls(Map<String, String> query, Map<String, String> defaults) {
        boolean hasMode = query.keySet().stream().anyMatch(TlsMode::isSelectedBy);
        boolean namesCertificate = query.containsKey("sslrootcert") || query.containsKey("sslcert");
        defaults.forEach((name, value) -> {
            if (!hasMode || !TlsMode.isSelectedBy(name)) {
                query.putIfAbsent(name, value);
            }
        });
        // A certificate in the URL requests TLS, as it does in node-postgres.
        if (namesCertificate && !hasMode && !"system".equals(query.get("sslrootcert"))) {
            query.putIfAbsent("sslmode", "require");
        }
    }

    /** Adds the same settings to a JDBC URL, whose own parameters stay as they are. */
    private static void completeJdbcTls(Driver driver, Map<String, String> query, Map<String, String> defaults) {
        driver.checkJdbcParameters(query);
        if (!defaults.isEmpty()) {
            Map<String, String> tls = new LinkedHashMap<>(query);
            tls.keySet().retainAll(List.of("ssl", "sslmode", "sslrootcert", "sslcert", "sslkey"));
            completeTls(tls, defaults);
            parseQuery(String.join("&", driver.translate(tls)), value -> value).forEach(query::putIfAbsent);
        }
    }

    private static Driver driverFor(String scheme) {
        return switch (scheme.toLowerCase(Locale.ROOT)) {
            case "postgres", "postgresql" -> Driver.POSTGRESQL;
            case "mysql" -> Driver.MYSQL;
            case "mariadb" -> Driver.MARIADB;
            default ->
                throw new IllegalArgumentException("is not that of a supported database."
                        + " Start it with postgres://, postgresql://, mysql:// or mariadb://.");
        };
    }

    private static Map<String, String> parseQuery(@Nullable String query, UnaryOperator<String> decoder) {
        Map<String, String> parameters = new LinkedHashMap<>();
        for (String parameter : Objects.requireNonNullElse(query, "").split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            if (!pair[0].isEmpty()) {
                // Form encoders write the spaces between PostgreSQL's options as plus signs.
                String value = pair.length == 1 ? "true" : pair[1];
                parameters.put(pair[0], decoder.apply(pair[0].equals("options") ? value.replace("+", "%20") : value));
            }
        }
        return parameters;
    }

    private static String checkHost(String host) {
        if (host.startsWith("/")) {
            throw new IllegalArgumentException(
                    "leads to a Unix socket, but the JDBC driver connects over TCP. Name a host such as 127.0.0.1.");
        }
        String bracketed = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
        if (!HOST.matcher(bracketed).matches()) {
            throw new IllegalArgumentException("has an invalid host. Name one host, as in " + EXAMPLE + ".");
        }
        return bracketed;
    }

    private static int parsePort(String text) {
        int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("has an invalid port. Use a number from 1 to 65535.");
        }
        return port;
    }

    private static String decode(String text) {
        return decode(text.replace("+", "%2B"), value -> URLDecoder.decode(value, StandardCharsets.UTF_8));
    }

    private static String decode(String text, UnaryOperator<String> decoder) {
        try {
            return decoder.apply(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("has an invalid percent-encoding. Write a percent sign as %25.");
        }
    }

    private static Optional<String> first(@Nullable String... values) {
        for (String value : values) {
            if (value != null && !value.isEmpty()) {
                return Optional.of(value);
            }
        }
        return Optional.empty();
    }
}
