package io.assent.transport;

import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A configured list of hosts: names, patterns with wildcards, IP addresses and CIDR ranges, each with an optional port.
 * Host names are compared as written and never resolved.
 */
public final class HostList {

    /** Describes the syntax, as the remedy for an invalid entry. */
    public static final String SYNTAX =
            "Use host names, patterns with *, IP addresses, or ranges such as 10.1.0.0/16, each with an optional :port.";

    /** An IPv6 address or range in brackets, as in a URL. */
    private static final Pattern BRACKETED = Pattern.compile("\\[(.*:.*)]");

    /** A host or bracketed IPv6 address, followed by a port. */
    private static final Pattern WITH_PORT = Pattern.compile("(?:([^:]+)|\\[(.+)]):([0-9]{1,5})");

    /** The names and addresses of the loopback interface. */
    public static final HostList LOOPBACK = new HostList(List.of("localhost", "127.0.0.0/8", "::1"));

    private final List<Entry> entries;

    private record Entry(HostRule host, @Nullable Integer port) {

        static Entry parse(String text) {
            Matcher bracketed = BRACKETED.matcher(text.strip());
            if (bracketed.matches()) {
                return new Entry(HostRule.parse(bracketed.group(1)), null);
            }
            Matcher parts = WITH_PORT.matcher(text.strip());
            return parts.matches()
                    ? new Entry(
                            HostRule.parse(Objects.requireNonNullElse(parts.group(1), parts.group(2))),
                            Integer.valueOf(parts.group(3)))
                    : new Entry(HostRule.parse(text), null);
        }
    }

    /**
     * Parses the entries.
     *
     * @throws IllegalArgumentException if one is not valid
     */
    public HostList(List<String> entries) {
        this.entries = entries.stream().map(Entry::parse).toList();
    }

    /** Returns the host of a URL in lower case, without brackets or a trailing dot. */
    public static String normalize(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        if (name.startsWith("[") && name.endsWith("]")) {
            return name.substring(1, name.length() - 1);
        }
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /** Returns whether an entry matches the host and the port of an HTTP URL. */
    public boolean contains(URI url) {
        // URI finds no host in a name with an underscore.
        String authority = Objects.requireNonNullElse(url.getRawAuthority(), "");
        String address = authority.substring(authority.lastIndexOf('@') + 1);
        Matcher parts = WITH_PORT.matcher(address);
        if (parts.matches()) {
            return contains(
                    Objects.requireNonNullElse(parts.group(1), parts.group(2)), Integer.parseInt(parts.group(3)));
        }
        return contains(
                Objects.requireNonNullElse(url.getHost(), address),
                "https".equalsIgnoreCase(url.getScheme()) ? 443 : 80);
    }

    private boolean contains(String host, int port) {
        String name = normalize(host);
        return entries.stream()
                .anyMatch(entry -> entry.host().allows(name) && (entry.port() == null || entry.port() == port));
    }
}
