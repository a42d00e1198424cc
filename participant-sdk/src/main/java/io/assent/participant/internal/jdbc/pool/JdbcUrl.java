package io.assent.participant.internal.jdbc.pool;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * Merges a pool's data source properties into its JDBC URL, which is the only way to pass all of them to an XA data
 * source.
 */
final class JdbcUrl {

    private static final String H2 = "jdbc:h2:";

    /** Druid keeps its filters' settings among the driver's properties. H2 would reject them in a URL. */
    private static final Pattern DRUID_SETTING = Pattern.compile("druid\\.|config\\.(decrypt|file)");

    /**
     * Matches an option of the MySQL and MariaDB drivers that JTA transaction managers recommend. With it, the driver
     * moves an XA connection to whichever session began an XID, so two branches could share one session. The SDK does
     * not need the option, because it keeps each branch on its own session.
     */
    private static final Pattern PINNING = Pattern.compile("(?i)(?<=[?&(,])(pinGlobalTxToPhysicalConnection)(=\\w*)?");

    private JdbcUrl() {}

    /**
     * Adds the properties to the URL, and disables {@link #PINNING pinGlobalTxToPhysicalConnection}.
     *
     * @param xaType the class name of the XA data source, because each driver parses URLs differently
     */
    static String withProperties(String url, Properties properties, String xaType) {
        // If both specify a value, MySQL's driver prefers the property and the other drivers prefer the URL.
        boolean propertyWins = xaType.startsWith("com.mysql.");
        StringBuilder merged = new StringBuilder(url);
        for (String name : properties.stringPropertyNames()) {
            if (DRUID_SETTING.matcher(name).lookingAt() || (!propertyWins && hasParameter(url, name))) {
                continue;
            }
            String value = properties.getProperty(name);
            if (url.startsWith(H2)) {
                appendH2Setting(merged, name, value);
            } else {
                appendQueryParameter(merged, name, value, xaType);
            }
        }
        return PINNING.matcher(merged).replaceAll("$1=false");
    }

    private static void appendH2Setting(StringBuilder url, String name, String value) {
        String escaped = value.replace("\\", "\\\\").replace(";", "\\;");
        url.append(';').append(name.toUpperCase(Locale.ROOT)).append('=').append(escaped);
    }

    private static void appendQueryParameter(StringBuilder url, String name, String value, String xaType) {
        boolean driverDecodes = !xaType.startsWith("org.mariadb.");
        url.append(url.indexOf("?") < 0 ? '?' : '&').append(name).append('=');
        url.append(driverDecodes ? URLEncoder.encode(value, UTF_8) : value);
    }

    private static boolean hasParameter(String url, String name) {
        return Pattern.compile("[?&;]" + Pattern.quote(name) + "(=|&|;|$)", Pattern.CASE_INSENSITIVE)
                .matcher(url)
                .find();
    }
}
