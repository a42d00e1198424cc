package io.assent.participant.internal.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * A JDBC URL that says what a pool says by its URL and, beside that, by its data source properties: an XA data source has
 * no other way to be told all of them.
 */
final class JdbcUrl {

    private static final String H2 = "jdbc:h2:";

    private JdbcUrl() {}

    /**
     * Adds the properties to the URL.
     *
     * @param type class of the XA data source that will read it; each driver reads URLs in its own way
     */
    static String with(String url, Properties properties, String type) {
        StringBuilder all = new StringBuilder(url);
        for (String name : properties.stringPropertyNames()) {
            // MySQL's driver takes the property where both name it, the others the URL.
            if (type.startsWith("com.mysql.") || !isNamed(url, name)) {
                String value = properties.getProperty(name);
                if (url.startsWith(H2)) {
                    all.append(';')
                            .append(name.toUpperCase(Locale.ROOT))
                            .append('=')
                            .append(value.replace(";", "\\\\;"));
                } else {
                    all.append(all.indexOf("?") < 0 ? '?' : '&').append(name).append('=');
                    all.append(type.startsWith("org.mariadb.") ? value : URLEncoder.encode(value, UTF_8));
                }
            }
        }
        return all.toString();
    }

    private static boolean isNamed(String url, String name) {
        return Pattern.compile("[?&;]" + Pattern.quote(name) + "(=|&|;|$)", Pattern.CASE_INSENSITIVE)
                .matcher(url)
                .find();
    }
}
