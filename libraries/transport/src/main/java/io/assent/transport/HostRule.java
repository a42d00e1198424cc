package io.assent.transport;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The host part of one entry in a {@link HostList}: a name, a pattern with wildcards, or a range of IP addresses. */
sealed interface HostRule {

    /** Returns whether the rule matches the host, which is a lower-case name or an IP address literal. */
    boolean allows(String host);

    /** A host name, or a pattern with wildcards. */
    record Name(Pattern pattern) implements HostRule {
        @Override
        public boolean allows(String host) {
            return pattern.matcher(host).matches();
        }
    }

    /** A numeric pattern such as {@code 10.1.*}, which matches IP addresses and never a name. */
    record AddressPattern(Pattern pattern) implements HostRule {
        @Override
        public boolean allows(String host) {
            return pattern.matcher(host).matches() && IpAddresses.parse(host).isPresent();
        }
    }

    /**
     * A range of IP addresses. Names are never resolved, because a name may resolve to a different address by the time
     * it is called.
     */
    record Range(InetAddress network, int prefix) implements HostRule {
        @Override
        public boolean allows(String host) {
            return IpAddresses.parse(host)
                    .filter(address -> contains(network.getAddress(), address.getAddress()))
                    .isPresent();
        }

        private boolean contains(byte[] range, byte[] address) {
            int host = range.length * Byte.SIZE - prefix;
            return address.length == range.length
                    && new BigInteger(1, address).shiftRight(host).equals(new BigInteger(1, range).shiftRight(host));
        }
    }

    /**
     * Parses a rule.
     *
     * @throws IllegalArgumentException if the text is not a host name, pattern, IP address or CIDR range
     */
    static HostRule parse(String text) {
        String rule = text.strip().toLowerCase(Locale.ROOT);
        int slash = rule.indexOf('/');
        Optional<InetAddress> address = IpAddresses.parse(slash < 0 ? rule : rule.substring(0, slash));
        if (address.isPresent()) {
            int maxPrefix = address.get().getAddress().length * 8;
            return new Range(address.get(), slash < 0 ? maxPrefix : prefix(rule.substring(slash + 1), maxPrefix));
        }
        if (!rule.matches("[a-z0-9._*-]+")) {
            throw new IllegalArgumentException("\"" + text + "\" is not a host name, pattern, address or CIDR range");
        }
        if (rule.equals("*")) {
            return new Name(Pattern.compile(".*"));
        }
        if (rule.matches("[0-9.*]+") && rule.contains("*")) {
            return new AddressPattern(Pattern.compile(regex(rule, "[0-9.]*")));
        }
        // A wildcard in the last label must not span dots: "bank-*" would match bank-x.example.com, in any domain.
        int lastLabel = rule.lastIndexOf('.') + 1;
        return new Name(
                Pattern.compile(regex(rule.substring(0, lastLabel), ".*") + regex(rule.substring(lastLabel), "[^.]*")));
    }

    private static String regex(String pattern, String wildcard) {
        return Stream.of(pattern.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(wildcard));
    }

    private static int prefix(String text, int maxPrefix) {
        if (!text.matches("[0-9]{1,3}") || Integer.parseInt(text) > maxPrefix) {
            throw new IllegalArgumentException("\"/" + text + "\" is not a prefix length between 0 and " + maxPrefix);
        }
        return Integer.parseInt(text);
    }
}
