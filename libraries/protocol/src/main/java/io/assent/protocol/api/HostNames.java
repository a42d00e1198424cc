package io.assent.protocol.api;

import java.util.Optional;

/** Diagnoses host names that {@link java.net.URI} cannot parse, in a URL or a {@code host:port} address. */
public final class HostNames {

    private static final int MAX_SHOWN_LENGTH = 100;

    private HostNames() {}

    /**
     * Checks the host of an address for an underscore. Underscores are common in container names, but Java does not
     * allow them in the host of a URL.
     *
     * @return an error message to append to the name of the property or field, or empty if the host has no underscore
     */
    public static Optional<String> underscoreIn(String address) {
        String host = extractHost(address);
        return host.indexOf('_') < 0
                ? Optional.empty()
                : Optional.of("names the host " + host.substring(0, Math.min(MAX_SHOWN_LENGTH, host.length()))
                        + ", but a host name in a URL must not contain an underscore. Use a name with hyphens (for a"
                        + " container, a network alias or another service name) or an IP address");
    }

    private static String extractHost(String address) {
        int scheme = address.indexOf("://");
        int from = scheme < 0 ? 0 : scheme + 3;
        int to = from;
        while (to < address.length() && "/?#".indexOf(address.charAt(to)) < 0) {
            to++;
        }
        String authority = address.substring(from, to);
        String hostAndPort = authority.substring(authority.lastIndexOf('@') + 1);
        int port = hostAndPort.lastIndexOf(':');
        return port < 0 ? hostAndPort : hostAndPort.substring(0, port);
    }
}
